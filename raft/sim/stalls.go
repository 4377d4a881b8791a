package sim

import (
	"math/rand/v2"
	"time"

	"maelraft/raft"
)

// With the Stalls fault, a state machine does nothing for a while, and its node goes on. The queue
// between the two then fills up to Settings.MaxRequestBytes, which throttles the node. Half of the
// restores stall too, so that messages, requests and timeouts reach a node that restores.

// maxHang is the longest stall. It exceeds the time after which a leader counts as hung.
const maxHang = 20 * time.Second

// stalls is the state of the fault.
type stalls struct {
	rng   *rand.Rand // nil if the fault is off
	usual time.Duration
}

// stall stops a node's state machine for a random time.
func (c *Cluster[C, R]) stall(m *member[C, R]) {
	if m.node == nil || m.stalled {
		return
	}
	longest := c.stalls.usual
	if c.stalls.rng.IntN(8) == 0 {
		longest = maxHang
	}
	m.stalled = true
	c.note("%s: the state machine stalls", m.id)
	c.later(upTo(longest, c.stalls.rng), func() { c.endStall(m) })
}

// stallRestore may stall the receiver of a snapshot's last chunk. The messages held back for it
// then arrive during the restore.
func (c *Cluster[C, R]) stallRestore(m raft.Message) {
	chunk, isChunk := m.Body.(raft.InstallSnapshot)
	if !isChunk || c.stalls.rng == nil || c.calm {
		return
	}
	if chunk.Offset+len(chunk.Data) == chunk.Size && c.stalls.rng.IntN(2) == 0 {
		c.stall(c.nodes[m.To])
		c.later(maxChunkTime, func() { c.release(c.nodes[m.To]) })
	}
}

func (c *Cluster[C, R]) endStall(m *member[C, R]) {
	if !m.stalled {
		return
	}
	m.stalled, m.resumed = false, c.now
	c.note("%s: the state machine continues", m.id)
	c.input(m, func(time.Duration) {})
}
