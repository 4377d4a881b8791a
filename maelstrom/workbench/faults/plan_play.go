package faults

import (
	"cmp"
	"context"
	"slices"
	"sort"
	"sync"
	"time"

	"maelraft/maelstrom/workbench/internal/faultplan"
	"maelraft/maelstrom/workbench/members"
)

// initPoll is how often a planned kill checks whether its nodes have answered init.
const initPoll = time.Millisecond

// step is the start or the end of a planned fault.
type step struct {
	at      time.Duration
	line    *faultplan.Line
	episode *episode // nil until its nodes are chosen
	ends    bool
}

// agenda has the remaining steps, in order.
type agenda []step

// add inserts a step before those of the same time, so that an end precedes the starts.
func (a *agenda) add(s step) {
	i := sort.Search(len(*a), func(i int) bool { return (*a)[i].at >= s.at })
	*a = slices.Insert(*a, i, s)
}

// Play starts and stops the faults of a plan, until Limit or until ctx is canceled. The seed
// selects the followers.
func (n *Nemesis) Play(ctx context.Context, plan faultplan.Plan, seed uint64) {
	var steps agenda
	for i := range plan {
		steps = append(steps, step{at: plan[i].From, line: &plan[i]})
	}
	slices.SortStableFunc(steps, func(a, b step) int { return cmp.Compare(a.at, b.at) })
	var beside sync.WaitGroup // neither a poll nor an init may delay a fault
	defer beside.Wait()
	n.pollBefore(ctx, slices.Clone(steps), &beside)

	for len(steps) > 0 && steps[0].at < n.Limit && n.sleepTo(ctx, steps[0].at) {
		s := steps[0]
		if steps = steps[1:]; s.ends {
			revived := n.lift(s.episode)
			beside.Go(func() { n.initialize(cmp.Or(n.Test, ctx), revived) })
			continue
		}
		leader := n.Board.Leader(s.line.From - n.Patient)
		if s.episode == nil {
			s.episode = n.plannedEpisode(*s.line, leader, seed)
		}
		if n.isStarting(s.episode.Killed) { // the bench would take the kill for a crash
			s.at = n.Recorder.Now() + initPoll
		} else {
			n.start(s.episode, leader)
			s.at, s.ends = s.line.Until, true
		}
		steps.add(s)
	}
}

// pollBefore makes sure that the board has fresh replies at each start.
func (n *Nemesis) pollBefore(ctx context.Context, starts agenda, beside *sync.WaitGroup) {
	cannotWait := func(s step) bool { return s.at < questionAhead && s.line.HasRoles(n.Nodes) }
	if slices.ContainsFunc(starts, cannotWait) {
		members.AskAll(ctx, n.Askers, n.Patient)
	}
	beside.Go(func() {
		for _, s := range slices.CompactFunc(starts, func(a, b step) bool { return a.at == b.at }) {
			n.whoLeads(ctx, s.at)
		}
	})
}

// isStarting reports whether one of the nodes has been restarted, and has not answered init yet.
func (n *Nemesis) isStarting(nodes []string) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return len(members.Without(nodes, n.starting)) < len(nodes)
}
