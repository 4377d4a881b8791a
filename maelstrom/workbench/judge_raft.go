package workbench

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/internal/raftcheck"
	"maelraft/maelstrom/workbench/internal/raftmsg"
	"maelraft/maelstrom/workbench/network"
	"maelraft/maelstrom/workbench/report"
)

// parseRaftNames reads the value of --raft-names.
func parseRaftNames(text string) (raftmsg.Names, error) {
	names, err := raftmsg.ParseNames(text)
	if err != nil {
		return names, fmt.Errorf("%s: %w", raftmsg.NamesFlag, err)
	}
	return names, nil
}

// validateRaft rejects invalid names, and --raft where the bench would see no node's messages.
func (o Options) validateRaft() error {
	if _, err := parseRaftNames(o.RaftNames); err != nil {
		return err
	}
	switch {
	case !o.Raft:
		return nil
	case len(o.Cluster) > 0:
		return errors.New("--raft cannot see the messages between the nodes of a --cluster")
	case o.MessagesLimit == 0:
		return errors.New("--raft checks the messages, so --messages-limit must not be 0")
	case len(o.nodeNames()) < 2:
		return errors.New("--raft checks the messages between nodes, so it needs at least 2 nodes")
	}
	return nil
}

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

// checkRaft checks the run's messages against the rules of Raft. With --raft, it adds the outcome to
// the verdicts. Without, it returns nil for nodes that are not a Raft.
func (p *plan) checkRaft(j *judgment, stats network.Stats) *report.Raft {
	hasMessages := p.journal != nil && p.remote == nil
	if !p.opts.Raft && (!hasMessages || p.opts.RaftNames == "" && !mayBeRaft(p.dir, stats)) {
		return nil
	}
	found, err := checkJournal(p.dir, p.nodes, p.opts)
	switch {
	case err != nil && p.opts.Raft:
		j.add(checker.Unknown, "Raft's rules were not checked: "+err.Error())
		return nil
	case p.opts.Raft:
		found.Counts = true
		j.addRaft(found, p.opts.caller.postponed)
	case found.Messages == 0:
		return nil
	}
	return &found.Raft
}

// checkStoredRaft checks the messages of a stored run, if opts asks for it.
func checkStoredRaft(
	j *judgment, from source, nodes []string, opts CheckOptions,
) (*report.Raft, error) {
	if !opts.Raft {
		return nil, nil
	}
	if from.run == nil {
		err := errors.New("--raft needs the directory of a run of maelraft test")
		return nil, &FileError{File: from.file, Err: err}
	}
	dir := filepath.Dir(from.file)
	found, err := checkJournal(dir, nodes, Options{
		Nemesis: from.run.Options.Nemesis, RaftNames: from.run.Options.RaftNames,
	})
	if err != nil {
		file := filepath.Join(dir, network.MessagesFile)
		return nil, &FileError{File: file, Err: cmp.Or(errors.Unwrap(err), err)}
	}
	found.Counts = true
	j.addRaft(found, nil)
	return &found.Raft, nil
}

func checkJournal(dir string, nodes []string, o Options) (raftcheck.Result, error) {
	file, err := os.Open(filepath.Join(dir, network.MessagesFile))
	if err != nil {
		return raftcheck.Result{}, err
	}
	defer func() { _ = file.Close() }() // it was only read
	return raftcheck.Check(file, raftcheck.Cluster{
		Nodes: nodes, ChangesMembers: o.changesMembers(), Names: raftmsg.ValidNames(o.RaftNames),
	})
}

// addRaft makes a run invalid if it breaks a rule of Raft or is no Raft at all, and unknown if its
// messages lack what a rule needs. An early stage of the course postpones some rules: they do not
// count, and the stage itself demands that its own rules were checked.
func (j *judgment) addRaft(found raftcheck.Result, postponed []string) {
	if found.Messages == 0 && found.Note == "" {
		j.add(checker.Invalid, "--raft: "+found.Inconclusive[0])
		return
	}
	findings := found.CausesFirst()
	rank := func(rule report.RaftRule) int {
		return slices.IndexFunc(findings, func(f report.RaftFinding) bool { return f.Rule == rule.Name })
	}
	byRank := func(a, b report.RaftRule) int { return rank(a) - rank(b) }
	for _, rule := range slices.SortedStableFunc(slices.Values(found.Rules), byRank) {
		if rule.Violations > 0 && !slices.Contains(postponed, rule.Name) {
			j.add(checker.Invalid, anomalyReason(rule.Name, rule.Violations))
		}
	}
	if len(found.Findings) == 0 && len(postponed) == 0 {
		for _, why := range found.Inconclusive {
			j.add(checker.Unknown, "--raft could not check everything: "+why)
		}
	}
}
