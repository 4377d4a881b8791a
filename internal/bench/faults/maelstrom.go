package faults

import (
	"context"
	"math/rand/v2"
	"slices"
	"time"

	"maelraft/internal/bench/cluster/clock"
	"maelraft/internal/bench/cluster/members"
	"maelraft/internal/bench/history"
)

// This file kills and pauses nodes on Maelstrom's schedule, which is that of db-package in Jepsen's
// nemesis/combined.clj.

// MaelstromNames lists the faults that Maelstrom has.
var MaelstromNames = []string{Partition, Kill, Pause}

// ProcessFaults is the one schedule that Maelstrom has for kills and pauses. Each step picks one of
// the two at random, and ends that fault if it is active, or else starts it.
type ProcessFaults struct {
	nemesis  *Nemesis
	names    []string
	interval time.Duration
	draws    *rand.Rand

	// active has the faults whose next step is their end. Such a fault may have hit no node.
	active map[string]*drawnFault
}

// NewProcessFaults returns the schedule for the kills and pauses among some faults, and the other
// faults. The schedule is nil if there are neither kills nor pauses.
func (n *Nemesis) NewProcessFaults(
	faults []string, interval time.Duration, seed uint64,
) (_ *ProcessFaults, others []string) {
	others = members.Without(faults, []string{Kill, Pause})
	names := members.SortedSet(members.Without(faults, others))
	if len(names) == 0 {
		return nil, others
	}
	return &ProcessFaults{
		nemesis: n, names: names, interval: interval,
		draws:  clock.Stream(seed, "nemesis", "processes"),
		active: map[string]*drawnFault{},
	}, others
}

// Run plays the schedule until the Limit of the nemesis, or until load is canceled. The first step
// comes at once. A restart runs under test, and delays the next step until the nodes answer init.
func (s *ProcessFaults) Run(test, load context.Context) {
	n := s.nemesis
	defer n.awaitExits(n.Nodes, nil)
	var ready time.Duration // the end of the last restart
	for at := time.Duration(0); ; at += clock.Gap(s.draws, s.interval) {
		at = max(at, ready)
		if at >= n.Limit || !n.sleepTo(load, at) {
			return
		}
		name := s.names[s.draws.IntN(len(s.names))]
		f := s.active[name]
		switch {
		case f == nil && name == Kill:
			s.kill(at)
		case f == nil:
			s.pause(at)
		case name == Kill:
			f.until = at
			s.start(test)
			ready = n.Recorder.Now()
		default:
			f.until = at
			s.resume(test)
		}
	}
}

// Heal ends all faults of the nemesis in Maelstrom's order: partitions, pauses, kills. Like
// Maelstrom, it records the last two even if they are not active. Call it after Run has returned.
func (s *ProcessFaults) Heal(ctx context.Context) {
	n := s.nemesis
	n.mu.Lock()
	active := slices.Clone(n.active)
	n.mu.Unlock()
	for _, e := range active {
		if !slices.Contains(s.names, e.Fault) {
			n.End(ctx, e)
		}
	}
	if slices.Contains(s.names, Pause) {
		s.resume(ctx)
	}
	if slices.Contains(s.names, Kill) {
		s.start(ctx)
	}
}

func (s *ProcessFaults) kill(at time.Duration) {
	spec, targets := drawNodeSpec(s.draws, s.nemesis.Nodes)
	s.record(history.NemesisKill, spec)
	s.inject(&episode{Fault: Kill, Killed: targets}, at)
	s.forgetPause(targets, at)
	s.record(history.NemesisKill, statuses(targets, history.Killed, nil, ""))
}

// pause has no effect on a killed node, not even after its restart.
func (s *ProcessFaults) pause(at time.Duration) {
	spec, targets := drawNodeSpec(s.draws, s.nemesis.Nodes)
	killed := s.killed()
	s.record(history.NemesisPause, spec)
	s.inject(&episode{Fault: Pause, Paused: members.Without(targets, killed)}, at)
	s.record(history.NemesisPause, statuses(targets, history.Paused, killed, history.NotRunning))
}

func (s *ProcessFaults) start(ctx context.Context) {
	result := statuses(s.nemesis.Nodes, history.AlreadyRunning, s.killed(), history.Started)
	s.record(history.NemesisStart, hitAll)
	s.end(ctx, Kill)
	s.record(history.NemesisStart, result)
}

func (s *ProcessFaults) resume(ctx context.Context) {
	result := statuses(s.nemesis.Nodes, history.Resumed, s.killed(), history.NotRunning)
	s.record(history.NemesisResume, hitAll)
	s.end(ctx, Pause)
	s.record(history.NemesisResume, result)
}

// inject starts a fault. The nemesis does not learn of one that hits no node.
func (s *ProcessFaults) inject(e *episode, at time.Duration) {
	if e.isEmpty() {
		s.active[e.Fault] = &drawnFault{episode: e}
		return
	}
	e.Kind = e.Fault + " " + hitOf(len(e.Killed)+len(e.Paused), len(s.nemesis.Nodes), false)
	s.active[e.Fault] = s.nemesis.startDrawn(e, at, "")
}

// end ends a fault, if it is active.
func (s *ProcessFaults) end(ctx context.Context, name string) {
	if f := s.active[name]; f != nil {
		s.nemesis.End(ctx, f.episode)
	}
	delete(s.active, name)
}

// killed lists the nodes that have no process.
func (s *ProcessFaults) killed() []string {
	if f := s.active[Kill]; f != nil {
		return f.Killed
	}
	return nil
}

// forgetPause takes nodes that have just been killed out of the active pause, because their next
// processes must run. The stored plan gets a pause for them that ends with the kill.
func (s *ProcessFaults) forgetPause(killed []string, at time.Duration) {
	n, ended := s.nemesis, s.active[Pause]
	if ended == nil || !overlap(ended.Paused, killed) {
		return
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	whole := ended.episode // a Phase refers to it, so it must not change
	over, rest := *whole, *whole
	rest.Paused = members.Without(whole.Paused, killed)
	over.Paused = members.Without(whole.Paused, rest.Paused)
	if i := slices.Index(n.active, whole); i >= 0 {
		n.active[i] = &rest
	}
	s.active[Pause] = &drawnFault{episode: &rest, from: ended.from, until: ended.until}
	if !rest.isEmpty() {
		n.drawn = append(n.drawn, s.active[Pause])
	}
	ended.episode = &over
	ended.until = at
}

// record notes the invocation or the completion of an operation of Jepsen's nemesis.
func (s *ProcessFaults) record(f string, value any) {
	s.nemesis.Recorder.Note(history.JepsenNote, map[string]any{"f": f, "value": value}, nil)
}

// statuses gives each of the nodes the usual status, or the other one if it is among the killed.
func statuses(nodes []string, usual string, killed []string, other string) map[string]string {
	all := map[string]string{}
	for _, id := range nodes {
		all[id] = usual
		if slices.Contains(killed, id) {
			all[id] = other
		}
	}
	return all
}
