package sim

import (
	"math"
	"math/rand/v2"
	"time"

	"maelraft/raft"
)

// Slowness describes a node that works correctly, but slowly. The zero value is a sound node.
type Slowness struct {
	// Delay is added to the latency of each message to or from the node.
	Delay time.Duration
	// Bandwidth, if set, limits each link to or from the node, in bytes per second (links.go).
	Bandwidth int
	// Sync is how long each sync of the node's disk takes. As in the loop of package driver, the
	// node handles no input meanwhile, and then handles all that has arrived in one batch.
	Sync time.Duration
}

// Slow sets the slowness of a node, which outlasts its crashes. A sync in progress and messages
// that have left their link's queue keep their times.
func (c *Cluster[C, R]) Slow(id raft.NodeID, s Slowness) {
	c.note("%s: slowness set to %+v", id, s)
	c.member(id).slow = s
}

// slowDown gives a node one of the faults Delays, Thin and SlowDisks for a while. The severities
// span two orders of magnitude: from 20 ms to 2 s, or from 100 KB/s to 1 KB/s.
func (c *Cluster[C, R]) slowDown(fault Faults, every time.Duration, rng *rand.Rand) {
	id, severity := c.victim(rng), math.Pow(100, rng.Float64())
	set := func(d time.Duration, bandwidth int) {
		s := c.nodes[id].slow
		switch fault {
		case Delays:
			s.Delay = d
		case Thin:
			s.Bandwidth = bandwidth
		case SlowDisks:
			s.Sync = d
		}
		c.Slow(id, s)
	}
	set(time.Duration(severity*float64(20*time.Millisecond)), int(100_000/severity))
	c.later(upTo(2*every, rng), func() { set(0, 0) })
}

// awaitSync suspends a node for the duration of a sync, if its disk is slow.
func (m *member[C, R]) awaitSync() error {
	if m.work == nil || m.slow.Sync == 0 {
		return nil
	}
	m.work.blocked = true
	return m.work.suspend(m.slow.Sync)
}

// isBlocked reports whether a node's inputs must wait in its inbox.
func (m *member[C, R]) isBlocked() bool { return m.work != nil && m.work.blocked }

// takeInbox hands a node the inputs that have waited for its disk, and then fires its timers. In
// the other order, a follower would start an election while the leader's heartbeats wait.
func (c *Cluster[C, R]) takeInbox(m *member[C, R]) {
	inbox := m.inbox
	m.inbox = nil
	for _, do := range inbox {
		if !m.crashed {
			do(m.clock.localTime(c.now))
		}
	}
	c.process(m)
}
