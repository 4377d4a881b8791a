package sim

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"time"

	"maelraft/raft"
	"maelraft/raft/core"
)

// Names and addresses. As part of the Members fault, nodes are replaced by empty ones of the same
// name, and members change their addresses. A replaced node stays in Cluster.IDs with its disk, so
// every fault that restarts nodes may bring it back, and every change may name it. The network
// routes by name: a message reaches all incarnations of its receiver.

const (
	// maxReincarnations limits the nodes that a run adds, because each one slows the run down.
	maxReincarnations = 3
	// maxAttempts is how often the operator repeats a step of a replacement before the next one.
	maxAttempts = 4
)

// Reincarnate starts a node with the name of another, a new incarnation and an empty disk. It adds
// the node to IDs and returns its ID. It changes neither the other node nor the membership.
func (c *Cluster[C, R]) Reincarnate(id raft.NodeID) raft.NodeID {
	next := id.WithIncarnation(uint64(len(c.IDs)))
	c.note("%s takes the name of %s, on an empty disk", next, id)
	for _, other := range c.IDs {
		if other.Name() == id.Name() {
			c.namesakes[other] = append(c.namesakes[other], next)
			c.namesakes[next] = append(c.namesakes[next], other)
		}
	}
	c.IDs = append(slices.Clip(c.IDs), next)
	c.addNode(next)
	return next
}

// reuseNames starts the faults of this file, for three in four seeds.
func (c *Cluster[C, R]) reuseNames(s Swarm) {
	rng := rand.New(rand.NewPCG(s.Seed, streamNames))
	if rng.IntN(4) == 0 {
		return
	}
	c.addressRNG = rng
	left := 1 + rng.IntN(maxReincarnations)
	c.repeat(func(rng *rand.Rand) {
		if left > 0 && rng.IntN(2) == 0 {
			left--
			c.replaceNode(s, rng)
			return
		}
		change := raft.Change{Kind: raft.SetAddresses}
		change.Addresses = c.newAddresses(shuffled(c.IDs, rng)[:1+rng.IntN(min(2, len(c.IDs)))])
		c.Change(c.victim(rng), change, upTo(2*s.Every, rng), func(Outcome[R]) {})
	}, s.Every, rng)
}

// replaceNode acts as an operator who replaces a node by an empty one of the same name. The old
// node keeps running, or is down for a while, or is down until another fault restarts it.
func (c *Cluster[C, R]) replaceNode(s Swarm, rng *rand.Rand) {
	old := c.victim(rng)
	switch rng.IntN(3) {
	case 0:
		c.Crash(old)
	case 1:
		c.kill(old, upTo(4*s.Every, rng))
	}
	next := []raft.NodeID{c.Reincarnate(old)}
	c.operate(s, rng, maxAttempts, []raft.Change{
		{Kind: raft.Remove, Nodes: []raft.NodeID{old}},
		{Kind: raft.AddLearner, Nodes: next, Addresses: c.newAddresses(next)},
		{Kind: raft.Promote, Nodes: next},
	})
}

// operate requests changes one after another. It goes on even if a change keeps failing.
func (c *Cluster[C, R]) operate(s Swarm, rng *rand.Rand, attempts int, steps []raft.Change) {
	if len(steps) == 0 {
		return
	}
	c.Change(c.victim(rng), steps[0], s.Every+time.Second, func(o Outcome[R]) {
		if attempts--; o.Err == nil || attempts == 0 {
			attempts, steps = maxAttempts, steps[1:]
		}
		c.later(upTo(s.Every/4, rng), func() { c.operate(s, rng, attempts, steps) })
	})
}

// withAddresses gives half of the changes that add nodes new addresses for them.
func (c *Cluster[C, R]) withAddresses(change raft.Change) raft.Change {
	if c.addressRNG != nil && change.Kind != raft.Remove && c.addressRNG.IntN(2) == 0 {
		change.Addresses = c.newAddresses(change.Nodes)
	}
	return change
}

// newAddresses returns a random address for each node.
func (c *Cluster[C, R]) newAddresses(ids []raft.NodeID) map[raft.NodeID]string {
	addresses := map[raft.NodeID]string{}
	for _, id := range ids {
		addresses[id] = fmt.Sprintf("%s:%d", id.Name(), c.addressRNG.Uint32())
	}
	return addresses
}

// misdeliver gives a message to the other incarnations of its receiver, which must ignore it.
func (c *Cluster[C, R]) misdeliver(m raft.Message) {
	for _, id := range c.namesakes[m.To] {
		n := c.nodes[id]
		if n.node == nil || n.paused != nil {
			continue
		}
		before := n.node.Status()
		err := n.node.Step(0, m) // a node's clock never goes back, so it stays as it is
		after := n.node.Status()
		if err != nil || after.HardState != before.HardState || after.Last != before.Last {
			c.Violate("a message for another incarnation is dropped",
				"node %s handled %s: %v", id, describe(m), err)
		}
	}
}

// checkNames checks that no two members of a node's configuration have one name.
func (c *Cluster[C, R]) checkNames(m *member[C, R], v *raft.View) {
	g := &v.Configuration
	if len(c.namesakes) == 0 || g.Index == m.seen.Configuration.Index {
		return
	}
	for _, id := range g.Members() {
		if slices.ContainsFunc(c.namesakes[id], g.Member) {
			c.Violate("one member per name", "node %s has the configuration %v", m.id, g)
		}
	}
}

// checkAddresses checks a node's last committed configuration, which may come from its disk or from
// a snapshot. It must have the addresses that were committed. Only members have one, and a member
// keeps its address until a request gives it another.
func (c *Cluster[C, R]) checkAddresses(m *member[C, R], v *raft.View) {
	g := core.InForce(v.Configurations, v.Commit)
	if g.Index == m.seen.addressed || int(g.Index) > len(c.known.committed) {
		return
	}
	m.seen.addressed = g.Index
	committed, previous := c.committedAt(g.Index), c.committedAt(g.Index-1)
	if !maps.Equal(g.Addresses, committed.Addresses) {
		c.Violate("addresses are replicated", "node %s has %v at index %d, another had %v",
			m.id, g.Addresses, g.Index, committed.Addresses)
	}
	for _, id := range c.IDs {
		was, is := previous.Addresses[id], g.Addresses[id]
		isRight := is == was || c.known.requested[address{id, is}]
		if !g.Member(id) {
			isRight = is == ""
		}
		if !isRight {
			c.Violate("addresses follow the membership", "the address of %s went from %q to %q in %v",
				id, was, is, g)
		}
	}
}

// address is the address of one node.
type address struct {
	of   raft.NodeID
	text string
}

// hasAddresses reports whether a configuration has all addresses of a change.
func hasAddresses(g *raft.Configuration, change raft.Change) bool {
	for id, text := range change.Addresses {
		if g.Addresses[id] != text {
			return false
		}
	}
	return true
}
