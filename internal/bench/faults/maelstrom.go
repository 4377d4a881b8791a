package faults

import (
	"cmp"
	"context"
	"math/rand/v2"
	"slices"
	"time"

	"maelraft/internal/bench/cluster/clock"
	"maelraft/internal/bench/cluster/members"
	"maelraft/internal/bench/faults/faultplan"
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
	active map[string]*episode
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
		active: map[string]*episode{},
	}, others
}

// play is the script of the schedule. The first step comes at once. A restart delays the next step
// until the nodes have answered init.
func (s *ProcessFaults) play(p *player) {
	for at := time.Duration(0); p.wait(at.Truncate(tick)); at += clock.Gap(s.draws, s.interval) {
		name := s.names[s.draws.IntN(len(s.names))]
		e := s.active[name]
		if e != nil {
			p.mu.Lock()
			e.endAt(p.at)
			p.mu.Unlock()
		}
		switch {
		case e == nil && name == Kill:
			s.kill(p)
		case e == nil:
			s.pause(p)
		case name == Kill:
			started := make(chan struct{})
			p.beside.Go(func() {
				s.start(cmp.Or(p.Test, p.ctx))
				close(started)
			})
			if !p.await(func() bool { return isClosed(started) }) {
				return
			}
		default:
			s.resume(p.ctx)
		}
		at = max(at, p.at)
	}
}

// endAt gives the line of a fault its end. The caller holds mu.
func (e *episode) endAt(at time.Duration) {
	e.line.Until, e.length, e.isOver = at, at-e.line.From, true
}

// Heal ends all faults of the nemesis in Maelstrom's order: partitions, pauses, kills. Like
// Maelstrom, it records the last two even if they are not active. Call it after Play has returned.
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

func (s *ProcessFaults) kill(p *player) {
	spec, targets := drawNodeSpec(s.draws, s.nemesis.Nodes)
	s.record(history.NemesisKill, spec)
	s.inject(p, Kill, targets)
	s.forgetPause(targets, p.at)
	s.record(history.NemesisKill, statuses(targets, history.Killed, nil, ""))
}

// pause has no effect on a killed node, not even after its restart.
func (s *ProcessFaults) pause(p *player) {
	spec, targets := drawNodeSpec(s.draws, s.nemesis.Nodes)
	killed := s.killed()
	s.record(history.NemesisPause, spec)
	s.inject(p, Pause, members.Without(targets, killed))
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
func (s *ProcessFaults) inject(p *player, fault string, nodes []string) {
	e := newEpisode(faultplan.Line{Until: faultplan.End, Fault: fault, Targets: only(nodes...)})
	s.active[fault] = e
	if len(nodes) > 0 {
		e.Kind += " " + hitOf(len(nodes), len(p.Nodes), false)
		p.resolve(e, "")
		p.begin(e)
	}
}

// end ends a fault, if it is active.
func (s *ProcessFaults) end(ctx context.Context, name string) {
	if e := s.active[name]; e != nil {
		s.nemesis.End(ctx, e)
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
	n, whole := s.nemesis, s.active[Pause]
	if whole == nil || !overlap(whole.Paused, killed) {
		return
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	rest := *whole
	rest.Paused = members.Without(whole.Paused, killed)
	rest.line.Targets = only(rest.Paused...)
	whole.line.Targets = only(members.Without(whole.Paused, rest.Paused)...)
	whole.endAt(at)
	whole.ended.Time = n.Recorder.Now()
	if i := slices.Index(n.active, whole); i >= 0 {
		n.active[i] = &rest
	}
	s.active[Pause] = &rest
	if !rest.isEmpty() {
		n.played = append(n.played, &rest)
	}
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
