package sim

import (
	"math"
	"time"

	"maelraft/raft"
)

// clock is a node's local clock. It reads base at the virtual time since, and advances at rate from
// then on. It never goes backwards.
type clock struct {
	base, since time.Duration
	rate        float64
}

// localTime returns the clock's reading at a virtual time.
func (k clock) localTime(at time.Duration) time.Duration {
	return k.base + time.Duration(float64(at-k.since)*k.rate)
}

// when returns the virtual time at which the clock reads shown, or forever if it never will.
func (k clock) when(shown time.Duration) time.Duration {
	switch {
	case shown <= k.base:
		return k.since
	case k.rate == 0:
		return forever
	}
	d := math.Ceil(float64(shown-k.base) / k.rate)
	if d >= float64(forever-k.since) {
		return forever
	}
	return k.since + time.Duration(d)
}

// Drift sets the rate of a node's clock. At 0.5 the clock runs at half speed, and at 0 it stops.
func (c *Cluster[C, R]) Drift(id raft.NodeID, rate float64) {
	m := c.nodes[id]
	c.note("%s: clock rate set to %.3f", id, rate)
	m.resumed = c.now
	m.clock = clock{base: m.clock.localTime(c.now), since: c.now, rate: rate}
	c.input(m, func(time.Duration) {}) // reschedule the wake-up, which may now be earlier
}
