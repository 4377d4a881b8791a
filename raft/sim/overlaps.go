package sim

import (
	"math/rand/v2"
	"slices"
	"time"

	"maelraft/raft"
)

// Overlapping admin requests. A step of a membership change lasts one round trip, so requests at
// random times almost never meet one. The simulator therefore watches the leader's log, and sends
// further requests at the moment when a configuration is appended.

// overlap is the state of that fault.
type overlap struct {
	swarm  Swarm
	rng    *rand.Rand
	bursts int // bursts still allowed; limited because each may append more configurations
}

// allowOverlaps is called with each scheduled admin request. It lets bursts of other requests
// follow the next configurations, and sometimes sends one while the request is being forwarded.
func (c *Cluster[C, R]) allowOverlaps(s Swarm, rng *rand.Rand) {
	c.overlap = overlap{swarm: s, rng: rng, bursts: rng.IntN(3)}
	if leader := c.Leader(); leader != "" && rng.IntN(4) == 0 {
		delay := upTo(4*s.Network.Latency+time.Millisecond, rng)
		c.later(delay, func() { c.sendBurst(leader, c.IDs) })
	}
}

// watchConfiguration may start a burst when a leader has appended a configuration. It always does
// if the leader has just lost its vote: that step is rare, and the most delicate one.
func (c *Cluster[C, R]) watchConfiguration(m *member[C, R], v *raft.View) {
	o, before := &c.overlap, &m.seen.Configuration
	if o.rng == nil || v.Role != raft.Leader || v.Configuration.Index <= before.Index {
		return
	}
	if lostVote := before.Votes(m.id) && !v.Configuration.Votes(m.id); !lostVote {
		if o.bursts == 0 || o.rng.IntN(2) == 0 {
			return
		}
		o.bursts--
	}
	config := v.Configuration
	c.later(0, func() {
		c.sendBurst(m.id, config.Members())
		if o.swarm.Faults.has(OneWay|Strandings) && o.rng.IntN(2) == 0 {
			c.withhold(config)
		}
	})
}

// sendBurst sends up to three admin requests of any kind to some of the nodes. Half of the
// transfers name the current leader, and so are no-ops.
func (c *Cluster[C, R]) sendBurst(leader raft.NodeID, ids []raft.NodeID) {
	s, rng := c.overlap.swarm, c.overlap.rng
	for range 1 + rng.IntN(3) {
		at, limit := ids[rng.IntN(len(ids))], upTo(2*s.Every, rng)
		switch {
		case s.Faults.has(Members) && rng.IntN(2) == 0:
			c.Change(at, c.drawChange(rng), limit, func(Outcome[R]) {})
		case rng.IntN(2) == 0:
			c.Transfer(at, leader, limit, func(Outcome[R]) {})
		default:
			c.Transfer(at, c.drawTarget(rng), limit, func(Outcome[R]) {})
		}
	}
}

// withhold keeps a new configuration from its voters, or from random nodes, for a while. Their own
// messages still get through, so the leader receives the requests that they forward.
func (c *Cluster[C, R]) withhold(config raft.Configuration) {
	s, rng := c.overlap.swarm, c.overlap.rng
	cutOff := config.Voters
	if rng.IntN(2) == 0 {
		cutOff = shuffled(c.IDs, rng)[:1+rng.IntN(len(c.IDs))]
	}
	for _, from := range c.IDs {
		for _, to := range cutOff {
			if !slices.Contains(cutOff, from) {
				c.Cut(from, to)
			}
		}
	}
	c.later(upTo(s.Every, rng), c.Heal)
}

// drawTarget draws the target of a transfer: any node, or none.
func (c *Cluster[C, R]) drawTarget(rng *rand.Rand) raft.NodeID {
	if i := rng.IntN(len(c.IDs) + 1); i < len(c.IDs) {
		return c.IDs[i]
	}
	return ""
}
