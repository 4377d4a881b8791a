package sim

import (
	"slices"

	"maelraft/raft"
	"maelraft/raft/core"
)

// This file checks what a node does: its transitions within a term, the messages that it sends and
// the reads that it serves. invariants.go checks its state.

// oneRolePerTerm checks role changes within a term (§5.2). A node becomes a candidate only in a new
// term, becomes leader only as a candidate, and never leads the same term twice.
func (c *Cluster[C, R]) oneRolePerTerm(m *member[C, R], v raft.View) {
	old := m.seen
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
func (c *Cluster[C, R]) leaderAppendOnly(m *member[C, R], v raft.View) {
	old := m.seen
	if old.Role != raft.Leader || v.Role != raft.Leader || old.Term != v.Term {
		return
	}
	last := logEnd(old.View)
	if e, ok := entryAt(v.Log, last.index); last.index > v.Base && (!ok || e.Term != last.term) {
		c.Violate("leader append-only", "node %s lost its entry %d", m.id, last.index)
	}
}

// checkPromises checks that a node has synced its persistent state (Figure 2) before it sends
// messages, and that no message claims more than is on disk. The exception is a leader's
// AppendRequest without early commit: no receiver counts the leader's copy of those entries. It
// also checks that a failed node sends nothing.
func (c *Cluster[C, R]) checkPromises(m *member[C, R], messages []raft.Message) {
	if len(messages) == 0 {
		return
	}
	v := m.view()
	saved := m.durable()
	promises := func(m raft.Message) bool { _, ok := m.Body.(core.AppendRequest); return !ok || m.EarlyCommit }
	if saved.HardState != v.HardState || lastOnDisk(saved) != logEnd(v) && slices.ContainsFunc(messages, promises) {
		c.Violate("durable before it speaks", "node %s is at %+v and %+v, its disk at %+v and %+v",
			m.id, v.HardState, logEnd(v), saved.HardState, lastOnDisk(saved))
	}
	if m.node.Status().Failed {
		c.Violate("a failed node is silent", "node %s sends %d messages", m.id, len(messages))
	}
	for _, message := range messages {
		c.checkPromise(m, saved, message)
		c.checkLeaseMarker(v, saved, message)
	}
}

// checkLeaseMarker checks that a follower has stored its lease marker before it sends a promise.
func (c *Cluster[C, R]) checkLeaseMarker(v raft.View, saved raft.Saved, message raft.Message) {
	if message.Promise.For > 0 && saved.LeaseFree && v.Role != raft.Leader {
		c.Violate("durable before it speaks", "node %s promises without a lease marker", v.ID)
	}
}

// lastOnDisk returns the position of the last saved entry, or of the snapshot if there is none.
func lastOnDisk(saved raft.Saved) position {
	return lastOf(saved.Entries, position{saved.Snapshot.Index, saved.Snapshot.Term})
}

func (c *Cluster[C, R]) checkPromise(m *member[C, R], saved raft.Saved, message raft.Message) {
	switch b := message.Body.(type) {
	case core.VoteReply:
		cast := vote{m.id, message.Term}
		if b.Granted && message.Term < saved.Term && c.known.votes[cast] == "" {
			// The node advanced to a later term in the same batch, so checkNode never saw this
			// vote.
			c.known.votes[cast] = message.To
		}
		if voted, ok := c.known.votes[cast]; b.Granted && (!ok || voted != message.To) {
			c.Violate("one vote per term", "node %s grants %s a vote in term %d, and voted for %q", m.id, message.To, message.Term, voted)
		}
	case core.AppendReply:
		// An entry acknowledged in an earlier term may have been overwritten in the same batch.
		if b.Success && message.Term == saved.Term && b.Match > lastOnDisk(saved).index {
			c.Violate("durable before it speaks", "node %s acknowledged entry %d before storing it", m.id, b.Match)
		}
	case core.AppendRequest:
		c.checkAppend(m, message.Term, b)
	}
}

func (c *Cluster[C, R]) checkAppend(m *member[C, R], term raft.Term, b core.AppendRequest) {
	if leader, known := c.known.leaders[term]; known && leader != m.id {
		c.Violate("election safety", "node %s appends in term %d, which %q leads", m.id, term, leader)
	}
	c.checkAnnouncedCommit(m, b.Commit)
}

// checkAnnouncedCommit checks that the commit index which a leader sends is really committed.
func (c *Cluster[C, R]) checkAnnouncedCommit(m *member[C, R], commit raft.Index) {
	if int(commit) > len(c.known.committed) {
		c.Violate("only what is committed is announced", "node %s sent commit index %d, but only %d entries are committed", m.id, commit, len(c.known.committed))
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
func (c *Cluster[C, R]) exclusiveLease(m *member[C, R], v raft.View) {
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
			old, newer, now, leased = m, o.seen.View, m.clock.localTime(c.now), v.LeasedUntil
		}
		if now < leased {
			c.Violate("a lease excludes other leaders", "node %s has a lease for %v more, and another leads term %d", old.id, leased-now, newer.Term)
		}
	}
}
