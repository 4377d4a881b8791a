package sim

import (
	"math/rand/v2"
	"time"

	"maelraft/raft"
	"maelraft/raft/core"
)

// With the Rejoins fault, a node is removed and then added in a random role. The messages to it are
// held back meanwhile, and the leader's new entries or snapshot overtake them. So the node enters
// its new role with the requests of the old one, and then receives the messages that were meant for
// the old one. Its restore may stall (stalls.go).

const (
	// distantDeadline is the timeout of an operator who waits for as long as a change takes.
	distantDeadline = time.Hour
	// maxAbsence is the longest time between the two changes. Most leaders forget the node in that.
	maxAbsence = 3 * time.Second
)

// rejoinNextReader chooses the next node that gets a read, so that this read is still pending.
func (c *Cluster[C, R]) rejoinNextReader(s Swarm, rng *rand.Rand) {
	c.onRead = func(id raft.NodeID) {
		if leader := c.Leader(); leader != "" && c.Serves(id) {
			c.onRead = nil
			c.rejoin(leader, id, s, rng)
		}
	}
}

// rejoin has a leader remove a node, and add it again.
func (c *Cluster[C, R]) rejoin(leader, id raft.NodeID, s Swarm, rng *rand.Rand) {
	m := c.nodes[id]
	if id != leader {
		c.note("the messages to %s are held back", id)
		m.holds = func(raft.Message) bool { return true }
	}
	change := func(kind raft.ChangeKind) {
		request := raft.Change{Kind: kind, Nodes: []raft.NodeID{id}}
		c.Change(leader, request, distantDeadline, func(Outcome[R]) {})
	}
	kinds := []raft.ChangeKind{
		raft.AddVoter, raft.AddVoter, raft.AddLearner,
		raft.AddWitness, raft.AddWitness, raft.Replace,
	}
	change(raft.Remove)
	c.later(upTo(maxAbsence, rng), func() {
		if m.holds != nil {
			m.holds = isNotReplication
		}
		change(kinds[rng.IntN(len(kinds))])
		c.later(upTo(maxAbsence, rng), func() { c.release(m) })
	})
}

func isNotReplication(m raft.Message) bool {
	switch m.Body.(type) {
	case core.AppendRequest, raft.InstallSnapshot:
		return false
	}
	return true
}

// release delivers the messages that have been held back for a node, in their order.
func (c *Cluster[C, R]) release(m *member[C, R]) {
	held := m.held
	m.holds, m.held = nil, nil
	for _, message := range held {
		c.deliver(message)
	}
}
