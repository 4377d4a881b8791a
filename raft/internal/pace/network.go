package pace

import "time"

// Messages are redundant, in case some are lost or overtaken: they repeat the commands in flight,
// each request gets its own reply, and each message has a stamp. That costs little, unless the
// cluster is busy: then the redundant bytes slow every node down. So a busy node sends them only if
// it has recently seen the network lose or reorder a message. Round trips are no evidence of that,
// because they also vary with the load.
//
// A message was overtaken if its stamp is older than that of its predecessor. This is the only
// detector of reordering: a transport that needs the result reads raft.Status.Reorders.

const (
	// A cluster is busy if it commits busyEntries entries within busyInterval.
	busyEntries, busyInterval = 100, 100 * time.Millisecond
	// faultMemory is how long the network counts as unreliable after a lost or reordered message.
	faultMemory = 2 * time.Second
	// The network reorders messages once manyOvertaken of about the last window were overtaken, and
	// until only fewOvertaken were. The two differ because a transport may react by sending copies,
	// the first of which is overtaken less often.
	manyOvertaken, fewOvertaken, window = 2, 0.25, 256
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
	Reorders   bool
}

// traffic is what a node has observed of the load and of the network's faults.
type traffic struct {
	countedAt       time.Duration // the start of the current interval
	countedFrom     uint64        // the commit index at that time
	busyUntil       time.Duration
	unreliableUntil time.Duration
	overtaken       float64 // of about the last window of stamped messages
	reorders        bool
}

func (p *pacer) Network() Network {
	return Network{p.estimate.RoundTrip, p.measuredAt, p.traffic.reorders}
}

// recordOrder records whether a message has arrived after one that was sent later.
func (p *pacer) recordOrder(now time.Duration, isOvertaken bool) {
	t := &p.traffic
	t.overtaken -= t.overtaken / window
	if isOvertaken {
		t.overtaken++
		p.RecordLoss(now) // it was missing when its successor arrived
	}
	stillReorders := t.reorders && t.overtaken > fewOvertaken
	t.reorders = t.overtaken >= manyOvertaken || stillReorders
}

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

// RepeatsEntries is true if the network reorders messages, because a follower rejects a request
// that overtakes its predecessor. With Maelstrom's random delays, that cuts the latency of a write
// by a sixth.
func (p *pacer) RepeatsEntries(to ID) bool {
	// No client waits for a slow peer, and its link may be thin.
	return p.traffic.reorders && !p.IsSlow(to)
}
