package faults

import (
	"cmp"
	"context"
	"time"

	"maelraft/internal/bench/cluster/clock"
	"maelraft/internal/bench/faults/disk"
)

// This file has the default schedule of power cuts. A crash bug may need many cuts, and no interval
// suits every program. So each cut is brief, and the next follows when the nodes have served a few
// requests.

const (
	// leastServed and mostServed bound the number of served requests between two cuts. They are
	// added again after each cutsPerRound cuts, so that a long test also reaches what a process
	// does only after many writes, such as a compaction.
	leastServed, mostServed = 8, 15
	cutsPerRound            = 16
	// meanDowntime is how long the nodes of a cut stay down.
	meanDowntime = 25 * time.Millisecond
	// tearWait is how long a cut waits for a write that it can tear. At the default rate, a log
	// with records of ten bytes fills a sector in that time.
	tearWait = 1500 * time.Millisecond
)

// runPaced cuts the power until the load is nearly over, or until ctx is canceled. The first cut
// comes even if the nodes serve nothing.
func (n *Nemesis) runPaced(ctx context.Context, d *schedule) {
	if !n.sleepTo(ctx, d.start) {
		return
	}
	margin := Margin(n.Limit)
	n.awaitServed(ctx, d.requestsAfter(0), margin)
	for cuts := 1; ctx.Err() == nil; cuts++ {
		at, ok := n.cutBriefly(ctx, d)
		if !ok {
			return
		}
		n.awaitServed(ctx, d.requestsAfter(cuts), n.Limit)
		// The load should also show that the nodes have recovered from the last cut.
		recovery := n.Recorder.Now() - at
		if n.Recorder.Now()+min(2*recovery, margin) >= n.Limit {
			return
		}
	}
}

// requestsAfter draws how many served requests follow a number of cuts.
func (d *schedule) requestsAfter(cuts int) int {
	return (1 + cuts/cutsPerRound) * (leastServed + d.draws.IntN(mostServed-leastServed+1))
}

// awaitServed waits until the nodes have served some more requests, but not beyond a time.
func (n *Nemesis) awaitServed(ctx context.Context, requests int, until time.Duration) {
	enough := n.Recorder.Served() + requests
	for n.Recorder.Served() < enough && n.Recorder.Now() < until {
		if !clock.Sleep(ctx, readyPoll) {
			return
		}
	}
}

// cutBriefly cuts the power at one of the next syncs, and waits until the nodes have answered init
// again. It returns the time of the cut. ok is false if the load has ended meanwhile.
func (n *Nemesis) cutBriefly(ctx context.Context, d *schedule) (at time.Duration, ok bool) {
	fresh := n.poll(ctx, n.Recorder.Now()+questionAhead)
	leader := n.leader(n.Recorder.Now(), fresh)
	e := d.begin(leader)
	e.cut = d.cuts.next()
	at = n.awaitHit(ctx, e)
	if !n.sleepTo(ctx, at) {
		n.unaim(e)
		return 0, false
	}
	f := n.startDrawn(e, at, leader)
	if f == nil {
		return 0, false
	}
	until := f.from + clock.Gap(d.draws, meanDowntime)
	if until >= n.Limit || !n.sleepTo(ctx, until) {
		return 0, false
	}
	n.endDrawn(cmp.Or(n.Test, ctx), f, until)
	return f.from, true
}

// awaitHit aims a cut, and waits until a node holds a sync for it. It returns when the cut is due.
func (n *Nemesis) awaitHit(ctx context.Context, e *episode) (due time.Duration) {
	now, wait := n.Recorder.Now(), e.cut.aim().Lead()
	if e.cut.aim().Tears {
		wait = tearWait
	}
	due = now + max(min(wait, (n.Limit-now)/2), 0)
	select {
	case <-n.aim(e, due):
		return min(due, n.Recorder.Now()+disk.Linger)
	case <-time.After(due - now):
	case <-ctx.Done():
	}
	return due
}
