package judge

import (
	"slices"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/faults"
	"maelraft/internal/bench/raft/course"
	"maelraft/internal/bench/raft/raftcheck"
	"maelraft/internal/bench/raft/raftmsg"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/result/subject"
)

// raftUnchecked is the subject of a verdict on messages that did not allow to check all rules.
var raftUnchecked = subject.Of(subject.Raft, "")

// checkRaft checks the run's messages against the rules of Raft. Without --raft, it returns nothing
// for nodes that are not a Raft.
func (e *Evidence) checkRaft() (*raftcheck.Result, error) {
	nodes := e.Test.Nodes
	counts := e.Test.Rules.Raft
	hasMessages := e.Test.Output.MessagesLimit > 0 && nodes.Cluster == nil
	if !counts && !hasMessages {
		return nil, nil
	}
	if !counts && nodes.RaftNames == "" && !raftcheck.MayBeRaft(e.Dir, e.Facts.Net) {
		return nil, nil
	}
	found, err := raftcheck.CheckDir(e.Dir, raftcheck.Cluster{
		Nodes: nodes.Names, ChangesMembers: e.Test.Faults.Has(faults.Members),
		Names: raftmsg.ValidNames(nodes.RaftNames), Wipe: raftcheck.FirstWipe(e.History),
		Premise: e.raftPremise(), HasDirectories: nodes.HasDirectories,
	})
	switch {
	case counts && err != nil:
		return nil, err
	case !counts && found.Messages == 0 && found.Note == "":
		return nil, nil
	}
	found.Counts = counts
	return &found, nil
}

// raftPremise returns what the test says about the protocol of its nodes.
func (e *Evidence) raftPremise() raftcheck.Premise {
	switch {
	case course.Find(e.Test.Caller.Challenge) != nil:
		return raftcheck.PaperRaft
	case e.Test.Rules.Raft || len(e.Test.Load.Scenarios) > 0:
		return raftcheck.SomeRaft
	}
	return raftcheck.AnyProgram
}

// brokenRaft applies the rules of Raft, if the messages were checked.
func brokenRaft(e *Evidence) []cause {
	if e.raftErr != nil {
		text := "Raft's rules were not checked: " + e.raftErr.Error()
		return []cause{forBoth(raftUnchecked, checker.Unknown, text)}
	}
	if e.raft == nil {
		return nil
	}
	return raftCauses(*e.raft, e.Test.Caller.Postponed)
}

// raftCauses makes a run invalid if it certainly breaks a rule of Raft. Maelstrom has no such
// rules, so they count for its verdict only with --raft. An early stage of the course postpones
// some rules: they do not count, and the stage itself demands that its own rules were checked.
func raftCauses(found raftcheck.Result, postponed []string) (all []cause) {
	newCause := forStrict
	if found.Counts {
		newCause = forBoth
	}
	for _, rule := range causesFirst(found) {
		isProven := rule.Violations > 0 && found.Warning(rule.Name) == ""
		if isProven && !slices.Contains(postponed, rule.Name) {
			about := subject.Subject{Kind: subject.Raft, Name: rule.Name, Count: rule.Violations}
			text := anomalyReason(rule.Name, rule.Violations)
			all = append(all, newCause(about, checker.Invalid, text))
		}
	}
	if len(all) > 0 || !found.Counts {
		return all
	}
	return uncheckedRaft(found, postponed)
}

// causesFirst returns the rules in the order of their findings.
func causesFirst(found raftcheck.Result) []result.RaftRule {
	findings := found.CausesFirst()
	position := func(rule result.RaftRule) int {
		breaksIt := func(f result.RaftFinding) bool { return f.Rule == rule.Name }
		return slices.IndexFunc(findings, breaksIt)
	}
	byPosition := func(a, b result.RaftRule) int { return position(a) - position(b) }
	return slices.SortedStableFunc(slices.Values(found.Rules), byPosition)
}

// uncheckedRaft is what --raft adds: a run is invalid if it is no Raft at all, and unknown if its
// messages do not decide a rule.
func uncheckedRaft(found raftcheck.Result, postponed []string) (all []cause) {
	if found.Messages == 0 && found.Note == "" {
		return []cause{forBoth(raftUnchecked, checker.Invalid, "--raft: "+found.Inconclusive[0])}
	}
	if len(postponed) > 0 {
		return nil
	}
	reasons := found.Inconclusive
	if warnings := found.CausesFirst(); len(warnings) > 0 {
		reasons = []string{warnings[0].Rule + " is broken, but " + warnings[0].Warning}
	}
	for _, why := range reasons {
		text := "--raft could not check everything: " + why
		all = append(all, forBoth(raftUnchecked, checker.Unknown, text))
	}
	return all
}
