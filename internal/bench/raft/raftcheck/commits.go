package raftcheck

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// acknowledgement is the most that a leader may believe a follower to have.
type acknowledgement struct {
	index int64
	by    *message
}

// replicated checks an AppendEntries that n sends.
func (c *checker) replicated(n *node, r *reign, m *message) {
	if !m.hasPrev() {
		return
	}
	c.addEntries(m)
	end := m.end()
	if end.index >= r.tip.index {
		r.tip = end
	}
	if n.leaderTerm < m.Term && !c.hidesSnapshots {
		n.hold(claim{end, m.Term, m})
	}
	if c.commit.by != nil && c.commit.inTerm <= m.Term && c.tree.conflict(end, c.commit.position) {
		c.violated(committedEntriesStay, Undecided, n.name, []*message{m, c.commit.by},
			"%s committed its log up to %v in term %d. %s, the leader of term %d, sent a log "+
				"with %v, which replaces a committed entry.",
			c.commit.by.From, c.commit.position, c.commit.inTerm, n.name, m.Term, end)
	}
	if m.LeaderCommit.N > max(r.commit.index, c.initial) && !c.repeatsLaterCommit(n, r, m) {
		c.checkCommit(n, r, m)
		c.recordCommit(r, m)
	}
}

// repeatsLaterCommit reports whether a deposed leader only sends a commit index that it has learned
// in a later term. In hashicorp/raft, a goroutine that replicates may outlast its term, and reads
// the node's current log and commit index.
func (c *checker) repeatsLaterCommit(n *node, r *reign, m *message) bool {
	if c.premise == PaperRaft {
		return false
	}
	isDeposed := max(n.leaderTerm, n.reign.term) > r.term
	return isDeposed && r.justified < m.LeaderCommit.N && m.LeaderCommit.N <= n.knownUpTo
}

// recordCommit records a leader's new commit index, and checks the later leaders against it.
func (c *checker) recordCommit(r *reign, m *message) {
	term, ok := c.tree.termAt(r.tip, m.LeaderCommit.N)
	if !ok || term <= 0 {
		return
	}
	r.commit = claim{position{m.LeaderCommit.N, term}, r.term, m}
	if c.needsOwnCopy(r) {
		c.nodes[r.node].counted = r.commit
	}
	c.addCommitter(r)
	if r.commit.index > c.commit.index {
		c.commit = r.commit
	}
	if c.inOrder[len(c.inOrder)-1] != r {
		for _, other := range c.inOrder {
			c.checkCompleteness(other, r.commit, m)
		}
	}
}

// needsOwnCopy reports whether a leader's last commit rests on a majority only with its own copy of
// the entry. Otherwise it may write to its disk while it replicates (thesis §10.2.1).
func (c *checker) needsOwnCopy(r *reign) bool {
	if r.commit.position.term != r.term {
		return false // an earlier leader may have committed it
	}
	mayChange := c.premise != PaperRaft && c.members.Sign != ""
	if mayChange || c.met&needFixedMembers == 0 {
		return false // the majority is not known
	}
	followers := 0
	for _, a := range r.match {
		if a.index >= r.commit.index {
			followers++
		}
	}
	return followers == c.majority()-1
}

// addCommitter adds a leader to committers. A new leader is thus compared with few commits, and not
// with those of all terms.
func (c *checker) addCommitter(r *reign) {
	for len(c.committers) > 0 {
		last := c.committers[len(c.committers)-1]
		if last.term > r.term || !c.tree.has(r.commit.position, last.commit.position) {
			break
		}
		c.committers = c.committers[:len(c.committers)-1]
	}
	c.committers = append(c.committers, r)
	c.commitTerm = max(c.commitTerm, r.term)
}

// countDelivery counts a delivered request as if it were acknowledged, for Maelraft only. Its
// followers count their own copy and may commit without sending any reply.
func (c *checker) countDelivery(r *reign, m *message) {
	end := m.end().index
	if !m.hasPrev() { // an encoder may have omitted zeros
		end = max(end, int64(len(m.Entries))+1)
	}
	r.sentUpTo[m.To] = max(r.sentUpTo[m.To], end)
	if m.Native {
		c.recordMatch(r, m.To, acknowledgement{end, m})
	}
}

