package raftcheck

import (
	"fmt"
	"slices"
)

// A snapshot stands for the entries that it covers, so the rules about entries apply to it too. The
// reply to InstallSnapshot proves nothing: it may answer one chunk, and Figure 13 gives it no
// result. A follower shows that it has installed a snapshot by accepting the next AppendEntries.

// delivery is a message that reached a node at a moment.
type delivery struct {
	*message
	at int
}

// offerSnapshot records the delivery of an InstallSnapshot. Like an AppendEntries, it may make n
// delete only entries that the sender lacks: n must keep those that follow the snapshot (Figure 13,
// step 6), and a snapshot that is older than n's state must change nothing.
func (c *checker) offerSnapshot(n *node, m *message) {
	n.see(m)
	n.leaderTerm, n.knownUpTo = max(n.leaderTerm, m.Term), max(n.knownUpTo, n.seenUpTo)
	n.snapshots = append(n.snapshots, delivery{m, c.now})
	if r := c.reigns[nodeTerm{m.From, m.Term}]; r != nil {
		c.dropConflicts(n, r)
	}
}

// checkLabel checks that a snapshot names the term that its last entry has in the leader's log. Its
// index may be a length, so the term of the entry before it passes too.
func (c *checker) checkLabel(r *reign, m *message) {
	last := m.last()
	term, ok := c.tree.termAt(r.tip, last.index)
	before, _ := c.tree.termAt(r.tip, last.index-1)
	e := c.tree.entries[position{last.index, term}]
	if m.hasLast() && ok && e.by != nil && last.term != term && last.term != before {
		c.violated(logMatching, SnapshotMislabeled, m.From, []*message{m, e.by},
			"%s sent a snapshot that ends with %v, but in its log that entry has term %d.",
			m.From, last, term)
	}
}

// mayHaveCompacted reports whether a snapshot of n, its own or a leader's, may end after an index.
// n then no longer knows the term of that entry, and may reject a request that names it.
func (n *node) mayHaveCompacted(index int64) bool {
	if index < min(n.knownUpTo, n.heldUpTo) {
		return true
	}
	return slices.ContainsFunc(n.snapshots, func(d delivery) bool {
		return !d.LastLogIndex.Known || index < d.LastLogIndex.N
	})
}

// snapshotLoss is how a snapshot bears on entries that a node has lost. Its zero value says that
// none does.
type snapshotLoss struct {
	how      Circumstance
	snapshot *message // for the proof
	text     string   // a sentence, with a space before it
}

// snapshotLoss explains that n lacks the entries from an index on, although it held a later one.
func (n *node) snapshotLoss(held claim, from int64) snapshotLoss {
	for _, d := range slices.Backward(n.snapshots) {
		switch end := d.LastLogIndex.N; {
		case !d.LastLogIndex.Known:
		case d.at > held.by.sentAt && end < from && end < held.index:
			how := only(map[Circumstance]bool{OldSnapshotInstalled: !n.restartedSince(held.by)})
			return snapshotLoss{how, d.message, fmt.Sprintf(
				" Meanwhile it had received a snapshot that ends at index %d.", end)}
		case d.at < held.by.sentAt && end >= from && n.restartedSince(held.by):
			return snapshotLoss{SnapshotLost, d.message, fmt.Sprintf(
				" Before that, it had received a snapshot up to index %d.", end)}
		}
	}
	return snapshotLoss{}
}

// lossAsCandidate explains that n's RequestVote names a last entry that is behind one that it held.
func (n *node) lossAsCandidate(held claim, last position) snapshotLoss {
	if last.term <= 0 && last.index >= held.index {
		return snapshotLoss{how: LastTermLost, text: " Its log has not become shorter, so it " +
			"may have compacted that entry and forgotten its term."}
	}
	return n.snapshotLoss(held, last.index+1)
}

// or returns the circumstance of the loss, or the given one if no snapshot bears on it.
func (l snapshotLoss) or(other Circumstance) Circumstance {
	if l.text == "" {
		return other
	}
	return l.how
}

// minCompacted is the lowest threshold for snapshots that a finding's text allows for.
const minCompacted = 3

// describeCompaction returns a sentence if compaction may have emptied the log of a voter.
func (c *checker) describeCompaction(n *node, held claim) string {
	if held.index > n.knownUpTo || held.index-c.initial < minCompacted {
		return ""
	}
	return " That entry was committed. If the node has compacted it, the snapshot must supply " +
		"the log's last index and term."
}
