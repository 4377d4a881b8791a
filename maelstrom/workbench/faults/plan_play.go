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

// readyPoll is how often a step that has to wait checks whether its nodes are ready.
const readyPoll = time.Millisecond

// step is the start or the end of a planned fault.
type step struct {
	at      time.Duration
	line    *faultplan.Line
	episode *episode // nil until its nodes are chosen
	ends    bool
}

// due returns the time that the plan gives for the step.
func (s step) due() time.Duration {
	if s.ends {
		return s.line.Until
	}
	return s.line.From
}

// agenda has the remaining steps, in order.
type agenda []step

// add inserts a step before those of the same time, so that an end precedes the starts.
func (a *agenda) add(s step) {
	i := sort.Search(len(*a), func(i int) bool { return (*a)[i].at >= s.at })
	*a = slices.Insert(*a, i, s)
}

// owesRestart reports whether the plan restarts a node before a step kills it, and that restart
// still waits for the old process to exit.
func (a agenda) owesRestart(kill step) bool {
	return len(kill.episode.Killed) > 0 && slices.ContainsFunc(a, func(s step) bool {
		return s.ends && s.due() <= kill.due() && overlap(s.episode.Killed, kill.episode.Killed)
	})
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
	defer n.awaitExits(n.Nodes, nil)
	n.pollBefore(ctx, slices.Clone(steps), &beside)

	playBefore := func(until time.Duration) {
		for len(steps) > 0 && steps[0].at < until && n.sleepTo(ctx, steps[0].at) {
			s := steps[0]
			steps = steps[1:]
			switch {
			case !s.ends:
				steps.add(n.playStart(s, steps, seed))
			case !n.awaitExits(s.episode.Killed, time.After(readyPoll)):
				s.at = n.Recorder.Now() + readyPoll
				steps.add(s)
			default:
				n.noteStart(s)
				revived := n.lift(s.episode)
				n.notePlanned(s, n.Recorder.Now()-s.due())
				beside.Go(func() { n.initialize(cmp.Or(n.Test, ctx), revived) })
			}
		}
	}
	playBefore(min(time.Nanosecond, n.Limit))
	if n.Opened != nil {
		n.Opened()
	}
	playBefore(n.Limit)
	stopped := n.Recorder.Now()
	beside.Wait() // a pause of a restarted node starts after its init
	n.noteRest(steps, stopped)
}

// playStart starts a line if it can. It returns the line's next step: its end, or another attempt.
func (n *Nemesis) playStart(s step, rest agenda, seed uint64) step {
	leader := n.leader(s.line.From, s.line.From-n.Patient)
	if s.episode == nil {
		s.episode = n.plannedEpisode(*s.line, leader, seed)
	}
	// The other lines go on while a kill waits for its nodes to start.
	if n.isStarting(s.episode.Killed) || rest.owesRestart(s) {
		s.at = n.Recorder.Now() + readyPoll
		return s
	}
	n.start(s.episode, leader)
	s.at, s.ends = s.line.Until, true
	return s
}

// pollBefore makes sure that the board has fresh replies at each start.
func (n *Nemesis) pollBefore(ctx context.Context, starts agenda, beside *sync.WaitGroup) {
	cannotWait := func(s step) bool { return s.at < questionAhead && s.line.HasRoles(n.Nodes) }
	if slices.ContainsFunc(starts, cannotWait) {
		members.AskAll(ctx, n.Askers, n.Patient)
	}
	beside.Go(func() {
		for _, s := range slices.CompactFunc(starts, func(a, b step) bool { return a.at == b.at }) {
			n.poll(ctx, s.at)
		}
	})
}

// isStarting reports whether one of the nodes has been restarted, and has not answered init yet.
func (n *Nemesis) isStarting(nodes []string) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return overlap(nodes, n.starting)
}

// overlap reports whether two lists share a node.
func overlap(nodes, others []string) bool {
	return len(members.Without(nodes, others)) < len(nodes)
}
