package raftcheck

import "fmt"

// position identifies an entry, and by the Log Matching Property the whole log up to it. Positions
// of term 0 or less stand for the start of the log, however a node numbers it.
type position struct{ index, term int64 }

func (p position) String() string { return fmt.Sprintf("entry %d (term %d)", p.index, p.term) }

// isBehind reports whether a log that ends with p is less up to date than one that has q (§5.4.1).
func (p position) isBehind(q position) bool {
	if q.term <= 0 {
		return false
	}
	if p.term != q.term {
		return p.term < q.term
	}
	return p.index < q.index
}

// claim is a message's statement about an entry: that its sender has it, or that it is committed.
type claim struct {
	position
	inTerm int64 // the sender's
	by     *message
}

// tree holds the entries of all logs. Each entry has one predecessor, so they form a tree.
type tree struct {
	entries map[position]entry
	// spans has, for each term, the lowest entry of that term that a leader has sent or named.
	spans map[int64]position
}

// entry is an entry that a leader has sent.
type entry struct {
	prevTerm int64
	id       uint64 // of the command; 0 if unknown
	by       *message
}

func newTree() tree { return tree{map[position]entry{}, map[int64]position{}} }

func (t tree) mention(p position) {
	if low, ok := t.spans[p.term]; !ok || p.index < low.index {
		t.spans[p.term] = p
	}
}

// termAt returns the term at an index of any log that has p, if the messages have shown it.
func (t tree) termAt(p position, index int64) (term int64, ok bool) {
	for index < p.index {
		low, ok := t.spans[p.term]
		if ok && low.index <= index {
			break
		}
		first, ok := t.entries[low]
		if !ok || first.prevTerm >= p.term || low.index > p.index {
			return 0, false
		}
		p = position{low.index - 1, first.prevTerm}
	}
	return p.term, index <= p.index
}

// has reports whether a log that has p certainly has q.
func (t tree) has(p, q position) bool {
	term, ok := t.termAt(p, q.index)
	return ok && term == q.term
}

// conflict reports whether p and q certainly cannot be in the same log.
func (t tree) conflict(p, q position) bool {
	if p.index < q.index {
		p, q = q, p
	}
	if p.term <= 0 || q.term <= 0 {
		return false
	}
	if q.term > p.term {
		return true // the terms in a log never decrease
	}
	term, ok := t.termAt(p, q.index)
	return ok && term != q.term
}

// addEntries adds the entries of an AppendEntries, and checks them against earlier copies.
func (c *checker) addEntries(m *message) {
	c.tree.mention(m.prev())
	for i, e := range m.Entries {
		p, prevTerm := m.entry(i), m.entry(i-1).term
		old, ok := c.tree.entries[p]
		switch {
		case p.term <= 0:
		case !ok:
			c.tree.entries[p] = entry{prevTerm, e.ID, m}
			c.tree.mention(p)
			c.clients.propose(p, e.Command)
		case old.id != e.ID && old.id != 0 && e.ID != 0:
			other := old.by.Entries[p.index-old.by.PrevLogIndex.N-1].Command
			isAlike := c.met&needOperations != 0 && operationOf(other) == operationOf(e.Command)
			c.violatedUnless(doubtDetails.when(isAlike),
				logMatching, Undecided, m.From, []*message{m, old.by},
				"Two different commands were sent as %v: %.120s by %s, and %.120s by %s.",
				p, other, old.by.From, e.Command, m.From)
		case old.prevTerm != prevTerm && max(old.prevTerm, prevTerm) > 0:
			c.violated(logMatching, howMisplaced(p, prevTerm), m.From, []*message{m, old.by},
				"In %s's log, %v follows an entry of term %d, but in %s's log one of term %d.",
				old.by.From, p, old.prevTerm, m.From, prevTerm)
		}
	}
}
