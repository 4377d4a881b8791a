package faults

import (
	"cmp"
	"slices"
	"time"

	"maelraft/internal/bench/faults/disk"
	"maelraft/internal/bench/faults/faultplan"
)

// plannedEpisodes returns the lines of a plan that start within the load, in the order of the file.
func plannedEpisodes(plan faultplan.Plan, nodes []string, seed uint64) (all []*episode) {
	for _, l := range plan {
		if l.From == faultplan.End { // see KillAll
			continue
		}
		e := newEpisode(l)
		e.needsLeader, e.seed = l.Count(faultplan.Leader, nodes) > 0, seed
		all = append(all, e)
	}
	byStart := func(a, b *episode) int { return cmp.Compare(a.line.From, b.line.From) }
	aimAhead(slices.SortedStableFunc(slices.Values(all), byStart), nodes, seed)
	return all
}

// aimAhead draws the power cuts among some lines, which are in the order of their starts. It gives
// each a lead, so that the nodes hold a sync when the cut is due.
func aimAhead(lines []*episode, nodes []string, seed uint64) {
	var changes, restarts []time.Duration
	for _, e := range lines {
		changes = append(changes, e.line.From, e.line.Until)
		if faultplan.Kills(e.Fault) {
			restarts = append(restarts, e.line.Until)
		}
	}
	slices.Sort(changes)
	slices.Sort(restarts)
	cuts := newDealer(seed)
	for _, e := range lines {
		if e.Fault != PowerCut {
			continue
		}
		e.cut = cuts.next()
		e.cut.keeps = cmp.Or(e.line.Keeps, e.cut.keeps)
		e.cut.sync = e.line.Sync
		e.lead = min(e.cut.aim().Lead(), e.due)
		if e.line.Sync == 0 { // between frequent cuts, the nodes should mostly serve
			e.lead = min(e.lead, max(sinceLast(restarts, e.due)/3, 2*disk.Linger))
		}
		if e.line.HasRoles(nodes) { // it chooses its nodes then, and a line may change the leader
			e.lead = min(e.lead, max(sinceLast(changes, e.due)-questionAhead, 0))
		}
	}
}

// sinceLast returns the time from the last earlier one of some sorted times, or else faultplan.End.
func sinceLast(times []time.Duration, at time.Duration) time.Duration {
	earlier, _ := slices.BinarySearch(times, at)
	if earlier == 0 {
		return faultplan.End
	}
	return at - times[earlier-1]
}
