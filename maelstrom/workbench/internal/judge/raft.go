package judge

import (
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/faults"
	"maelraft/maelstrom/workbench/internal/raftcheck"
	"maelraft/maelstrom/workbench/internal/raftmsg"
	"maelraft/maelstrom/workbench/internal/subject"
	"maelraft/maelstrom/workbench/network"
	"maelraft/maelstrom/workbench/report"
)

// raftSample is how many bytes of a journal are searched for Raft messages of unusual types. A Raft
// begins with an election.
const raftSample = 1 << 20

// mayBeRaft reports whether the nodes sent a message with the usual type of a Raft message, or the
// journal in dir begins with messages that have the fields of one.
func mayBeRaft(dir string, stats network.Stats) bool {
	for name := range stats.ServersByType {
		if raftmsg.IsType(name) {
			return true
		}
	}
	if len(stats.ServersByType) == 0 {
		return false
	}
	file, err := os.Open(filepath.Join(dir, network.MessagesFile))
	if err != nil {
		return false
	}
	defer func() { _ = file.Close() }() // it was only read
	found := false
	_, err = network.ReadJournal(io.LimitReader(file, raftSample), func(l network.JournalRecord) {
		if !found && strings.Contains(strings.ToLower(l.Body), "term") {
			_, found = raftmsg.Decode(l.Src, l.Dest, []byte(l.Body))
		}
	})
	return found && err == nil
}

// raftUnchecked is the subject of a verdict on messages that did not allow to check all rules.
var raftUnchecked = subject.Of(subject.Raft, "")

// checkRaft checks the run's messages against the rules of Raft. With --raft, it adds the outcome to
// the verdicts. Without, it returns nil for nodes that are not a Raft.
func (e *Evidence) checkRaft(j *judgment, stats network.Stats) *report.Raft {
	nodes, counts := e.Test.Nodes, e.Test.Rules.Raft
	hasMessages := e.Test.Output.MessagesLimit > 0 && nodes.Cluster == nil
	if !counts && (!hasMessages || nodes.RaftNames == "" && !mayBeRaft(e.Dir, stats)) {
		return nil
	}
	found, err := raftcheck.CheckDir(e.Dir, raftcheck.Cluster{
		Nodes: nodes.Names, ChangesMembers: e.Test.Faults.Has(faults.Members),
		Names: raftmsg.ValidNames(nodes.RaftNames),
	})
	switch {
	case err != nil && counts:
		j.add(raftUnchecked, checker.Unknown, "Raft's rules were not checked: "+err.Error())
		return nil
	case counts:
		found.Counts = true
		j.addRaft(found, e.Test.Caller.Postponed)
	case found.Messages == 0:
		return nil
	}
	return &found.Raft
}

// addRaft makes a run invalid if it breaks a rule of Raft or is no Raft at all, and unknown if its
// messages lack what a rule needs. An early stage of the course postpones some rules: they do not
// count, and the stage itself demands that its own rules were checked.
func (j *judgment) addRaft(found raftcheck.Result, postponed []string) {
	if found.Messages == 0 && found.Note == "" {
		j.add(raftUnchecked, checker.Invalid, "--raft: "+found.Inconclusive[0])
		return
	}
	findings := found.CausesFirst()
	rank := func(rule report.RaftRule) int {
		return slices.IndexFunc(findings, func(f report.RaftFinding) bool { return f.Rule == rule.Name })
	}
	byRank := func(a, b report.RaftRule) int { return rank(a) - rank(b) }
	for _, rule := range slices.SortedStableFunc(slices.Values(found.Rules), byRank) {
		if rule.Violations > 0 && !slices.Contains(postponed, rule.Name) {
			about := subject.Subject{Kind: subject.Raft, Name: rule.Name, Count: rule.Violations}
			j.add(about, checker.Invalid, anomalyReason(rule.Name, rule.Violations))
		}
	}
	if len(found.Findings) == 0 && len(postponed) == 0 {
		for _, why := range found.Inconclusive {
			j.add(raftUnchecked, checker.Unknown, "--raft could not check everything: "+why)
		}
	}
}
