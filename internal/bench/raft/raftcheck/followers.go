package raftcheck

import (
	"math"
	"slices"

	"maelraft/internal/bench/raft/raftmsg"
)

// hold records that n's log has an entry. The claims in n.holds all describe one log.
func (n *node) hold(h claim) {
	if h.term > 0 && (len(n.holds) == 0 || n.holds[len(n.holds)-1].index < h.index) {
		n.holds, n.heldUpTo = append(n.holds, h), max(n.heldUpTo, h.index)
	}
}

// dropUnstored withdraws the claims that need not outlast a restart of n. Only the entries that it
// has acknowledged, or has counted toward a majority, must have reached its disk.
func (c *checker) dropUnstored(n *node) {
	_, hasCounted := n.lastHeld(func(h claim) bool {
		return n.counted.by != nil && c.tree.has(h.position, n.counted.position)
	})
	n.holds = slices.DeleteFunc(n.holds, func(h claim) bool { return !h.by.Success })
	if hasCounted {
		n.hold(n.counted)
	}
}

// lastHeld returns the highest entry in n's log whose claim meets a condition.
func (n *node) lastHeld(meets func(claim) bool) (claim, bool) {
	for _, h := range slices.Backward(n.holds) {
		if meets(h) {
			return h, true
		}
	}
	return claim{}, false
}

// heldBeforeTerm returns the highest entry that n certainly had when it entered a term.
func (n *node) heldBeforeTerm(term int64) (claim, bool) {
	return n.lastHeld(func(h claim) bool { return h.inTerm < term })
}

// offer records the delivery of an AppendEntries. From now on, n may have its entries, and may have
// deleted any entry that the sender lacks.
func (c *checker) offer(n *node, m *message) {
	n.leaderTerm, n.knownUpTo = max(n.leaderTerm, m.Term), max(n.knownUpTo, m.LeaderCommit.N)
	n.see(m)
	n.heardLeaderAt = c.now
	r := c.reigns[nodeTerm{m.From, m.Term}]
	if r == nil {
		return
	}
	c.dropConflicts(n, r)
	c.countDelivery(r, m)
}

// dropConflicts withdraws the claims that n has entries which a leader may have replaced.
func (c *checker) dropConflicts(n *node, r *reign) {
	for len(n.holds) > 0 {
		last := n.holds[len(n.holds)-1]
		if last.inTerm > r.term || c.tree.has(r.tip, last.position) {
			break
		}
		n.holds = n.holds[:len(n.holds)-1]
		n.replacedAt = c.now
	}
}

// see records the entries of a leader's request that n sends or receives. Sending counts, because a
// leader may create entries in one term and reveal them only in a later one.
func (n *node) see(m *message) {
	for i := range m.Entries {
		n.seen[m.entry(i)] = true
	}
	switch {
	case m.LastLogIndex.Known:
		n.seenUpTo = max(n.seenUpTo, m.LastLogIndex.N)
	case m.Kind == raftmsg.InstallSnapshot, len(m.Entries) > 0 && !m.hasPrev():
		n.seenUpTo = math.MaxInt64 // the indexes are unknown
	}
}

// mayHave reports whether n's log can have an entry.
func (c *checker) mayHave(n *node, p position) bool {
	isInitial := p.term <= 0 || p.index <= c.initial
	return isInitial || n.seen[p] || p.index <= n.seenUpTo || c.hidesSnapshots
}

// answeredAppend checks a follower's reply to an AppendEntries.
func (c *checker) answeredAppend(n *node, m *message) {
	request := m.asked()
	switch {
	case m.Success && request != nil && request.hasPrev():
		c.accepted(n, request, m)
	case m.Success || !m.HasResult || n.mayBePast(m):
	case request != nil && request.hasPrev() && request.Term == m.Term:
		c.rejected(n, request.prev(), m)
	case m.Native && c.reigns[nodeTerm{m.To, m.Term}] != nil:
		if term, ok := c.tree.termAt(c.reigns[nodeTerm{m.To, m.Term}].tip, m.PrevLogIndex.N); ok {
			c.rejected(n, position{m.PrevLogIndex.N, term}, m)
		}
	}
}

func (c *checker) accepted(n *node, request, reply *message) {
	if !c.mayHave(n, request.prev()) {
		c.violated(logMatching, UnknownEntryAccepted, n.name, []*message{reply, request},
			"%s accepted AppendEntries with prevLogIndex %d and prevLogTerm %d, but it has "+
				"never had that entry.",
			n.name, request.prev().index, request.prev().term)
	} else if n.leaderTerm == request.Term && reply.Term == request.Term && !c.hidesSnapshots {
		n.hold(claim{c.acknowledged(request, reply), request.Term, reply})
	}
	if request.LeaderCommit.N > request.end().index {
		n.aheadOfLog = append(n.aheadOfLog, reply)
	}
	c.noteEntry(n, request.prev())
	n.grewAt = c.now
	n.lastShort = nil
	if len(n.holds) > 0 && request.end().index < n.holds[len(n.holds)-1].index {
		n.lastShort = reply
	}
}

// acknowledged returns the last entry that a successful reply confirms. A follower may accept a
// request without taking all of its entries, if matchIndex says so.
func (c *checker) acknowledged(request, reply *message) position {
	end := request.end()
	if !reply.MatchIndex.Known || reply.MatchIndex.N >= end.index {
		return end
	}
	term, _ := c.tree.termAt(end, reply.MatchIndex.N) // hold ignores an unknown term
	return position{reply.MatchIndex.N, term}
}

// shortened returns the request that may have made n lose an entry, or nil.
func (n *node) shortened(held claim) *message {
	if n.lastShort == nil || n.lastShort.sentAt < held.by.sentAt {
		return nil
	}
	return n.lastShort.asked()
}

// rejected checks a reply which says that n lacks prev.
func (c *checker) rejected(n *node, prev position, reply *message) {
	held, ok := n.lastHeld(func(h claim) bool {
		if h.inTerm != reply.Term {
			return h.inTerm < reply.Term
		}
		return h.by.sentAt < reply.since
	})
	if !ok || prev.term <= 0 || !c.tree.has(held.position, prev) {
		return
	}
	if n.mayHaveCompacted(prev.index) {
		return
	}
	loss := n.snapshotLoss(held, prev.index)
	how := loss.or(n.howRejected(held, prev.index, reply.Term))
	isExplained := n.restartedSince(held.by) || n.shortened(held) != nil || loss.snapshot != nil
	c.violatedUnless(doubtRefusal.when(!isExplained), acknowledgedEntriesStay, how, n.name,
		[]*message{reply, reply.asked(), held.by, held.by.asked(), n.shortened(held), loss.snapshot},
		"%s had its log up to %v, but later rejected AppendEntries with prevLogIndex %d and "+
			"prevLogTerm %d, as if that entry was gone. No leader had sent it a conflicting "+
			"entry.%s",
		n.name, held.position, prev.index, prev.term, n.describeLoss(held)+loss.text)
	n.holds = nil
}
