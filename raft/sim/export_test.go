package sim

import (
	"math/rand/v2"
	"time"

	"maelraft/raft"
)

// Deliver hands a message to its receiver, as the network does.
func (c *Cluster[C, R]) Deliver(m raft.Message) { c.deliver(m) }

// DrawChange and DrawTarget draw admin requests as the faults Members and Transfers do.
func (c *Cluster[C, R]) DrawChange(rng *rand.Rand) raft.Change { return c.drawChange(rng) }
func (c *Cluster[C, R]) DrawTarget(rng *rand.Rand) raft.NodeID { return c.drawTarget(rng) }

// LocalTime returns the reading of a node's clock.
func (c *Cluster[C, R]) LocalTime(id raft.NodeID) time.Duration {
	return c.member(id).clock.localTime(c.now)
}

// SkipRecovery makes wiped nodes vote at once, and lets the run go on until that has done harm.
func (c *Cluster[C, R]) SkipRecovery() { c.skipsRecovery = true }

// CanRecover reports whether the nodes that have lost no data can elect a leader.
func (c *Cluster[C, R]) CanRecover() bool { return c.canRecoverWith(c.intactNodes()) }
