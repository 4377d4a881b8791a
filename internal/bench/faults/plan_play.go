package faults

import (
	"cmp"
	"context"
	"slices"
	"sort"
	"sync"
	"time"

	"maelraft/internal/bench/cluster/members"
	"maelraft/internal/bench/faults/faultplan"
)

// readyPoll is how often a step that has to wait checks whether its nodes are ready.
const readyPoll = time.Millisecond

// step is the start or the end of a planned fault.
type step struct {
	at      time.Duration
	line    *faultplan.Line
	episode *episode // nil until its nodes are chosen
	ends    bool
	aimAt   time.Duration // when the leader is chosen
	leader  string        // at that time, or ""
	cut     cut           // the choices for a power cut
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

// add inserts an end before the steps of the same time, and a start after their ends.
func (a *agenda) add(s step) {
	i := sort.Search(len(*a), func(i int) bool {
		other := (*a)[i]
		if other.at != s.at {
			return other.at > s.at
		}
		return s.ends || (!other.ends && compareStarts(other, s) > 0)
	})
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
	steps := n.plannedStarts(plan, seed)
	var beside sync.WaitGroup // neither a poll nor an init may delay a fault
	defer n.awaitExits(n.Nodes, nil)
	n.pollBefore(ctx, slices.Clone(steps), &beside)

	playBefore := func(until time.Duration) {
		for len(steps) > 0 && steps[0].at < until && n.sleepTo(ctx, steps[0].at) {
			s := steps[0]
			steps = steps[1:]
			switch {
			case !s.ends:
				next, ok := n.playStart(s, steps, seed)
				if ok {
					steps.add(next)
				}
				if next.aimAt > s.aimAt {
					beside.Go(func() { n.poll(ctx, next.aimAt) })
				}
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
	for _, s := range steps {
		n.unaim(s.episode)
	}
	beside.Wait() // a pause of a restarted node starts after its init
	n.noteRest(steps, stopped)
}

// playStart starts a line if it can. It returns the line's next step: its end, or another attempt.
// ok is false if the line has none, because no leader was known.
func (n *Nemesis) playStart(s step, rest agenda, seed uint64) (next step, ok bool) {
	if s.episode == nil {
		s.leader = n.leader(s.aimAt, s.aimAt-n.Patient)
		e := n.plannedEpisode(*s.line, s.leader, seed)
		if n.Strict && e.lacksLeader {
			return n.awaitLeader(s, e)
		}
		s.episode, e.cut = e, s.cut
	}
	if s.at < s.line.From { // see aimAhead
		n.aim(s.episode, s.line.From)
		s.at = s.line.From
		return s, true
	}
	// The other lines go on while a kill waits for its nodes to start.
	if n.isStarting(s.episode.Killed) || rest.owesRestart(s) {
		n.unaim(s.episode) // a starting node may wait for one whose sync is held
		s.at = n.Recorder.Now() + readyPoll
		return s, true
	}
	n.start(s.episode, s.leader)
	s.at, s.ends = s.line.Until, true
	return s, true
}

// awaitLeader returns the next attempt at a line that has found no leader, or gives the line up.
func (n *Nemesis) awaitLeader(s step, e *episode) (next step, ok bool) {
	until := s.line.Until
	if faultplan.Kills(s.line.Fault) {
		until = n.Limit // a kill has its effect even if the restart follows at once
	}
	at, ok := n.nextLook(s.aimAt, s.line.From, until)
	if !ok {
		n.skip(e)
		return s, false
	}
	s.at, s.aimAt = at, at
	return s, true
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
