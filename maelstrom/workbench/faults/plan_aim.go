package faults

import (
	"cmp"
	"slices"
	"time"

	"maelraft/maelstrom/workbench/internal/faultplan"
)

// This file moves the first step of each planned power cut ahead of the cut. The nodes then hold a
// sync when the cut is due, so that it can come on time.

// aimAhead draws the power cuts among the starts of a plan, which are in order, and moves them.
func (n *Nemesis) aimAhead(starts agenda, seed uint64) {
	var times []time.Duration // at which a line starts or ends
	for _, s := range starts {
		times = append(times, s.line.From, s.line.Until)
	}
	slices.Sort(times)
	cuts := newDealer(seed)
	for i := range starts {
		s := &starts[i]
		if s.line.Fault != PowerCut {
			continue
		}
		s.cut = cuts.next()
		s.cut.keeps = cmp.Or(s.line.Keeps, s.cut.keeps)
		s.at = max(s.at-s.cut.aim().Lead(), 0)
		// The line chooses its nodes in this step, and an earlier line may change the leader.
		earlier, _ := slices.BinarySearch(times, s.line.From)
		if earlier > 0 && s.line.HasRoles(n.Nodes) {
			s.at = max(s.at, min(times[earlier-1]+questionAhead, s.line.From))
		}
		s.aimAt = s.at
	}
	slices.SortFunc(starts, compareStarts)
}

// compareStarts orders starts by their times, and then as their lines.
func compareStarts(a, b step) int {
	return cmp.Or(cmp.Compare(a.at, b.at), cmp.Compare(a.line.Number, b.line.Number))
}

// plannedStarts returns the first step of each line that starts within the load, in order.
func (n *Nemesis) plannedStarts(plan faultplan.Plan, seed uint64) (starts agenda) {
	for i := range plan {
		if plan[i].From != faultplan.End { // see KillAll
			starts = append(starts, step{at: plan[i].From, line: &plan[i], aimAt: plan[i].From})
		}
	}
	slices.SortFunc(starts, compareStarts)
	n.aimAhead(starts, seed)
	return starts
}
