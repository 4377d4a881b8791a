package judge

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"maelraft/maelstrom/internal/base/printable"
	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/history"
	"maelraft/maelstrom/workbench/internal/diagnosis"
	"maelraft/maelstrom/workbench/internal/faultplan"
	"maelraft/maelstrom/workbench/members"
)

// unservedFinals reports final operations without a result.
func unservedFinals(e *Evidence) []cause {
	n := e.Finals
	if n == nil || n.Served >= n.Asked || e.Test.Rules.SafetyOnly {
		return nil
	}
	state := "all faults had ended"
	if len(n.Down) > 0 {
		state = "a majority was up"
	}
	verdict := checker.Invalid
	text := fmt.Sprintf("%d of %d final operations got no result, although %s; the first was %s",
		n.Asked-n.Served, n.Asked, state, n.Unserved[0])
	if excuse := e.excuseOfFinals(); excuse != "" {
		verdict = checker.Unknown
		text += "; " + excuse
	}
	c := forStrict(testRule("final-operations"), verdict, text)
	// The other nodes may have failed at first, or have refused what they need not serve.
	isHarmless := func(o *history.Op) bool {
		return o.Served() || !slices.Contains(n.Failed, o.Node)
	}
	c.Op = mostTelling(slices.DeleteFunc(InPhase(e.History.Ops, history.Final), isHarmless))
	c.timing = endInTime
	return []cause{c}
}

// excuseOfFinals says why correct nodes of lin-kv may have left final reads unserved, or returns
// "". A node that has lost its data cannot know what it has promised, so it may stay out for good.
func (e *Evidence) excuseOfFinals() string {
	if e.Test.Load.Workload != "lin-kv" {
		return ""
	}
	nodes, emptied := e.Test.Nodes.Names, e.emptiedNodes()
	hasIntactMajority := len(nodes)-len(emptied) >= members.Majority(len(nodes))
	hasIntactFailed := len(members.Without(e.Finals.Failed, emptied)) > 0
	if hasIntactMajority && hasIntactFailed {
		return ""
	}
	const excuse = "a correct node may stop serving once it has lost its data, and the bench "
	who := fmt.Sprintf("%d of %s", len(emptied), printable.Count(len(nodes), "node", "nodes"))
	if e.Test.Nodes.Storage == diagnosis.InDirectories {
		return excuse + "has wiped " + who
	}
	return excuse + "has killed " + who + " without giving them a data directory (see --data-flag)"
}

// emptiedNodes returns the nodes that may have lost their data. The bench cannot tell whether they
// have got it back.
func (e *Evidence) emptiedNodes() (emptied []string) {
	for _, note := range e.History.Notes {
		if e.emptiesNodes(note) {
			var hit struct{ Nodes []string }
			_ = json.Unmarshal(note.Value, &hit) // the nemesis has written it
			emptied = append(emptied, hit.Nodes...)
		}
	}
	return members.SortedSet(emptied)
}

// emptiesNodes reports whether a note starts a wipe, or a kill of nodes without data directories.
func (e *Evidence) emptiesNodes(note history.Note) bool {
	fault := strings.TrimPrefix(note.F, "start-")
	if e.Test.Nodes.Storage == diagnosis.InDirectories {
		return fault == faultplan.Wipe
	}
	return faultplan.Kills(fault)
}
