// Package scenario steers a Raft cluster into the situations that its rules exist for. A scenario
// is a short script that holds, drops, repeats and releases messages, and kills nodes, in reaction
// to the messages that it sees. It judges nothing: the checkers do that afterward.
//
// The files are layered: reader.go reads messages, match.go selects them, view.go infers the state
// of the nodes, traffic.go applies a script's rules, cuts.go records the links that they cut,
// script.go has the steps and the waits, pauses.go the pauses of lessons, blocks.go and nominate.go
// the building blocks, and run.go the attempts. The other files are scenarios;
// docs/course/reference/raft-checks.md describes them.
package scenario

import (
	"fmt"
	"slices"
	"strings"
)

// MinNodes is the smallest cluster that can lose a node and still have a majority.
const MinNodes = 3

// Scenario is a script and what it needs.
type Scenario struct {
	Name string
	// Rule is the name of the rule that the scenario aims at, and Section its place in the paper.
	Rule, Section string
	// Kills and Clients report that the script kills nodes, and that it needs client operations.
	Kills, Clients bool
	// Nodes is the smallest cluster in which the situation can occur, if that exceeds MinNodes.
	Nodes int
	// Play starts with a healthy cluster that has a leader. It calls Script.Reached once the nodes
	// are in the intended situation. The cluster is healed when it returns.
	Play func(*Script)
}

// all lists the scenarios in the order in which they run.
var all = []Scenario{
	election,
	steadyLeader,
	splitVote,
	lateRival,
	minorityElection,
	staleCandidate,
	restartAfterVote,
	minorityCommit,
	leaderCutOff,
	divergingLogs,
	lateAppend,
	figure8,
	oldAcknowledgement,
	staleRead,
	earlyRead,
	restartAfterConflict,
	restartLeader,
	restartAll,
}

// Names returns the names of all scenarios.
func Names() (names []string) {
	for _, s := range all {
		names = append(names, s.Name)
	}
	return names
}

// Select returns the scenarios of a comma-separated list of names, or of "all".
func Select(list string) (selected []Scenario, err error) {
	if list == "all" {
		return slices.Clone(all), nil
	}
	names := strings.Split(list, ",")
	for i, name := range names {
		found := slices.Index(Names(), name)
		if found < 0 {
			return nil, fmt.Errorf("%q is unknown; give all, or a list of %s",
				name, strings.Join(Names(), ", "))
		}
		if slices.Contains(names[:i], name) {
			return nil, fmt.Errorf("%s is named twice", name)
		}
		selected = append(selected, all[found])
	}
	return selected, nil
}
