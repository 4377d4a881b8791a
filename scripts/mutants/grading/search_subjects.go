package main

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"maelraft/scripts/mutants/plants"
)

// The clusters in which a correct Raft must have no finding.
const (
	raftClusters    = 2000
	variantClusters = 500
)

var (
	snapshotRaft = filepath.Join(plants.Dir, "snapshots.py")
	snapshotBugs = []string{
		"snapshot-not-stored", "snapshot-not-applied", "old-snapshot-rolls-back",
		"empty-log-has-term-0", "snapshot-reply-ignored", "snapshot-newer-than-index",
	}
)

// subject is a node that is searched.
type subject struct {
	name     string
	group    string
	args     []string // of maelraft search and replay, which select the node
	clusters int      // of a correct one
	env      []string // added to the environment of the bench
}

// inPython returns the subject for a program in Python, with a data directory.
func inPython(name, program string, clusters int, args ...string) subject {
	args = append([]string{"--data-flag=--data-dir", "--bin", program}, args...)
	return subject{name: name, args: args, clusters: clusters}
}

// searchTable is a section of the page that can be measured by itself.
type searchTable struct {
	name, heading string
	subjects      []subject
	measure       func(subjects []subject, dir string) (string, error)
}

// inGroup returns the subjects with the name of their group.
func inGroup(group string, subjects []subject) []subject {
	for i := range subjects {
		subjects[i].group = group
	}
	return subjects
}

// searchTables returns all tables. It writes the programs of the plants to a directory.
func searchTables(dir string) ([]searchTable, error) {
	var bugs, stalls, snapshots, clients, variants []subject
	for _, bug := range plantedBugs {
		bugs = append(bugs, inPython(bug.name, pythonRaft, 0, "--", "--bug", bug.name))
	}
	for _, bug := range snapshotBugs {
		snapshots = append(snapshots, inPython(bug, snapshotRaft, 0, "--", "--bug", bug))
	}
	all, err := plants.Load(plants.Dir)
	if err != nil {
		return nil, err
	}
	for _, p := range all {
		program, err := p.Write(dir)
		if err != nil {
			return nil, err
		}
		switch {
		case p.Rule == "":
			variants = append(variants, inPython(p.Name, program, variantClusters))
		case p.IsStall():
			stalls = append(stalls, inPython(p.Name, program, 0))
		default:
			clients = append(clients, inPython(p.Name, program, 0))
		}
	}
	correct := []subject{
		inPython("raft.py", pythonRaft, raftClusters),
		inPython("snapshots.py", snapshotRaft, raftClusters),
		{name: "maelraft", clusters: raftClusters},
	}
	bugs = slices.Concat(inGroup("safety", bugs), inGroup("stalls", stalls),
		inGroup("snapshots", snapshots), inGroup("clients", clients))
	correct = slices.Concat(inGroup("Rafts", correct), inGroup("variants", variants))
	return []searchTable{
		{"bugs", "#### Found bugs", bugs, measureFindings},
		{"correct", "#### Correct Rafts", correct, measureNoFindings},
	}, nil
}

// chooseTables returns the tables, and the subjects or groups in them, that two comma-separated
// lists name. An empty list names all.
func chooseTables(all []searchTable, names, rows string) (chosen []searchTable, err error) {
	var known []string
	for _, t := range all {
		known = append(known, t.name)
		if !isListed(names, t.name) {
			continue
		}
		isOther := func(s subject) bool { return !isListed(rows, s.name) && !isListed(rows, s.group) }
		if t.subjects = slices.DeleteFunc(slices.Clone(t.subjects), isOther); len(t.subjects) > 0 {
			chosen = append(chosen, t)
		}
		for _, s := range t.subjects {
			known = append(known, s.name, s.group)
		}
	}
	for name := range strings.SplitSeq(names+","+rows, ",") {
		if name != "" && !slices.Contains(known, name) {
			return nil, fmt.Errorf("-tables and -bugs select nothing that is named %q", name)
		}
	}
	return chosen, nil
}

func isListed(list, name string) bool {
	return list == "" || slices.Contains(strings.Split(list, ","), name)
}

// measureSearch measures the chosen tables, and publishes each as soon as it is complete.
func measureSearch(dir string) error {
	all, err := searchTables(dir)
	if err != nil {
		return err
	}
	chosen, err := chooseTables(all, *tables, *bugs)
	if err != nil {
		return err
	}
	for _, t := range chosen {
		measure := func(dir string) (string, error) { return t.measure(t.subjects, dir) }
		if err := publish(t.heading, measure, dir); err != nil {
			return err
		}
	}
	return nil
}
