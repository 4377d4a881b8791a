package sim

import (
	"errors"

	"maelraft/raft"
	"maelraft/raft/core"
)

// This file checks what a node does: its transitions within a term, and the requests that it
// serves. invariants.go checks its state, and claims.go its messages.

// oneRolePerTerm checks role changes within a term (§5.2). A node becomes a candidate only in a new
// term, becomes leader only as a candidate, and never leads the same term twice.
func (c *Cluster[C, R]) oneRolePerTerm(m *member[C, R], v *raft.View) {
	old := &m.seen
	if !old.observed || old.Term != v.Term || old.Role == v.Role {
		return
	}
	if old.Role == raft.Leader {
		m.seen.deposed = v.Term
	}
	allowed := false
	switch v.Role {
	case raft.Follower:
		allowed = true
	case raft.Leader:
		allowed = old.Role == raft.Candidate && old.deposed != v.Term
	}
	if !allowed {
		c.Violate("roles within a term", "node %s went from %s to %s in term %d", m.id, old.Role, v.Role, v.Term)
	}
}

// leaderAppendOnly checks that a leader never removes or overwrites entries (Figure 3). By log
// matching, it is enough to check its previous last entry.
func (c *Cluster[C, R]) leaderAppendOnly(m *member[C, R], v *raft.View) {
	old := &m.seen
	if old.Role != raft.Leader || v.Role != raft.Leader || old.Term != v.Term {
		return
	}
	last := logEnd(&old.View)
	if e, ok := entryAt(v.Log, last.index); last.index > v.Base && (!ok || e.Term != last.term) {
		c.Violate("leader append-only", "node %s lost its entry %d", m.id, last.index)
	}
}

// commitsOwnTerm checks that a node commits by counting only an entry of its own term (Figure 8). A
// leader has no other way to commit, and neither has a follower that is the first to do so.
func (c *Cluster[C, R]) commitsOwnTerm(m *member[C, R], v *raft.View) {
	old := &m.seen
	hasLed := old.Role == raft.Leader && old.Term == v.Term
	commitsAsLeader := hasLed && v.Commit > old.Commit
	commitsFirst := int(v.Commit) > len(c.known.committed)
	hasCounted := commitsAsLeader || commitsFirst
	// The node may have entered a later term since it committed the entry.
	if e, ok := entryAt(v.Log, v.Commit); ok && hasCounted && e.Term < old.Term {
		c.Violate("only the current term commits by counting",
			"node %s of term %d committed entry %d of term %d", m.id, v.Term, e.Index, e.Term)
	}
}

// withRefusalCheck wraps done with a check that a member which leads, or follows a live leader,
// does not take itself for a non-member. The check applies if the request ends at once.
func (c *Cluster[C, R]) withRefusalCheck(m *member[C, R], done func(R, error)) func(R, error) {
	before, began := m.node.Status(), c.now
	mustServe := func(s raft.Status) bool {
		isSame := s.Term == before.Term && s.Configuration.Index == before.Configuration.Index
		return isSame && s.HasLeader && serves(&s.Configuration, m.id)
	}
	return func(result R, err error) {
		isRefused := errors.Is(err, raft.ErrNotServing) && c.now == began
		if isRefused && mustServe(before) && mustServe(m.node.Status()) {
			c.Violate("a member with a leader serves", "node %s, a %s, has refused a request",
				m.id, before.Role)
		}
		done(result, err)
	}
}

// readerHasState checks that no read is served after the restore of a witness's snapshot. That has
// no state, so the index on which readFreshness relies would mean nothing.
func (c *Cluster[C, R]) readerHasState(id raft.NodeID, o Outcome[R]) {
	if o.Err != nil {
		return
	}
	m := c.nodes[id]
	executed := m.replica.Executed()
	g := core.InForce(m.node.View().Configurations, executed)
	if g.Index <= executed && g.Witness(id) {
		c.Violate("a witness serves no read", "node %s served one at index %d", id, executed)
	}
}

// readFreshness checks that a read is served from a state that includes every entry that any node
// had applied when the read started. This is stricter than linearizability, but holds for this
// implementation: the leader of an applied entry's term knew or had appended that entry, and every
// later leader commits an entry before it serves reads.
func (c *Cluster[C, R]) readFreshness(id raft.NodeID, least raft.Index, o Outcome[R]) {
	if r := c.nodes[id].replica; o.Err == nil && r != nil && r.Executed() < least {
		c.Violate("read freshness", "node %s served a read at index %d, but entry %d had been applied before the read", id, r.Executed(), least)
	}
}

// exclusiveLease checks that no node leads a later term while a leader's lease is valid by its own
// clock. This rules out stale lease reads, whether or not a client reads at that moment.
func (c *Cluster[C, R]) exclusiveLease(m *member[C, R], v *raft.View) {
	if v.Role != raft.Leader {
		return
	}
	for _, id := range c.IDs {
		o := c.nodes[id]
		if o == m || o.node == nil || !o.seen.observed || o.seen.Role != raft.Leader || o.node.Status().Failed {
			continue
		}
		old, newer, now := o, v, o.clock.localTime(c.now)
		leased := o.seen.LeasedUntil
		if o.seen.Term > v.Term {
			old, newer, now, leased = m, &o.seen.View, m.clock.localTime(c.now), v.LeasedUntil
		}
		if now < leased {
			c.Violate("a lease excludes other leaders", "node %s has a lease for %v more, and another leads term %d", old.id, leased-now, newer.Term)
		}
	}
}
