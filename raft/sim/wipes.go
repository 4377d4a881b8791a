package sim

import (
	"maps"
	"math/rand/v2"
	"slices"

	"maelraft/raft"
	"maelraft/raft/core"
	"maelraft/raft/internal/oracle"
)

// Wipe crashes a node and gives it an empty disk. After Restart it returns under its ID, and
// recovers as raft.UnknownStart says. The cluster stops serving if the nodes that are not
// recovering are no quorum.
func (c *Cluster[C, R]) Wipe(id raft.NodeID) {
	m := c.member(id)
	c.Crash(id)
	if m.postpones(func() { c.Wipe(id) }) {
		return
	}
	c.note("%s loses its disk", id)
	m.lostDisks = append(m.lostDisks, m.durable())
	if !c.skipsRecovery {
		m.start = raft.UnknownStart
		c.recordDebts(m)
	}
	m.seed, m.full = c.diskRNG.Uint64(), false
	c.replaceDisk(m)

	// An election that the node has not won has ended, and its votes count for nothing.
	maps.DeleteFunc(c.known.votes, func(v vote, candidate raft.NodeID) bool {
		return candidate == id && c.known.leaders[v.term] != id
	})
}

// debts is what a wiped node must make up for (raft/DIVERGENCE.md).
type debts struct {
	term  raft.Term // of the last leader before the wipe, which the node may have elected
	entry position  // the last committed one that the node had stored as a voter
}

func (c *Cluster[C, R]) recordDebts(m *member[C, R]) {
	m.debts.term = c.known.lastElected
	for _, e := range slices.Backward(c.known.committed) {
		if m.hasStored(e) && c.committedAt(e.Index).Votes(m.id) {
			m.debts.entry = position{e.Index, e.Term}
			break
		}
	}
	// A request for a read may be replayed after the wipe.
	for _, ofTerm := range c.claims.terms {
		for round, start := range ofTerm.rounds {
			if round.to == m.id {
				start.committed = min(start.committed, m.debts.entry.index)
				ofTerm.rounds[round] = start
			}
		}
	}
}

// checkDebts checks the messages by which a wiped node could undo what it has forgotten.
func (c *Cluster[C, R]) checkDebts(m claim) {
	owed := c.nodes[m.From].debts
	switch m.Body.(type) {
	case core.AppendReply, raft.ReadReply:
		if m.Term < owed.term {
			c.refute("a wiped node follows no deposed leader", m, "term %d had one", owed.term)
		}
	case core.VoteRequest, core.VoteReply:
		isDenied := m.Body == core.VoteReply{}
		if !isDenied && c.termAt(m.view, owed.entry.index) != owed.entry.term {
			c.refute("a wiped node votes with what it had committed", m, "it lacks %+v", owed.entry)
		}
	}
}

// startWipes starts the Wipes fault. For half of the seeds, no node knows that its cluster is new.
// One wipe comes early, because the first election has rules of its own.
func (c *Cluster[C, R]) startWipes(s Swarm) {
	rng := rand.New(rand.NewPCG(s.Seed, streamWipes))
	if rng.IntN(2) == 0 && c.now == 0 {
		for _, id := range c.IDs {
			c.Wipe(id)
			c.nodes[id].lostDisks = nil // it has had nothing to lose
		}
		for _, id := range c.IDs {
			c.Restart(id)
		}
	}
	c.later(upTo(10*s.Network.Latency+1, rng), func() { c.wipeOne(s, rng) })
	c.repeat(func(rng *rand.Rand) { c.wipeOne(s, rng) }, s.Every, rng)
}

// wipeOne wipes a node, unless the cluster could not do without it. The node is often back at once,
// so that the messages from before the wipe are still in flight.
func (c *Cluster[C, R]) wipeOne(s Swarm, rng *rand.Rand) {
	id := c.victim(rng)
	down := upTo(s.Every, rng) >> rng.IntN(12)
	others := slices.DeleteFunc(c.intactNodes(), func(other raft.NodeID) bool { return other == id })
	if c.canRecoverWith(others) && c.keepsAnInitialVoter(others) {
		c.Wipe(id)
		c.later(down, func() { c.Restart(id) })
	}
}

// intactNodes returns the nodes that have lost no data, or have recovered since.
func (c *Cluster[C, R]) intactNodes() []raft.NodeID {
	return slices.DeleteFunc(slices.Clone(c.IDs), func(id raft.NodeID) bool {
		m := c.nodes[id]
		saved := m.durable()
		isRecovering := saved.Lives == 0 || raft.IsRecovering(saved.VotedFor)
		return len(m.lostDisks) > 0 && isRecovering
	})
}

// canRecoverWith reports whether some nodes can elect a leader, also under a configuration that a
// leader has not stored yet.
func (c *Cluster[C, R]) canRecoverWith(ids []raft.NodeID) bool {
	in := func(id raft.NodeID) bool { return slices.Contains(ids, id) }
	for _, id := range c.IDs {
		if n := c.Node(id); n != nil {
			if g := n.Status().Configuration; !oracle.IsQuorum(&g, in) {
				return false
			}
		}
	}
	return c.suffices(ids)
}

// keepsAnInitialVoter reports whether one of some nodes would keep the other initial voters from
// founding a second cluster beside the voters that were added since.
func (c *Cluster[C, R]) keepsAnInitialVoter(ids []raft.NodeID) bool {
	return slices.ContainsFunc(ids, func(id raft.NodeID) bool {
		hasEntries := lastOnDisk(c.nodes[id].durable()).index > 0
		return slices.Contains(c.settings.Members, id) && (hasEntries || c.Configurations() == 0)
	})
}

// hasStored reports whether a node's disk has an entry, or had it when it was wiped.
func (m *member[C, R]) hasStored(e raft.Entry) bool {
	isOn := func(saved raft.Saved) bool { return has(saved, e.Index, e.Term) }
	return isOn(m.durable()) || slices.ContainsFunc(m.lostDisks, isOn)
}
