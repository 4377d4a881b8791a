package course

import (
	"fmt"
	"slices"
	"strings"

	"maelraft/internal/bench/result"
)

// Advice about the nodes comes from package diagnosis, as part of a test's findings. The hints here
// are only about what the course needs in order to grade them.
const (
	hintUnreadable = "An unreadable message says nothing about your algorithm. Use the types and " +
		"fields in 'maelraft help raft-election' and 'maelraft help raft-replication', or map " +
		"yours to them with --raft-names."
	hintUnchecked = "This does not mean that the rule is broken, but the bench passes a rule " +
		"only if it can check it. 'maelraft help raft-election' and " +
		"'maelraft help raft-replication' show the messages that it needs."
	hintUnsearched = "Nodes that opt into virtual time pass a stage only if they pass its " +
		"search. docs/course/virtual-time.md says what that needs."
	hintBegin = "The bench saw no leader, and each stage builds on the earlier ones. Begin with " +
		"the first: 'maelraft help raft-election' has its assignment."
	hintDeclined = "The search alone grades this stage, so the nodes must support virtual time. " +
		"The starters of 'maelraft new' do, and docs/course/virtual-time.md says how to add it."
	hintNoSnapshot = "The bench needs a log that is compacted after 10 applied entries or fewer, " +
		"and the message install_snapshot, as 'maelraft help raft-snapshots' shows."
	hintNotInstalled = "The bench counts a snapshot when the follower then accepts an " +
		"append_entries that follows its last entry, without having got that entry in another way."
	hintNotRestored = "The bench counts a restart when the node then accepts or sends an " +
		"append_entries that follows its snapshot, before it has been sent the snapshot again."
	// hintPostponed takes a rule, its stage and the finding.
	hintPostponed = "The nodes broke the rule %s, which counts from the stage %s on: %s"
	// hintConsequence takes the same.
	hintConsequence = "After the faults above, the nodes also broke the rule %s, which counts " +
		"from the stage %s on: %s"
)

// Hints advises on the checks of a stage, whose tests had the given results. It names a stalled
// node and the broken rules of later stages, which may be the cause of all else. It then says what
// to do about a crash, each violation of the protocol, and the first other failed check. Rules of
// later stages that may be broken only as a consequence come last.
func (s Stage) Hints(checks Checks, results ...result.Result) (hints []string) {
	if n := len(checks); n > 0 && checks[n-1].isSearchFinding() {
		// The finding is the same on every machine, so it replaces the guesses at why evidence was
		// lacking.
		checks = checks[n-1:]
	} else if n := len(results); n > 0 && !checks.Passed() && len(results[n-1].Stalls) > 0 {
		hints = append(hints, results[n-1].Stalls[0]) // a failure is in the last test
	}
	warnings, consequences := s.laterRules(results)
	for _, f := range warnings {
		hints = append(hints, fmt.Sprintf(hintPostponed, f.Rule, stageOf(f.Rule).Name, f.Text))
	}
	explained := false // later failures of the algorithm may be consequences of the first
	for _, c := range checks {
		if c.Passed || slices.Contains(hints, c.hint) {
			continue
		}
		if c.hint != "" && (c.separate || !explained) {
			hints = append(hints, c.hint)
		}
		explained = explained || !c.separate
	}
	for _, f := range consequences {
		hints = append(hints, fmt.Sprintf(hintConsequence, f.Rule, stageOf(f.Rule).Name, f.Text))
	}
	return hints
}

// laterRules returns the first finding of each postponed rule that the nodes have broken.
// Those that may follow from a broken rule of the stage are consequences; the others are warnings.
func (s Stage) laterRules(results []result.Result) (warnings, consequences []result.RaftFinding) {
	for _, r := range results {
		list := &warnings
		for _, f := range r.Raft.CausesFirst() {
			switch {
			case !slices.Contains(s.Postponed(), f.Rule):
				list = &consequences
			case !hasRule(slices.Concat(warnings, consequences), f.Rule):
				*list = append(*list, f)
			}
		}
	}
	return warnings, consequences
}

// findingFor returns the first finding that matches, or the zero Finding.
func findingFor(r result.Result, matches func(result.Finding) bool) result.Finding {
	if i := slices.IndexFunc(r.Findings, matches); i >= 0 {
		return r.Findings[i]
	}
	return result.Finding{}
}

// ruleHint returns the advice for a broken rule, or else the page that states the rule.
func ruleHint(r result.Result, rule string) string {
	f := findingFor(r, func(f result.Finding) bool { return f.Raft != nil && f.Raft.Rule == rule })
	if f.Advice == "" {
		return "The messages do not show the cause. The report has those that break the rule, " +
			"and 'maelraft help " + rule + "' states it."
	}
	return f.Advice
}

// generalAdvice returns the first advice that is not about a rule, a line or an anomaly. It
// explains why the nodes make no progress.
func generalAdvice(r result.Result) string {
	return findingFor(r, func(f result.Finding) bool {
		return f.Advice != "" && f.Raft == nil && f.Violation == nil && f.Anomaly == nil
	}).Advice
}

// withEvidence returns a text with the evidence of a finding below it.
func withEvidence(text string, f result.Finding) string {
	return strings.Join(append([]string{text}, f.Evidence.Strings()...), "\n")
}