// countAcknowledgement records a reply that was delivered to a leader.
func (c *checker) countAcknowledgement(m *message) {
	r := c.reigns[nodeTerm{m.To, m.agreedTerm()}]
	if r == nil || !m.Success {
		return
	}
	index := m.MatchIndex.N
	if request := m.asked(); request != nil && request.hasPrev() {
		index = max(index, request.end().index)
	} else if !m.MatchIndex.Known {
		index = r.sentUpTo[m.From]
	}
	c.recordMatch(r, m.From, acknowledgement{index, m})
	r.acknowledgedAt[m.From] = c.now
	if latest := c.nodes[m.To].reign; latest.term > r.term && index > latest.outdated.index {
		latest.outdated = acknowledgement{index, m}
	}
}

// recordMatch applies the commit rule of Figure 2 on the leader's behalf.
func (c *checker) recordMatch(r *reign, follower string, a acknowledgement) {
	if a.index <= r.match[follower].index {
		return
	}
	r.match[follower] = a
	index := c.onMajority(r)
	if term, ok := c.tree.termAt(r.tip, index); index > r.justified && (!ok || term == r.term) {
		r.justified = index
		c.justified = max(c.justified, index)
		c.nodes[r.node].knownUpTo = max(c.nodes[r.node].knownUpTo, index)
	}
}

// onMajority returns the highest index that a majority, with the leader, may have acknowledged.
func (c *checker) onMajority(r *reign) int64 {
	others := c.majority() - 1
	if len(r.match) < others || others == 0 {
		return 0
	}
	indexes := make([]int64, 0, len(r.match))
	for _, a := range r.match {
		indexes = append(indexes, a.index)
	}
	slices.Sort(indexes)
	return indexes[len(indexes)-others]
}

// mayKnowCommitted reports whether a leader can know that an index is committed.
func (c *checker) mayKnowCommitted(n *node, r *reign, index int64) bool {
	if index <= n.knownUpTo {
		return true
	}
	mayKnowAll := c.sharesCommits || c.hidesSnapshots
	return mayKnowAll && slices.ContainsFunc(c.inOrder, func(other *reign) bool {
		return other.term <= r.term && other.justified >= index
	})
}

// checkCommit checks that the acknowledgements justify a leader's new commit index.
func (c *checker) checkCommit(n *node, r *reign, m *message) {
	index := m.LeaderCommit.N
	if c.mayKnowCommitted(n, r, index) {
		return
	}
	proof, holders := []*message{m}, []string{n.name}
	for _, name := range slices.Sorted(maps.Keys(r.match)) {
		if a := r.match[name]; a.index >= index && len(holders) < c.majority() {
			proof, holders = append(proof, a.by, a.by.asked()), append(holders, name)
		}
	}
	if len(holders) < c.majority() {
		hint := r.describeOldMatches(index)
		if old := r.outdated; old.by != nil && old.index >= index {
			proof = append(proof, old.by)
			hint = fmt.Sprintf(
				" A reply of term %d had reached it, which must not count in term %d.",
				old.by.agreedTerm(), r.term)
		}
		isInherited := index == r.first.LeaderCommit.N
		c.violatedUnless(c.ownCommits.when(isInherited),
			commitByMajority, c.howCommitted(r, index), n.name, proof,
			"%s, the leader of term %d, sent leaderCommit %d when it knew of that entry on "+
				"only %d of %d nodes (%s). A majority is %d. No earlier leader had told it that "+
				"the entry is committed.%s",
			n.name, r.term, index, len(holders), c.voters, strings.Join(holders, ", "),
			c.majority(), hint)
		return
	}
	term, _ := c.tree.termAt(r.tip, c.onMajority(r))
	d := doubtEverywhere.when(c.isOnAllNodes(r, index))
	c.ownCommits = cmp.Or(c.ownCommits, d)
	c.violatedUnless(d, commitInCurrentTerm, OldEntryCommitted, n.name, proof,
		"%s, the leader of term %d, sent leaderCommit %d because a majority had that entry. "+
			"But the last entry on a majority was of term %d, and until one of term %d is, a "+
			"later leader can replace it.",
		n.name, r.term, index, term, r.term)
}
