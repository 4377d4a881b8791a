package sim

import (
	"math"
	"time"

	"maelraft/raft"
)

// clock is a node's local clock. It never goes backwards.
type clock struct {
	base  time.Duration // the clock's reading at the last change of its rate
	since time.Duration // the virtual time of that change
	rate  float64
}

// localTime returns the clock's reading at a virtual time.
func (c clock) localTime(at time.Duration) time.Duration {
	return c.base + time.Duration(float64(at-c.since)*c.rate)
}

// virtualTime returns the virtual time at which the clock has a reading, or forever if it never will.
func (c clock) virtualTime(reading time.Duration) time.Duration {
	switch {
	case reading <= c.base:
		return c.since
	case c.rate == 0:
		return forever
	}
	d := math.Ceil(float64(reading-c.base) / c.rate)
	if d >= float64(forever-c.since) {
		return forever
	}
	return c.since + time.Duration(d)
}

// Drift sets the rate of a node's clock. At 0.5 the clock runs at half speed, and at 0 it stops.
func (c *Cluster[C, R]) Drift(id raft.NodeID, rate float64) {
	m := c.member(id)
	c.note("%s: clock rate set to %.3f", id, rate)
	m.resumed = c.now
	m.clock = clock{base: m.clock.localTime(c.now), since: c.now, rate: rate}
	c.input(m, func(time.Duration) {}) // reschedule the wake-up, which may now be earlier
}
