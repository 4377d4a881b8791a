package sim

import (
	"slices"
	"time"

	"maelraft/raft"
	"maelraft/raft/internal/oracle"
)

// Claims on which reads rest: read indexes and lease promises (claims.go).

// readRound identifies a ReadRequest within a term.
type readRound struct {
	link
	number uint64
}

// roundStart describes the moment at which a ReadRequest was first sent.
type roundStart struct {
	order     int        // see claims.rounds
	committed raft.Index // the last committed entry of the term that the receiver had, or zero
}

func (c *Cluster[C, R]) recordRound(m claim, request raft.ReadRequest) {
	round := readRound{link{m.From, m.To}, request.Round}
	if _, isRetry := m.ofTerm.rounds[round]; isRetry || c.nodes[m.To] == nil {
		return
	}
	c.claims.rounds++
	start := roundStart{order: c.claims.rounds}
	committed, stored := lastOf(c.known.committed, position{}), lastOnDisk(c.nodes[m.To].durable())
	if committed.term == m.Term && stored.term == m.Term {
		start.committed = min(committed.index, stored.index)
	}
	m.ofTerm.rounds[round] = start
}

// checkReadReply checks that a read index covers the sender's entries of the term that were
// committed before the request (thesis §6.4). Followers also count it as an acknowledgement.
func (c *Cluster[C, R]) checkReadReply(m claim, reply raft.ReadReply) {
	c.checkAcknowledgement(m, reply.Index)
	c.checkAnnouncedCommit(m, reply.Commit)
	start, back := m.ofTerm.rounds[readRound{link{m.To, m.From}, reply.Round}], link{m.From, m.To}
	c.claims.confirmed[back] = max(c.claims.confirmed[back], start.order)
	isPing := reply.Round < 1<<32 // it confirms no read
	if isPing && len(c.nodes[m.From].lostDisks) > 0 {
		return
	}
	if reply.Index < start.committed {
		c.refute("a read index covers what is committed", m, "it omits entry %d", start.committed)
	}
}

// withQuorumCheck wraps done with a check that a quorum has ruled out a later leader since the read
// began, by replies or by promises (thesis §6.4). The quorum must be that of a configuration that
// is committed, and had not been replaced by an applied one when the read began.
func (c *Cluster[C, R]) withQuorumCheck(id raft.NodeID, done func(Outcome[R])) func(Outcome[R]) {
	rounds, applied, began := c.claims.rounds, c.known.applied, c.member(id).clock.localTime(c.now)
	confirms := func(peer raft.NodeID) bool {
		back := link{peer, id}
		return peer == id || c.claims.confirmed[back] > rounds || c.claims.promised[back] > began
	}
	isConfirmed := func(g *raft.Configuration) bool { return oracle.IsQuorum(g, confirms) }
	return func(o Outcome[R]) {
		if o.Err == nil && !slices.ContainsFunc(c.committedSince(id, applied), isConfirmed) {
			c.Violate("a quorum confirms a read", "node %s served a read without one", id)
		}
		done(o)
	}
}

// promiseRequest identifies a leader's request for a promise within a term.
type promiseRequest struct {
	to raft.NodeID
	raft.Promise
}

// binding is a node's longest promise: it votes in no later term until a time of its own clock.
type binding struct {
	term  raft.Term
	until time.Duration
}

// checkPromise checks that a follower promises its leader just what that leader has asked for, and
// has stored its lease marker before (thesis §6.4.1).
func (c *Cluster[C, R]) checkPromise(m claim) {
	if m.Promise.For == 0 || c.nodes[m.To] == nil {
		return
	}
	leader := c.known.leaders[m.Term]
	if m.From == leader {
		request := promiseRequest{m.To, m.Promise}
		if _, isRepeated := m.ofTerm.asked[request]; !isRepeated {
			m.ofTerm.asked[request] = c.nodes[m.To].clock.localTime(c.now)
		}
		return
	}
	askedAt, isAsked := m.ofTerm.asked[promiseRequest{m.From, m.Promise}]
	if !isAsked || m.To != leader {
		c.refute("a promise was asked for", m, "it has %+v, and %q leads", m.Promise, leader)
	}
	if m.saved.LeaseFree {
		c.refute("durable before it speaks", m, "the disk has no lease marker")
	}
	if until := askedAt + m.Promise.For; until > c.claims.bound[m.From].until {
		c.claims.bound[m.From] = binding{m.Term, until}
	}
	back, least := link{m.From, m.To}, time.Duration(float64(m.Promise.For)/raft.MaxDrift)
	c.claims.promised[back] = max(c.claims.promised[back], m.Promise.SentAt+least)
}

// checkPromiseIsKept checks that a node does not vote while it is bound, even after a restart. The
// exception is a successor that the last leader has named.
func (c *Cluster[C, R]) checkPromiseIsKept(m claim, candidate raft.NodeID) {
	bound := c.claims.bound[m.From]
	left := bound.until - c.nodes[m.From].clock.localTime(c.now)
	if left > 0 && m.Term > bound.term && !c.claims.of(m.Term - 1).successors[candidate] {
		c.refute("a promise is kept", m, "the node is bound for %v more", left)
	}
}

// checkLease checks that a lease ends before the promises of a quorum do, and before TimeoutNow.
func (c *Cluster[C, R]) checkLease(v *raft.View) {
	const rule = "a lease rests on promises"
	if v.LeasedUntil <= 0 {
		return
	}
	isBound := func(id raft.NodeID) bool {
		return id == v.ID || c.claims.promised[link{id, v.ID}] >= v.LeasedUntil
	}
	if v.Role != raft.Leader || !oracle.IsQuorum(&v.Configuration, isBound) {
		c.Violate(rule, "no quorum is bound to %s until %v", v.ID, v.LeasedUntil)
	}
	if len(c.claims.of(v.Term).successors) > 0 {
		c.Violate(rule, "node %s keeps its lease after TimeoutNow", v.ID)
	}
}
