package judge

import (
	"fmt"
	"slices"

	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/history"
)

// unservedFinals reports final operations without a result.
func unservedFinals(e *Evidence) []cause {
	n := e.Finals
	if n == nil || n.Served >= n.Asked {
		return nil
	}
	c := forStrict(testRule("final-operations"), checker.Invalid, fmt.Sprintf(
		"%d of %d final operations got no result, although all faults had ended; the first was %s",
		n.Asked-n.Served, n.Asked, n.Unserved[0]))
	finals := InPhase(e.History.Ops, history.Final)
	c.Op = mostTelling(slices.DeleteFunc(finals, (*history.Op).Served))
	c.timing = endInTime
	return []cause{c}
}
