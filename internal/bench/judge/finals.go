package judge

import (
	"fmt"
	"slices"

	"maelraft/internal/base/printable"
	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/cluster/members"
	"maelraft/internal/bench/faults/faultplan"
	"maelraft/internal/bench/history"
)

// unservedFinals reports final operations without a result.
func unservedFinals(e *Evidence) []cause {
	n := e.Finals
	if n == nil || e.Test.Rules.SafetyOnly {
		return nil
	}
	state := "all faults had ended"
	if len(n.Down) > 0 {
		state = "a majority was up, without " + printable.List(n.Down)
	}
	var text string
	var op *history.Op
	switch writes := e.History.FinalWrites; {
	case n.Served < n.Asked:
		// The other nodes may have failed at first, or have refused what they need not serve.
		isHarmless := func(o *history.Op) bool {
			return o.Served() || !slices.Contains(n.Failed, o.Node)
		}
		op = mostTelling(slices.DeleteFunc(InPhase(e.History.Ops, history.Final), isHarmless))
		text = fmt.Sprintf("%d of %d final operations got no result, although %s; the first was %s",
			n.Asked-n.Served, n.Asked, state, n.Unserved[0])
	case len(writes) > 0 && !n.Written:
		op = mostTelling(writes)
		text = fmt.Sprintf("no node served a write after the final reads (%d tried), although "+
			"%s: %v at %s", len(writes), state, op, op.Node)
	default:
		return nil
	}
	verdict := checker.Invalid
	if excuse := e.excuseOfFinals(); excuse != "" {
		verdict = checker.Unknown
		text += "; " + excuse
	}
	c := forStrict(testRule("final-operations"), verdict, text)
	c.Op, c.timing = op, endInTime
	return []cause{c}
}

// excuseOfFinals says why correct nodes of lin-kv may have failed final operations, or returns
// "". A node that has lost its data cannot know what it has promised, so it may stay out for good.
func (e *Evidence) excuseOfFinals() string {
	if !e.Test.Load.NeedsMajority {
		return ""
	}
	var wiped []string
	for _, wipe := range e.wipes() {
		wiped = append(wiped, wipe.Nodes...)
	}
	wiped = members.SortedSet(wiped)
	nodes := len(e.Test.Nodes.Names)
	hasIntactMajority := nodes-len(wiped) >= members.Majority(nodes)
	hasIntactFailed := len(members.Without(e.Finals.Failed, wiped)) > 0
	if hasIntactMajority && hasIntactFailed {
		return ""
	}
	return fmt.Sprintf("a correct node may stop serving once it has lost its data, and the bench "+
		"has wiped %d of %s", len(wiped), printable.Count(nodes, "node", "nodes"))
}

// wipes returns the test's wipes. The bench cannot tell whether their nodes have got the data back.
func (e *Evidence) wipes() []history.Kill {
	keepsData := func(k history.Kill) bool { return k.Fault != faultplan.Wipe }
	return slices.DeleteFunc(slices.Clone(e.History.AllKills()), keepsData)
}
