package sim

import (
	"math/rand/v2"
	"time"

	"maelraft/raft"
)

// The Maintenance fault makes the calls that a driver.Driver makes only now and then: it shuts
// nodes down gracefully, and requests snapshots before they are due.

// maintain does one piece of maintenance.
func (c *Cluster[C, R]) maintain(s Swarm, rng *rand.Rand) {
	m := c.nodes[c.victim(rng)]
	switch rng.IntN(4) {
	case 0:
		c.note("%s is asked for a snapshot", m.id)
		c.input(m, func(time.Duration) { m.node.RequestSnapshot() })
	case 1:
		c.note("%s is asked to compact its log", m.id)
		c.input(m, func(time.Duration) { m.node.RequestCompaction() })
	case 2:
		c.retire(m, s, rng)
	case 3: // the second node may be the successor of the first
		c.retire(m, s, rng)
		second := c.nodes[c.IDs[rng.IntN(len(c.IDs))]]
		c.later(upTo(2*s.Network.Latency+1, rng), func() { c.retire(second, s, rng) })
	}
}

// retire prepares a node for its shutdown, which follows whether or not that succeeds.
func (c *Cluster[C, R]) retire(m *member[C, R], s Swarm, rng *rand.Rand) {
	if m.node == nil || m.retiring {
		return
	}
	m.retiring = true
	c.Change(m.id, raft.Change{Kind: raft.Retire}, upTo(s.Every, rng), func(Outcome[R]) {
		c.later(upTo(s.Every/4, rng), func() { c.shutDown(m, upTo(s.Every/2, rng)) })
	})
}

// shutDown stops a retiring node as driver.Driver.Stop does, and restarts it after a downtime.
func (c *Cluster[C, R]) shutDown(m *member[C, R], down time.Duration) {
	if !m.retiring || m.node.Status().Failed {
		return // it has crashed, or will be restarted anyway
	}
	if m.work != nil || m.paused != nil { // a driver completes its batch first
		c.later(maxWorkTime, func() { c.shutDown(m, down) })
		return
	}
	c.input(m, func(time.Duration) {
		c.note("%s shuts down", m.id)
		if u := m.node.FinalUpdate(); !u.Empty() && m.disk.Write(u) == nil {
			_ = m.disk.Sync() // if that fails, the disk is as after a crash
		}
		m.node.Close()
	})
	c.kill(m.id, down)
}
