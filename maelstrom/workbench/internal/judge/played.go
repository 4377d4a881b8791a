package judge

import (
	"slices"
	"strings"

	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/internal/diagnosis"
	"maelraft/maelstrom/workbench/internal/subject"
	"maelraft/maelstrom/workbench/internal/virtual"
	"maelraft/maelstrom/workbench/report"
)

// Played adds the verdicts, their causes and the findings of a run in virtual time to r. A
// postponed rule does not count, and each reason in inconclusive makes the verdict unknown.
func Played(
	r *report.Result, run diagnosis.Run, checked virtual.Result, postponed, inconclusive []string,
) {
	raft := checked.Raft
	raft.Counts = true
	var all []cause
	if len(raft.Findings) > 0 {
		all = raftCauses(raft, postponed)
	}
	if checked.Checked.Strict.Verdict == checker.Invalid {
		e := &Evidence{History: run.History, checked: checked.Checked}
		all = slices.Concat(all, strictAnomalies(e), officialAnomalies(e))
	}
	for _, f := range checked.Findings {
		all = append(all, virtualCauses(f)...)
	}
	for _, why := range inconclusive {
		all = append(all, forBoth(testRule("inconclusive"), checker.Unknown, why))
	}
	r.Checked = checked.Checked
	r.Raft = &raft.Raft
	r.Conclude(reported(merge(all)))
	diagnosis.Explain(r, run)
	for _, own := range checked.Findings {
		about, ok := virtualSubject(own)
		for i := range r.Findings {
			if f := &r.Findings[i]; ok && f.Subject.Is(about) {
				f.Name = own.Rule
				f.Evidence = own.Proof
				f.Advice = own.Advice
			}
		}
	}
}

// virtualCauses returns the cause for a crash, or for a finding that only virtual time has.
func virtualCauses(f virtual.Finding) []cause {
	if f.Rule == virtual.RuleCrash {
		text := strings.Join(append([]string{f.Text}, f.Proof...), "\n")
		c := forBoth(subject.Of(subject.Failure, ""), checker.Invalid, text)
		c.Crash = true
		return []cause{c}
	}
	if about, ok := virtualSubject(f); ok {
		return []cause{forBoth(about, checker.Invalid, f.Text)}
	}
	return nil
}

// virtualSubject returns the subject of a finding that only virtual time has, and that brings its
// own advice.
func virtualSubject(f virtual.Finding) (subject.Subject, bool) {
	if virtual.IsStall(f.Rule) {
		return subject.Of(subject.Stall, f.Rule), true
	}
	return subject.Of(subject.Raft, f.Rule), f.Rule == virtual.RuleReactions
}
