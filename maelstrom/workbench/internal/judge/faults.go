package judge

import (
	"fmt"
	"slices"
	"time"

	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/history"
)

// This file has the rules on whether the faults that a test asked for have happened.

// MissedFault is a period in which a node of a running cluster did not accept its part of a fault.
// The bench sends faults in the background, so the history already has the fault's start.
type MissedFault struct {
	Node  string        `json:"node"`
	Since time.Duration `json:"since_ns"`
	Error string        `json:"error"`
	Until time.Duration `json:"-"` // the last attempt that failed
}

// missedFault reports a node that has served a request without its fault. A node that the user has
// killed misses faults too, and that does not make the test easier.
func missedFault(e *Evidence) []cause {
	for _, m := range e.Missed {
		served := func(o *history.Op) bool {
			meanwhile := o.Invoked.Time > m.Since && o.Returned.Time < m.Until
			return meanwhile && o.Node == m.Node && o.Outcome == history.OK
		}
		if slices.ContainsFunc(e.History.Ops, served) {
			return []cause{forBoth(testRule("missed-fault"), checker.Unknown, fmt.Sprintf(
				"at %.1f s node %s served requests, but did not inject a fault: %s",
				m.Since.Seconds(), m.Node, m.Error))}
		}
	}
	return nil
}
