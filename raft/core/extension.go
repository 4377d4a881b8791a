package core

import "slices"

// This file has the hooks and helpers that only extensions need. Skip it when you read the paper.

// Extension adds behavior to a Core. It sits between the Core and the caller, so it sees every
// message, election timeout and batch, and needs only one callback. It may send messages of its
// own. It may also drop or delay messages, which is safe because the network may do the same.
type Extension interface {
	// RoleChanged is called when the node's role, term or known leader has changed. The extension
	// must discard the state that it kept for the old role. A new leader has no Peers yet.
	RoleChanged()
}

// RequestID identifies the client request that produced an entry. This package only stores it.
type RequestID struct {
	Node NodeID // the node that received the request
	Seq  uint64
}

// LeaderID returns the node's own ID if it is the leader, or the leader from which it has received
// a message within ElectionTimeout. Otherwise it returns the empty ID.
func (c *Core) LeaderID() NodeID {
	if c.Leading() != nil {
		return c.ID
	}
	if f := c.Following(); f != nil && c.Now-f.HeardAt < c.ElectionTimeout {
		return f.Leader
	}
	return ""
}

// HasLeadersLog reports whether the node is a follower whose log is known to be a prefix of the
// leader's. That holds if its last entry is from the current term, because only the leader creates
// such entries (§5.3).
func (c *Core) HasLeadersLog() bool { return c.Following() != nil && c.Log.LastTerm() == c.Term }

// StepDown makes a leader a follower in the same term.
func (c *Core) StepDown() { c.becomeFollower(c.Term, "") }

// Restore discards the log in favor of a snapshot (§7), given the snapshot's last included index,
// term and configuration.
func (c *Core) Restore(last Index, lastTerm Term, config *Configuration) {
	c.Log = newLog(last, lastTerm)
	c.Configs = []*Configuration{config}
	c.Commit = last
	c.Applied = last
	c.updateConfig(last)
}

// A log keeps up to maxUnfreed bytes of discarded entries in memory. A copy leaves room for
// maxUncopied further compactions of the same size.
const maxUnfreed, maxUncopied = 4 << 20, 3

// Compact discards the entries up to last, which must have been applied and be covered by a
// snapshot. Slices that the log has returned share its memory, so only a copy of the remaining
// entries frees the others. A copy leaves room for the entries up to the next snapshot, and for as
// many further ones as may pass without a copy.
func (l *Log) Compact(last Index) {
	if last <= l.Base {
		return
	}
	n := int(last - l.Base)
	bytes := l.Bytes(l.Base, last)
	l.BaseTerm, _ = l.Term(last)
	l.Base = last
	l.entries, l.sizes = l.entries[n:], l.sizes[n:]
	room := n + n/4
	if l.unfreed += bytes; l.unfreed > maxUnfreed || cap(l.entries)-len(l.entries) < room {
		capacity := len(l.sizes) + room + n*min(maxUncopied, maxUnfreed/bytes)
		l.entries = append(make([]Entry, 0, capacity), l.entries...)
		l.sizes = append(make([]int, 0, capacity), l.sizes...)
		l.unfreed = 0
	}
}

// Votes reports whether a node is a voter in C_new or C_old.
func (g *Configuration) Votes(id NodeID) bool {
	return slices.Contains(g.Voters, id) || slices.Contains(g.Outgoing, id)
}

// Member reports whether a node is a voter or a learner.
func (g *Configuration) Member(id NodeID) bool {
	return g.Votes(id) || slices.Contains(g.Learners, id)
}

// Witness reports whether a node stores no commands.
func (g *Configuration) Witness(id NodeID) bool { return slices.Contains(g.Witnesses, id) }

// InForce returns the configuration that is current at index i: the last one at or before i. The
// configurations must be in log order.
func InForce(configs []*Configuration, i Index) *Configuration {
	at := len(configs) - 1
	for at > 0 && configs[at].Index > i {
		at--
	}
	return configs[at]
}
