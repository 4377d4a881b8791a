package judge

import (
	"slices"

	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/faults"
	"maelraft/maelstrom/workbench/internal/raftcheck"
	"maelraft/maelstrom/workbench/internal/raftmsg"
	"maelraft/maelstrom/workbench/internal/subject"
	"maelraft/maelstrom/workbench/report"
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
	})
	switch {
	case counts && err != nil:
		return nil, err
	case !counts && found.Messages == 0:
		return nil, nil
	}
	found.Counts = counts
	return &found, nil
}

// brokenRaft applies the rules of Raft, if --raft makes them count.
func brokenRaft(e *Evidence) []cause {
	if e.raftErr != nil {
		text := "Raft's rules were not checked: " + e.raftErr.Error()
		return []cause{forBoth(raftUnchecked, checker.Unknown, text)}
	}
	if e.raft == nil || !e.raft.Counts {
		return nil
	}
	return raftCauses(*e.raft, e.Test.Caller.Postponed)
}

// raftCauses makes a run invalid if it breaks a rule of Raft or is no Raft at all, and unknown if
// its messages lack what a rule needs. An early stage of the course postpones some rules: they do
// not count, and the stage itself demands that its own rules were checked.
func raftCauses(found raftcheck.Result, postponed []string) (all []cause) {
	if found.Messages == 0 && found.Note == "" {
		return []cause{forBoth(raftUnchecked, checker.Invalid, "--raft: "+found.Inconclusive[0])}
	}
	findings := found.CausesFirst()
	position := func(rule report.RaftRule) int {
		breaksIt := func(f report.RaftFinding) bool { return f.Rule == rule.Name }
		return slices.IndexFunc(findings, breaksIt)
	}
	byPosition := func(a, b report.RaftRule) int { return position(a) - position(b) }
	for _, rule := range slices.SortedStableFunc(slices.Values(found.Rules), byPosition) {
		if rule.Violations > 0 && !slices.Contains(postponed, rule.Name) {
			about := subject.Subject{Kind: subject.Raft, Name: rule.Name, Count: rule.Violations}
			text := anomalyReason(rule.Name, rule.Violations)
			all = append(all, forBoth(about, checker.Invalid, text))
		}
	}
	if len(found.Findings) == 0 && len(postponed) == 0 {
		for _, why := range found.Inconclusive {
			text := "--raft could not check everything: " + why
			all = append(all, forBoth(raftUnchecked, checker.Unknown, text))
		}
	}
	return all
}
