package virtual

import (
	"slices"

	"maelraft/internal/bench/raft/raftmsg"
)

// view is what the messages of a cluster show of its terms, leaders and logs. Where they are
// ambiguous, it assumes that a follower has more of the log, so that it accuses no correct node.
type view struct {
	cluster *Cluster
	terms   map[string]int64 // the highest that each node has shown
	reigns  map[int64]*reign // by term
	byID    map[call]*Message
	// refused has the last RequestVote that each node has refused in the request's own term.
	refused map[string]*Message
	// withResult has the types of replies that have been seen with a flag for success.
	withResult map[string]bool
	// changesMembers reports that an entry has changed the members.
	changesMembers bool
}

// call identifies a request that has a msg_id.
type call struct {
	from, to string
	msgID    int64
}

// reign is what the messages show of the leader of one term.
type reign struct {
	term         int64
	leader       string
	last, commit int64           // the highest indexes that it has sent
	termOf       map[int64]int64 // of the entries that it has sent, by index
	links        map[string]*link
	lastSentAt   int // the position of its latest request
}

// link is what the messages show of a leader and one follower.
type link struct {
	request *Message // the latest
	reply   *Message // the latest that says something about the log
	// lowest is the lowest index after which the leader has tried to append, in the calm phase.
	lowest raftmsg.Number
	// acknowledged is the highest index up to which the follower has confirmed the leader's log.
	acknowledged raftmsg.Number
	snapshot     *Message // whose reply is the only sign of acknowledged, or nil
	gotEntries   bool     // some request had entries or a snapshot
}

// newView returns the view of a cluster's messages so far.
func newView(c *Cluster) *view {
	v := &view{
		cluster: c, terms: map[string]int64{}, reigns: map[int64]*reign{},
		byID: map[call]*Message{}, refused: map[string]*Message{}, withResult: map[string]bool{},
	}
	for _, m := range c.messages {
		v.read(m, false)
	}
	return v
}

// read records the next message. It reports whether that brings a follower closer to its leader:
// by a higher acknowledgement, or in the calm phase by an attempt at a lower index.
func (v *view) read(m *Message, isCalm bool) (advances bool) {
	r := &m.Raft
	if r.Kind == 0 || r.Kind.IsPreVote() || r.From != m.Src { // or the second hop of a relay
		return false
	}
	v.terms[r.From] = max(v.terms[r.From], r.Term)
	if r.MsgID.Known {
		v.byID[call{r.From, r.To, r.MsgID.N}] = m
	}
	switch r.Kind {
	case raftmsg.AppendEntries, raftmsg.InstallSnapshot:
		return v.readRequest(m, isCalm)
	case raftmsg.AppendReply, raftmsg.SnapshotReply:
		return v.readReply(m)
	case raftmsg.VoteReply:
		asked := v.requestOf(m)
		if r.Granted {
			delete(v.refused, r.From)
		} else if asked != nil && asked.Raft.Kind == raftmsg.RequestVote &&
			asked.Raft.Term == r.Term {
			v.refused[r.From] = asked
		}
	}
	return false
}

func (v *view) readRequest(m *Message, isCalm bool) (isLower bool) {
	request := &m.Raft
	r := v.reigns[request.Term]
	if r == nil {
		r = &reign{
			term: request.Term, leader: request.From, last: endOf(request), // a log may end at -1
			termOf: map[int64]int64{}, links: map[string]*link{},
		}
		v.reigns[request.Term] = r
	}
	r.last, r.commit = max(r.last, endOf(request)), max(r.commit, request.LeaderCommit.N)
	r.lastSentAt = m.SentAt
	for i, e := range request.Entries {
		v.changesMembers = v.changesMembers || e.Config
		if e.Term.Known {
			r.termOf[request.PrevLogIndex.N+1+int64(i)] = e.Term.N
		}
	}
	l := r.link(request.To)
	l.request, l.gotEntries = m, l.gotEntries || !isHeartbeat(request)
	prev := request.PrevLogIndex
	if isLower = isCalm && prev.Known && (!l.lowest.Known || prev.N < l.lowest.N); isLower {
		l.lowest = prev
	}
	return isLower
}

func (v *view) readReply(m *Message) (isHigher bool) {
	reply, asked := &m.Raft, v.requestOf(m)
	if reply.HasResult {
		v.withResult[reply.Type] = true
	}
	r := v.reigns[reply.Term]
	if r == nil || r.leader != reply.To {
		return false
	}
	isInTerm := asked != nil && asked.Raft.Term == reply.Term
	if v.isRejection(reply) && asked != nil && (!isInTerm || isBare(&asked.Raft)) {
		return false // it says nothing about the log
	}
	l := r.link(reply.From)
	l.reply = m
	if v.isRejection(reply) {
		return false
	}
	if !isInTerm {
		asked = nil
	}
	return l.acknowledge(reply, asked)
}

