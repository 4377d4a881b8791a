package faults

import (
	"time"

	"maelraft/internal/bench/cluster/clock"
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

// pacedLines yields power cuts until the load is nearly over. The first does not depend on how many
// requests the nodes serve.
func (d *schedule) pacedLines(p *player, yield func(*episode) bool) {
	margin := Margin(p.Limit)
	if !p.wait(d.start.Truncate(tick)) || !p.awaitServed(d.requestsAfter(0), margin) {
		return
	}
	for cuts := 1; ; cuts++ {
		e := d.briefCut(p.at+p.pollTime(), p.Limit)
		if !yield(e) || !p.awaitServed(d.requestsAfter(cuts), p.Limit) {
			return
		}
		// The load should also show that the nodes have recovered from the last cut.
		if recovery := p.at - e.line.From; p.at+min(2*recovery, margin) >= p.Limit {
			return
		}
	}
}

// requestsAfter draws how many served requests follow a number of cuts.
func (d *schedule) requestsAfter(cuts int) int {
	return (1 + cuts/cutsPerRound) * (leastServed + d.draws.IntN(mostServed-leastServed+1))
}

// awaitServed waits until the nodes have served some more requests, but not beyond a time.
func (p *player) awaitServed(requests int, until time.Duration) bool {
	enough := p.Recorder.Served() + requests
	return p.await(func() bool { return p.Recorder.Served() >= enough || p.at >= until })
}

// briefCut draws a cut that comes at one of the syncs after a time.
func (d *schedule) briefCut(after, limit time.Duration) *episode {
	e := d.draw(after)
	e.line.Until = after + clock.Gap(d.draws, meanDowntime).Truncate(tick)
	if e.cut.aim().Tears {
		e.lead = tearWait
	}
	e.lead = max(min(e.lead, (limit-after)/2), 0).Truncate(tick)
	e.followsSync = true
	e.postpone(e.lead)
	return e
}
