package sim

import (
	"slices"

	"maelraft/raft"
)

// The conditions for a change of the voters (claims.go).

// checkChanges checks each configuration that a leader has appended since its last check.
func (c *Cluster[C, R]) checkChanges(v *raft.View) {
	if v.Role != raft.Leader {
		return
	}
	ofTerm := c.claims.of(v.Term)
	for i, next := range v.Configurations[1:] {
		if next.Index > ofTerm.configured && c.termAt(v, next.Index) == v.Term {
			ofTerm.configured = next.Index
			c.checkChange(v, v.Configurations[i], next)
		}
	}
}

// checkChange checks that the voters change only through a joint configuration, one committed step
// at a time (§6). The leader must have committed an entry of its own term, or a step of an earlier
// leader could still win. A new voter must have been a learner that replies (thesis §4.2.1).
func (c *Cluster[C, R]) checkChange(v *raft.View, old, next *raft.Configuration) {
	if sameNodes(old.Voters, next.Voters) && sameNodes(old.Outgoing, next.Outgoing) {
		return
	}
	enters := len(old.Outgoing) == 0 && sameNodes(next.Outgoing, old.Voters)
	leaves := len(next.Outgoing) == 0 && sameNodes(next.Voters, old.Voters)
	isReady := func(id raft.NodeID) bool {
		if old.Votes(id) {
			return true
		}
		return old.Member(id) && c.claims.of(v.Term).acknowledged[id] > 0
	}
	var rule string
	switch {
	case !enters && !leaves:
		rule = "voters change by joint consensus"
	case v.Commit < old.Index || c.termAt(v, v.Commit) != v.Term:
		rule = "a change follows a commit"
	case !all(next.Voters, isReady):
		rule = "a new voter has replied"
	default:
		return
	}
	c.Violate(rule, "leader %s of term %d, with commit index %d, goes from %v at %d to %v",
		v.ID, v.Term, v.Commit, old, old.Index, next)
}

func sameNodes(a, b []raft.NodeID) bool {
	return len(a) == len(b) && all(a, func(id raft.NodeID) bool { return slices.Contains(b, id) })
}
