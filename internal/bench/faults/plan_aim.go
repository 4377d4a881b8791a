package faults

import (
	"cmp"
	"slices"
	"time"

	"maelraft/internal/bench/faults/disk"
	"maelraft/internal/bench/faults/faultplan"
)

// This file moves the first step of each planned power cut ahead of the cut. The nodes then hold a
// sync when the cut is due, so that it can come on time.

// aimAhead draws the power cuts among the starts of a plan, which are in order, and moves them.
func aimAhead(starts agenda, nodes []string, seed uint64) {
	var changes, restarts []time.Duration
	for _, s := range starts {
		changes = append(changes, s.line.From, s.line.Until)
		if faultplan.Kills(s.line.Fault) {
			restarts = append(restarts, s.line.Until)
		}
	}
	slices.Sort(changes)
	slices.Sort(restarts)
	cuts := newDealer(seed)
	for i := range starts {
		s, due := &starts[i], starts[i].line.From
		if s.line.Fault != PowerCut {
			continue
		}
		s.cut = cuts.next()
		s.cut.keeps = cmp.Or(s.line.Keeps, s.cut.keeps)
		s.cut.sync = s.line.Sync
		lead := min(s.cut.aim().Lead(), due)
		if s.line.Sync == 0 { // between frequent cuts, the nodes should mostly serve
			lead = min(lead, max(sinceLast(restarts, due)/3, 2*disk.Linger))
		}
		if s.line.HasRoles(nodes) { // it chooses its nodes now, and a line may change the leader
			lead = min(lead, max(sinceLast(changes, due)-questionAhead, 0))
		}
		s.at = due - lead
		s.aimAt = s.at
	}
	slices.SortFunc(starts, compareStarts)
}

// sinceLast returns the time from the last earlier one of some sorted times, or else faultplan.End.
func sinceLast(times []time.Duration, at time.Duration) time.Duration {
	earlier, _ := slices.BinarySearch(times, at)
	if earlier == 0 {
		return faultplan.End
	}
	return at - times[earlier-1]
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
	aimAhead(starts, n.Nodes, seed)
	return starts
}
