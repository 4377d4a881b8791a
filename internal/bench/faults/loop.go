package faults

import (
	"cmp"
	"context"
	"iter"
	"slices"
	"sync"
	"time"

	"maelraft/internal/bench/cluster/members"
	"maelraft/internal/bench/faults/faultplan"
)

// This file has the loop that plays all faults. Each line of a plan and each random schedule is a
// script. The loop runs one script at a time, so steps with the same time have a fixed order.

// tick is the precision of the times of random faults, and how often a waiting script looks again.
const tick = time.Millisecond

// Program has the faults of a test.
type Program struct {
	Seed     uint64
	Plan     faultplan.Plan
	Drawn    []string // the names of the random faults
	Interval time.Duration
	First    Window
	// LastCut, if not "", is a node that the random partitions isolate from LastCutAt on.
	LastCut   string
	LastCutAt time.Duration
	// Processes, if not nil, kills and pauses nodes as Maelstrom does.
	Processes *ProcessFaults
}

// loop is the state of Play.
type loop struct {
	*Nemesis
	ctx    context.Context
	agenda []*player      // the next one is the last
	beside sync.WaitGroup // neither a poll nor an init may delay a fault

	polledFor time.Duration // the time of the fault for which the latest poll has begun
	killDelay time.Duration // for how long the first kill of the plan has waited for a write
}

// player runs one script, as a coroutine of the loop.
type player struct {
	*loop
	script func(*player)

	// These order the agenda. Of the steps of one time, the ends come first.
	at       time.Duration
	isEnding bool
	number   int

	resume func() (struct{}, bool) // nil before the first step
	stop   func()
	yield  func(struct{}) bool
}

// Play starts and stops faults, until Limit or until ctx is canceled.
func (n *Nemesis) Play(ctx context.Context, program Program) {
	l := &loop{Nemesis: n, ctx: ctx, polledFor: -1}
	l.enlist(program)
	l.playBefore(min(time.Nanosecond, n.Limit))
	if n.Opened != nil {
		n.Opened()
	}
	l.playBefore(n.Limit)
	n.stopped = n.Recorder.Now()
	for _, p := range l.agenda {
		if p.stop != nil {
			p.stop()
		}
	}
	l.beside.Wait() // a pause of a restarted node starts after its init
	n.awaitExits(n.Nodes, nil)
}

// enlist puts the scripts of a program on the agenda.
func (l *loop) enlist(program Program) {
	add := func(at time.Duration, script func(*player)) {
		l.agenda = append(l.agenda, &player{loop: l, script: script, at: at, number: len(l.agenda)})
	}
	needsLeaderAtOnce := false
	for _, e := range plannedEpisodes(program.Plan, l.Nodes, program.Seed) {
		add(e.choosesAt()-l.Patient, func(p *player) { p.play(e) })
		if e.choosesAt() < questionAhead && e.line.HasRoles(l.Nodes) {
			needsLeaderAtOnce = true
		}
	}
	for _, d := range l.schedules(program) {
		add(0, d.play)
	}
	if program.Processes != nil {
		add(0, program.Processes.play)
	}
	slices.SortFunc(l.agenda, laterFirst)
	if needsLeaderAtOnce {
		members.AskAll(l.ctx, l.Askers, l.Patient)
	}
}

func laterFirst(a, b *player) int {
	switch {
	case a.at != b.at:
		return cmp.Compare(b.at, a.at)
	case a.isEnding && !b.isEnding:
		return 1
	case b.isEnding && !a.isEnding:
		return -1
	}
	return cmp.Compare(b.number, a.number)
}

// playBefore plays the steps that are due before a time.
func (l *loop) playBefore(until time.Duration) {
	for len(l.agenda) > 0 {
		p := l.agenda[len(l.agenda)-1]
		if p.at >= until || !l.sleepTo(l.ctx, p.at) {
			return
		}
		l.agenda = l.agenda[:len(l.agenda)-1]
		if p.step() {
			i, _ := slices.BinarySearchFunc(l.agenda, p, laterFirst)
			l.agenda = slices.Insert(l.agenda, i, p)
		}
	}
}

// step runs the script until it waits. It returns false if the script has returned.
func (p *player) step() bool {
	if p.resume == nil {
		p.resume, p.stop = iter.Pull(func(yield func(struct{}) bool) {
			p.yield = yield
			p.script(p)
		})
	}
	_, waits := p.resume()
	return waits
}

// wait lets the other scripts run until a time. It returns false if the load ends first, and the
// script must then return.
func (p *player) wait(until time.Duration) bool {
	p.at = max(p.at, until)
	return p.yield(struct{}{})
}

// await is wait for a condition.
func (p *player) await(holds func() bool) bool {
	for !holds() {
		if !p.wait(p.nextTick()) {
			return false
		}
	}
	return true
}

func (p *player) nextTick() time.Duration { return p.Recorder.Now().Truncate(tick) + tick }
