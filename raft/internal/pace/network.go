package pace

import "time"

// Messages are redundant, in case some are lost or overtaken: they repeat the commands in flight,
// each request gets its own reply, and each message has a stamp. That costs little, unless the
// cluster is busy: then the redundant bytes slow every node down. So a busy node sends them only if
// it has recently seen the network lose or reorder a message. Round trips are no evidence of that,
// because they also vary with the load.

const (
	// A cluster is busy if it commits busyEntries entries within busyInterval.
	busyEntries, busyInterval = 100, 100 * time.Millisecond
	// faultMemory is how long the network counts as unreliable after a lost or reordered message.
	faultMemory = 2 * time.Second
	// stampInterval is the least time between two stamps to a peer, without redundancy.
	stampInterval = 5 * time.Millisecond
	// MaxRepeated limits the bytes that a message repeats in case earlier messages were lost. With
	// more than that in flight, the next message follows soon anyway.
	MaxRepeated = 2 << 10
)

// Network is what a node has measured of the network.
type Network struct {
	RoundTrip  RoundTrip     // to the fastest quorum
	MeasuredAt time.Duration // when RoundTrip was last updated; zero if never measured
}

// traffic is what a node has observed of the load and of the network's faults.
type traffic struct {
	countedAt       time.Duration // the start of the current interval
	countedFrom     uint64        // the commit index at that time
	busyUntil       time.Duration
	unreliableUntil time.Duration
}

func (p *pacer) Network() Network { return Network{p.estimate.RoundTrip, p.measuredAt} }

func (p *pacer) RecordLoss(now time.Duration) { p.traffic.unreliableUntil = now + faultMemory }

func (p *pacer) RecordCommit(now time.Duration, commit uint64) {
	switch t := &p.traffic; {
	case now-t.countedAt > busyInterval:
		t.countedAt, t.countedFrom = now, commit
	case commit >= t.countedFrom+busyEntries:
		t.countedAt, t.countedFrom, t.busyUntil = now, commit, now+busyInterval
	}
}

func (p *pacer) NeedsRedundancy(now time.Duration) bool {
	return now >= p.traffic.busyUntil || now < p.traffic.unreliableUntil
}

// RepeatsEntries is true when delays vary, because a follower rejects a request that overtakes its
// predecessor. With Maelstrom's random delays, that cuts the latency of a write by a sixth.
func (p *pacer) RepeatsEntries(now time.Duration, to ID) bool {
	if p.delaysAreSteady() || !p.NeedsRedundancy(now) {
		return false
	}
	return !p.IsSlow(to) // no client waits for a slow peer, and its link may be thin
}

// delaysAreSteady reports whether all round trips take about the same time.
func (p *pacer) delaysAreSteady() bool {
	return p.estimate.Deviation <= max(p.estimate.Mean/8, time.Millisecond)
}
