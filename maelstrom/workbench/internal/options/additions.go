package workbench

import (
	"slices"
	"time"

	"maelraft/maelstrom/workbench/clock"
	"maelraft/maelstrom/workbench/faults"
	"maelraft/maelstrom/workbench/report"
)

// The last cut of a challenge covers the end of the load, so that it drops updates and no later
// request makes a node send them again. It then continues, so that a few retries are dropped too.
// results/tester.md has its effect on faulty and on correct nodes.
const (
	lastCutBefore = 3 * time.Second
	lastCutAfter  = 3 * time.Second
)

// lastCut returns the cut that ends a challenge's test with partitions, or nil. Maelstrom's random
// partitions may cut no link, or heal early. The seed selects the node.
func (o Options) lastCut() *report.LastCut {
	nodes := o.nodeNames()
	if !o.caller.addsCut || !slices.Contains(o.faults(), faults.Partition) || len(nodes) < 2 {
		return nil
	}
	limit := seconds(o.TimeLimit)
	cut := &report.LastCut{
		Node: nodes[clock.Stream(o.Seed, "nemesis", "last cut").IntN(len(nodes))],
		At:   max(limit-lastCutBefore, limit/2),
	}
	if newWorkload(o, 1).settle > 0 { // otherwise no final read could show what the cut has dropped
		cut.Outlasts = lastCutAfter
	}
	return cut
}
