package faults

import (
	"cmp"
	"context"
	"time"

	"maelraft/internal/bench/faults/faultplan"
)

// This file plays the faults that a schedule draws.

// Run starts and stops one kind of fault on its schedule, until Limit or until ctx is canceled.
func (n *Nemesis) Run(ctx context.Context, d *schedule) {
	defer n.awaitExits(n.Nodes, nil)
	if d.paced {
		n.runPaced(ctx, d)
		return
	}
	if d.last == nil {
		n.alternate(ctx, d, n.Limit)
		return
	}
	active := n.alternate(ctx, d, d.lastAt)
	fresh := n.poll(ctx, d.lastAt)
	if !n.sleepTo(ctx, d.lastAt) {
		return
	}
	leader := n.leader(d.lastAt, fresh)
	if active != nil {
		n.endDrawn(ctx, active, d.lastAt)
	}
	n.startDrawn(d.last, d.lastAt, leader)
}

// alternate starts and stops the faults that a schedule draws before a time. It returns the fault
// that is still active, or nil.
func (n *Nemesis) alternate(ctx context.Context, d *schedule, until time.Duration) (f *drawnFault) {
	var restarted time.Duration // the schedule waits until restarted nodes have answered init
	for at := d.first(); at < until; at += d.gap() {
		var fresh, lead time.Duration // a power cut chooses its nodes ahead of its time
		var choices cut
		if f == nil && d.fault.name == PowerCut {
			choices = d.cuts.next()
			lead = choices.aim().Lead()
		}
		if f == nil {
			fresh = n.poll(ctx, at-lead)
		}
		if restarted >= n.Limit {
			return f
		}
		if !n.sleepTo(ctx, at-lead) {
			n.noteUnplayed(d.fault.name, f != nil, max(at, restarted))
			return f
		}
		if f == nil {
			leader, due := n.leaderFor(ctx, d, max(at-lead, restarted), fresh)
			e := d.begin(leader)
			if n.Strict && e.lacksLeader {
				n.skip(e)
				at += d.gap() // its end
				continue
			}
			e.cut, due = choices, max(at, due)
			if e.Fault == PowerCut && !n.holdUntil(ctx, e, due) {
				return nil
			}
			if f = n.startDrawn(e, due, leader); f == nil {
				return nil
			}
			continue
		}
		n.endDrawn(cmp.Or(n.Test, ctx), f, max(at, f.from))
		if len(f.Killed) > 0 {
			restarted = n.Recorder.Now()
		}
		f = nil
	}
	return f
}

// startDrawn injects a fault that is due at a time, and keeps it for Drawn. It returns nil if
// the load has ended while the fault waited for its nodes.
func (n *Nemesis) startDrawn(e *episode, at time.Duration, leader string) *drawnFault {
	e.Guess = n.guessOf(e, at)
	n.start(e, leader)
	if at = max(at, e.ready); e.ready >= n.Limit {
		return nil
	}
	n.noteDrawn(e, false, at)
	n.mu.Lock()
	defer n.mu.Unlock()
	f := &drawnFault{episode: e, from: at, until: faultplan.End, leader: leader}
	n.drawn = append(n.drawn, f)
	return f
}

// endDrawn is End for a fault whose end is due at a time.
func (n *Nemesis) endDrawn(ctx context.Context, f *drawnFault, at time.Duration) {
	f.until = at
	revived := n.lift(f.episode)
	n.noteDrawn(f.episode, true, at)
	n.initialize(ctx, revived)
}
