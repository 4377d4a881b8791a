package sim

import (
	"math/rand/v2"
	"slices"

	"maelraft/raft"
	"maelraft/raft/internal/oracle"
)

// This file generates membership changes and tracks configurations for the invariant checks.

// drawChange returns a random membership change, which may be invalid.
func (c *Cluster[C, R]) drawChange(rng *rand.Rand) raft.Change {
	kinds := []raft.ChangeKind{
		raft.AddLearner, raft.AddVoter, raft.AddVoter, raft.AddVoter, raft.Promote, raft.Remove, raft.Remove, raft.Replace, raft.Replace,
		raft.AddWitness,
	}
	change := raft.Change{Kind: kinds[rng.IntN(len(kinds))], Nodes: shuffled(c.IDs, rng)[:1]}
	if change.Kind == raft.Replace {
		change.Nodes = shuffled(c.IDs, rng)[:1+rng.IntN(len(c.IDs))]
	}
	return c.withAddresses(change)
}

// Serves reports whether a node is expected to serve requests: it is a member and not a witness. It
// uses the leader's configuration, or the last committed one if there is no leader.
func (c *Cluster[C, R]) Serves(id raft.NodeID) bool {
	if leader := c.Leader(); leader != "" {
		g := c.Node(leader).Status().Configuration
		return serves(&g, id)
	}
	return serves(c.lastCommitted(), id)
}

func serves(g *raft.Configuration, id raft.NodeID) bool { return g.Member(id) && !g.Witness(id) }

// lastCommitted returns the last committed configuration.
func (c *Cluster[C, R]) lastCommitted() *raft.Configuration {
	return c.committedAt(raft.Index(len(c.known.committed)))
}

// committedAt returns the configuration that is current at a committed index.
func (c *Cluster[C, R]) committedAt(i raft.Index) *raft.Configuration {
	for _, e := range slices.Backward(c.known.committed[:i]) {
		if e.Config != nil {
			return e.Config
		}
	}
	return &raft.Configuration{Voters: c.settings.Members}
}

// committedSince returns the configuration at a committed index, and the committed ones after it.
// Those of a running node count too, because it replies in the middle of a batch, possibly before
// the simulator has recorded the commit.
func (c *Cluster[C, R]) committedSince(id raft.NodeID, i raft.Index) []*raft.Configuration {
	configs := []*raft.Configuration{c.committedAt(i)}
	for _, e := range c.known.committed[i:] {
		if e.Config != nil {
			configs = append(configs, e.Config)
		}
	}
	v := c.nodes[id].node.View() // a callback may have crashed it since
	for _, g := range v.Configurations {
		if i < g.Index && g.Index <= v.Commit {
			configs = append(configs, g)
		}
	}
	return configs
}

// withChangeCheck wraps done with a check of successful membership changes: a committed
// configuration must have satisfied the change at some time since the request.
func (c *Cluster[C, R]) withChangeCheck(id raft.NodeID, change raft.Change, done func(Outcome[R])) func(Outcome[R]) {
	since := c.lastCommitted()
	satisfiedBy := func(g *raft.Configuration) bool { return satisfies(g, change) }
	return func(o Outcome[R]) {
		done(o)
		isTransfer := change.Kind == raft.Lead || change.Kind == raft.Retire
		if o.Err != nil || isTransfer || satisfies(since, change) {
			return
		}
		if !slices.ContainsFunc(c.committedSince(id, since.Index), satisfiedBy) {
			c.Violate("a change that is done", "%s %v succeeded, but no committed configuration satisfies it; the last is %v", change.Kind, change.Nodes, c.lastCommitted())
		}
	}
}

// satisfies reports whether a configuration has the membership that a change requests.
func satisfies(g *raft.Configuration, change raft.Change) bool {
	if len(g.Outgoing) > 0 || !hasAddresses(g, change) {
		return false
	}
	if change.Kind == raft.SetAddresses {
		return true
	}
	id := change.Nodes[0]
	switch {
	case change.Kind == raft.AddLearner:
		return slices.Contains(g.Learners, id)
	case change.Kind == raft.Remove:
		return !g.Member(id)
	case change.Kind == raft.Replace:
		return len(g.Voters) == len(change.Nodes) && all(change.Nodes, g.Votes)
	}
	return g.Votes(id)
}

// Configurations returns the number of configuration entries committed so far.
func (c *Cluster[C, R]) Configurations() (n int) {
	for _, e := range c.known.committed {
		if e.Config != nil {
			n++
		}
	}
	return n
}

// possibleConfigurations returns the configurations that the next leader may use: the last
// committed one, and any later one on any disk.
func (c *Cluster[C, R]) possibleConfigurations() []*raft.Configuration {
	all := []*raft.Configuration{c.lastCommitted()}
	for _, id := range c.IDs {
		for _, e := range c.nodes[id].durable().Entries {
			if e.Config != nil && e.Index > all[0].Index {
				all = append(all, e.Config)
			}
		}
	}
	return all
}

// suffices reports whether the given nodes can make progress under every possible configuration.
// With a witness and two data nodes, both data nodes are needed: entries committed while one was
// down exist only on the other. With a witness and more data nodes, one may be missing, unless the
// configuration is joint.
func (c *Cluster[C, R]) suffices(ids []raft.NodeID) bool {
	in := func(id raft.NodeID) bool { return slices.Contains(ids, id) }
	for _, g := range c.possibleConfigurations() {
		voters := slices.Concat(g.Voters, g.Outgoing)
		data := slices.DeleteFunc(slices.Clone(voters), g.Witness)
		missing := slices.DeleteFunc(slices.Clone(data), in)
		if len(data) > 2 && len(g.Outgoing) == 0 && len(missing) > 0 {
			missing = missing[1:]
		}
		lacksDataNode := len(data) < len(voters) && len(missing) > 0
		if !oracle.IsQuorum(g, in) || lacksDataNode {
			return false
		}
	}
	return true
}

func all(ids []raft.NodeID, in func(raft.NodeID) bool) bool {
	return !slices.ContainsFunc(ids, func(id raft.NodeID) bool { return !in(id) })
}

// configurationsSince returns the configurations that a node has used between two views.
func configurationsSince(old, v *raft.View) (all []*raft.Configuration) {
	for _, g := range v.Configurations {
		if len(old.Configurations) == 0 || g.Index >= old.Configuration.Index {
			all = append(all, g)
		}
	}
	return append(all, &v.Configuration)
}

// isWitness reports whether any running node, or any possible configuration, has id as a witness.
func (c *Cluster[C, R]) isWitness(id raft.NodeID) bool {
	return slices.ContainsFunc(c.IDs, func(other raft.NodeID) bool {
		n := c.Node(other)
		if n == nil {
			return false
		}
		g := n.Status().Configuration
		return g.Witness(id)
	}) || slices.ContainsFunc(c.possibleConfigurations(), func(g *raft.Configuration) bool { return g.Witness(id) })
}