// acknowledge records a reply that is no rejection. asked is its request, or nil if that is unknown.
func (l *link) acknowledge(reply *raftmsg.Message, asked *Message) (isHigher bool) {
	index := reply.MatchIndex.N
	if asked != nil {
		index = max(index, endOf(&asked.Raft))
	} else if !reply.MatchIndex.Known && l.request != nil {
		index = endOf(&l.request.Raft)
	}
	if l.acknowledged.Known && index <= l.acknowledged.N {
		return false
	}
	l.acknowledged, l.snapshot = raftmsg.Number{N: index, Known: true}, nil
	if asked != nil && asked.Raft.Kind == raftmsg.InstallSnapshot {
		l.snapshot = asked
	}
	return true
}

// requestOf returns the message that a reply names, or else the one in whose turn it was sent.
func (v *view) requestOf(reply *Message) *Message {
	r := &reply.Raft
	if m := v.byID[call{r.To, r.From, r.InReplyTo.N}]; m != nil && r.InReplyTo.Known {
		return m
	}
	if m := v.cluster.inputOf(reply); m != nil && m.Raft.From == r.To {
		return m
	}
	return nil
}

// inputOf returns the message from a node in whose turn m was sent, or nil.
func (c *Cluster) inputOf(m *Message) *Message {
	if m.SentAt == 0 {
		return nil
	}
	return c.byName[c.actions[m.SentAt-1].Message]
}

// isRejection reports whether a follower says no. A flag that is false may be omitted, but some
// replies never have one: those to InstallSnapshot, or to a heartbeat of a type of its own.
func (v *view) isRejection(reply *raftmsg.Message) bool {
	isOmitted := reply.Kind == raftmsg.AppendReply && v.withResult[reply.Type]
	return !reply.Success && (reply.HasResult || isOmitted)
}

// isBare reports whether a request is a heartbeat that names no entry.
func isBare(m *raftmsg.Message) bool { return isHeartbeat(m) && !m.PrevLogIndex.Known }

func isHeartbeat(m *raftmsg.Message) bool {
	return m.Kind == raftmsg.AppendEntries && len(m.Entries) == 0 && !m.Opaque
}

// endOf returns the last index that a leader's request covers.
func endOf(m *raftmsg.Message) int64 {
	if m.Kind == raftmsg.InstallSnapshot {
		return m.LastLogIndex.N
	}
	return m.PrevLogIndex.N + int64(len(m.Entries))
}

func (r *reign) link(follower string) *link {
	if r.links[follower] == nil {
		r.links[follower] = &link{}
	}
	return r.links[follower]
}

// current returns the reign of the highest term of some nodes, if its leader is one of them and has
// sent a request after a position. Otherwise it returns nil.
func (v *view) current(nodes []string, after int) *reign {
	var term int64
	for _, node := range nodes {
		term = max(term, v.terms[node])
	}
	if r := v.reigns[term]; r != nil && r.lastSentAt > after && slices.Contains(nodes, r.leader) {
		return r
	}
	return nil
}

// laggard returns the first of the nodes that is not known to have the leader's log, or "".
func (r *reign) laggard(nodes []string) string {
	for _, node := range nodes {
		if node != r.leader && !r.link(node).hasLog(r.last) {
			return node
		}
	}
	return ""
}

func (l *link) hasLog(last int64) bool {
	if l.reply == nil && l.request != nil && !l.gotEntries { // it may not answer heartbeats
		return l.request.Delivered() && endOf(&l.request.Raft) >= last
	}
	return l.acknowledged.Known && l.acknowledged.N >= last
}

// outdated returns a request of a kind that a node has been sent and must refuse, or nil. A node
// may check the term of a RequestVote before it restarts its timer, so one of its own term is best.
func (v *view) outdated(node string, kind Outdated) *Message {
	wanted := raftmsg.AppendEntries
	if kind == OutdatedVotes {
		if m := v.refused[node]; m != nil && m.Raft.Term == v.terms[node] && m.Dest == node {
			return m
		}
		wanted = raftmsg.RequestVote
	}
	for _, m := range v.cluster.messages {
		if r := &m.Raft; r.Kind == wanted && m.Dest == node && r.To == node &&
			r.Term < v.terms[node] {
			return m
		}
	}
	return nil
}
