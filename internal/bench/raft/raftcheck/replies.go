package raftcheck

import "maelraft/internal/bench/raft/raftmsg"

// A reply of Figure 2 says only yes or no. What it agrees to is in the request, which this file
// finds.

// request is a request that was delivered to a node.
type request struct {
	*message
	deliveredAt int  // for the first time
	againAt     int  // the first delivery since all earlier ones were answered
	open        int  // deliveries without a reply
	isAmbiguous bool // another open request has the same msg_id
}

// rpc identifies a request by its sender, its kind and a number.
type rpc struct {
	from   string
	kind   raftmsg.Kind
	number int64
}

// requests holds the requests that were delivered to a node's current process.
type requests struct {
	byID map[rpc]*request
	// byContent is for replies without in_reply_to. The number is the term of a RequestVote, or
	// the last index of an AppendEntries. Of several requests it keeps the one of the latest term,
	// and of those the one that asks least of the follower's log.
	byContent map[rpc]*request
}

func newRequests() requests { return requests{map[rpc]*request{}, map[rpc]*request{}} }

func (rs requests) add(m *message, now int) {
	if m.MsgID.Known {
		rs.addByID(m, now)
	}
	key := rpc{m.From, m.Kind, m.Term}
	if m.Kind == raftmsg.AppendEntries {
		key.number = m.end().index
	}
	switch old := rs.byContent[key]; {
	case old == nil || old.Term < m.Term:
		rs.byContent[key] = &request{message: m, deliveredAt: now, againAt: now}
	case old.Term == m.Term && m.PrevLogIndex.N < old.PrevLogIndex.N:
		rs.byContent[key] = &request{message: m, deliveredAt: old.deliveredAt, againAt: old.againAt}
	}
}

// addByID allows for senders that use a msg_id twice, as most do after a restart.
func (rs requests) addByID(m *message, now int) {
	key := rpc{m.From, m.Kind, m.MsgID.N}
	r := rs.byID[key]
	isIDReused := r != nil && r.open == 0 && r.message != m
	switch {
	case r == nil || isIDReused:
		r = &request{message: m, deliveredAt: now, againAt: now}
		rs.byID[key] = r
	case r.open == 0:
		r.againAt = now
	case r.message != m:
		r.isAmbiguous = true
	}
	r.open++
}

// findRequest sets the request and the since of a message that n sends.
func (c *checker) findRequest(n *node, m *message) {
	m.since = n.startedAt
	isVoteOrAppendReply := m.Kind == raftmsg.VoteReply || m.Kind == raftmsg.AppendReply
	if !isVoteOrAppendReply || c.met&needWholeJournal == 0 {
		return
	}
	if m.InReplyTo.Known {
		m.request = n.requests.answer(m)
	} else {
		m.request = c.requestByContent(n, m)
	}
	if m.Tacit && m.agreedTerm() < m.Term {
		m.Success = false // it only tells a deposed leader the term
	}
	switch {
	case m.Native:
		m.since = c.now
	case m.request == nil:
	case m.Term > m.request.Term: // otherwise it may be a stored copy of an earlier reply
		m.since = m.request.againAt
	default:
		m.since = m.request.deliveredAt
	}
}

func (rs requests) answer(reply *message) *request {
	kind := raftmsg.AppendEntries
	if reply.Kind == raftmsg.VoteReply {
		kind = raftmsg.RequestVote
	}
	r := rs.byID[rpc{reply.To, kind, reply.InReplyTo.N}]
	if r == nil {
		return nil
	}
	r.open = max(r.open-1, 0)
	if r.isAmbiguous {
		return nil
	}
	return r
}

func (c *checker) requestByContent(n *node, reply *message) *request {
	if reply.Granted {
		return n.requests.byContent[rpc{reply.To, raftmsg.RequestVote, reply.Term}]
	}
	r := n.requests.byContent[rpc{reply.To, raftmsg.AppendEntries, reply.MatchIndex.N}]
	if r == nil || !reply.MatchIndex.Known {
		return nil
	}
	// Maelraft also acknowledges an entry to the follower that forwarded its command, but then
	// without prevLogIndex.
	acceptsStale := reply.Native && reply.PrevLogIndex.N > 0 && r.Term < reply.Term &&
		c.reigns[nodeTerm{reply.To, reply.Term}] == nil
	if r.Term == reply.Term || acceptsStale {
		return r
	}
	return nil
}

// asked returns the request that a reply answers, or nil.
func (m *message) asked() *message {
	if m.request == nil {
		return nil
	}
	return m.request.message
}

// agreedTerm returns the term in which a reply agrees. That is the request's, if it is known: a
// thread may read the term for its reply after the node has moved on.
func (m *message) agreedTerm() int64 {
	if m.request == nil {
		return m.Term
	}
	return m.request.Term
}
