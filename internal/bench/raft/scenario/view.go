package scenario

import (
	"slices"
	"sync"
	"time"

	"maelraft/internal/bench/raft/raftmsg"
)

const (
	// unknownTimeout stands for the election timeout until one has been observed. It is the longest
	// of Maelstrom's tutorial.
	unknownTimeout = 4 * time.Second
	// minTimeout is the least that the estimate can be.
	minTimeout = 100 * time.Millisecond
	// timeoutSamples is how many of the latest election timeouts the estimate uses.
	timeoutSamples = 16
	// maxRequests is how many requests of a link are kept to find the one that a reply answers.
	maxRequests = 256
)

// view is what the messages so far reveal about the nodes. It is safe for concurrent use.
type view struct {
	now func() time.Duration

	mu         sync.Mutex
	nodes      map[string]*nodeView
	requests   map[[2]string][]*Message // the latest that were delivered, by sender and receiver
	unanswered map[[2]string]*Message   // the last of those, until it is answered
	highest    int64                    // the highest term of any node
	leader     string                   // of the highest term that had one
	leaderTerm int64
	timeouts   []time.Duration
	// longestTerm is the longest time from a node's campaign or vote to its next campaign, before
	// the first leader.
	longestTerm time.Duration
}

// nodeView is what is known of one node.
type nodeView struct {
	term int64 // of its latest message
	// told is the highest term in which it has been asked for its vote or has heard from a leader.
	told int64
	// led reports that it has been, or has heard from, a leader since its last campaign.
	led bool
	// heardAt is when an AppendEntries last reset its election timer, or 0 if something else may
	// have done so since.
	heardAt time.Duration
	// votedAt is when it last voted: for itself, as a candidate of campaignTerm, or for another node.
	votedAt      time.Duration
	campaignTerm int64
	// end is the last index that it has sent as the leader of endTerm.
	end, endTerm int64
	// acked is the last index that it has acknowledged in ackedTerm.
	acked, ackedTerm int64
}

func newView(now func() time.Duration) *view {
	return &view{
		now: now, nodes: map[string]*nodeView{},
		requests: map[[2]string][]*Message{}, unanswered: map[[2]string]*Message{},
	}
}

// node returns the view of a node. The caller holds mu.
func (v *view) node(id string) *nodeView {
	if v.nodes[id] == nil {
		v.nodes[id] = &nodeView{}
	}
	return v.nodes[id]
}

// sent records that a message was sent, and fills in its Request and Open.
func (v *view) sent(m *Message) {
	if m.Kind == 0 {
		return
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	from, to := v.node(m.From), v.node(m.To)
	m.Request = v.requestOf(m)
	if link := [2]string{m.To, m.From}; v.unanswered[link] == m.Request {
		delete(v.unanswered, link)
	}
	if m.Native || !m.Kind.IsPreVote() {
		from.term, v.highest = m.Term, max(v.highest, m.Term) // others may name a future term
	}
	switch m.Kind {
	case raftmsg.RequestVote:
		m.Open = m.Term > to.told && (m.Native || m.Term > to.term)
		from.told = max(from.told, m.Term)
		v.campaigns(from, m.Term)
	case raftmsg.VoteReply:
		v.votes(from, m.Granted)
	case raftmsg.PreVote:
		m.Open = m.Term >= to.term && !to.led
		v.timedOut(from)
	case raftmsg.AppendEntries:
		v.leads(from, m)
	case raftmsg.AppendReply:
		if from.ackedTerm != m.Term {
			from.acked, from.ackedTerm = -1, m.Term
		}
		from.acked = max(from.acked, m.End())
	}
}

// timedOut records that a node campaigns, and measures its election timeout if possible.
func (v *view) timedOut(n *nodeView) {
	if n.heardAt > 0 {
		v.timeouts = append(v.timeouts, v.now()-n.heardAt)
		v.timeouts = v.timeouts[max(len(v.timeouts)-timeoutSamples, 0):]
	}
	n.heardAt, n.led = 0, false
}

// votes records a reply to a RequestVote. A granted vote restarts the node's timer, so the node may
// skip any number of terms before it campaigns.
func (v *view) votes(n *nodeView, granted bool) {
	if granted {
		n.votedAt = v.now()
	}
}

// campaigns records a RequestVote. Nodes that never elect a leader reveal their timeout only here.
func (v *view) campaigns(n *nodeView, term int64) {
	if term <= n.campaignTerm {
		return // a node may go on asking after it has lost, which shows no timeout
	}
	v.timedOut(n)
	if n.campaignTerm > 0 && v.leader == "" {
		v.longestTerm = max(v.longestTerm, v.now()-n.votedAt)
	}
	n.votedAt, n.campaignTerm = v.now(), term
}

// leads records that a node has sent an AppendEntries.
func (v *view) leads(n *nodeView, m *Message) {
	if m.Term > v.leaderTerm || v.leader == "" {
		v.leader, v.leaderTerm = m.From, m.Term
	}
	if n.endTerm != m.Term {
		n.end, n.endTerm = m.End(), m.Term
	}
	n.end, n.led, n.heardAt = max(n.end, m.End()), true, 0
}

// requestKinds has the kind of request that each kind of reply answers.
var requestKinds = map[raftmsg.Kind]raftmsg.Kind{
	raftmsg.VoteReply: raftmsg.RequestVote, raftmsg.PreVoteReply: raftmsg.PreVote,
	raftmsg.AppendReply: raftmsg.AppendEntries, raftmsg.SnapshotReply: raftmsg.InstallSnapshot,
}

// requestOf returns the request that a message answers, or nil.
func (v *view) requestOf(reply *Message) *Message {
	kind, isReply := requestKinds[reply.Kind]
	if !isReply {
		return nil
	}
	for _, m := range slices.Backward(v.requests[[2]string{reply.To, reply.From}]) {
		if m.Kind == kind && (!reply.InReplyTo.Known || reply.InReplyTo == m.MsgID) {
			return m
		}
	}
	return nil
}

// delivered records that a message is on its way to its receiver.
func (v *view) delivered(m *Message) {
	if !Campaign(m) && !Leading(m) {
		return
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	link := [2]string{m.From, m.To}
	requests := append(v.requests[link], m)
	v.requests[link] = requests[max(len(requests)-maxRequests, 0):]
	if !m.Native { // Maelraft's leader may tell a follower not to reply
		v.unanswered[link] = m
	}
	switch to := v.node(m.To); {
	case Leading(m) && m.Term >= to.term:
		to.heardAt, to.led, to.told = v.now(), true, max(to.told, m.Term)
	case RequestVote(m):
		to.heardAt, to.told = 0, max(to.told, m.Term)
	}
}

// allAnswered reports whether the last request that was delivered on each link has been answered.
func (v *view) allAnswered() bool {
	v.mu.Lock()
	defer v.mu.Unlock()
	return len(v.unanswered) == 0
}

// killed records that a node has lost its timers and its role.
func (v *view) killed(id string) {
	v.mu.Lock()
	defer v.mu.Unlock()
	n := v.node(id)
	n.heardAt, n.led, n.campaignTerm = 0, false, 0
}

// forgetTimes forgets all that the times of the messages so far say about election timeouts.
func (v *view) forgetTimes() {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.timeouts, v.longestTerm = nil, 0
	for _, n := range v.nodes {
		n.heardAt, n.campaignTerm = 0, 0
	}
}

// of returns a copy of what is known of a node.
func (v *view) of(id string) nodeView {
	v.mu.Lock()
	defer v.mu.Unlock()
	return *v.node(id)
}

// Leader returns the leader of the highest term that had one, and that term. It may have been
// deposed or killed since.
func (v *view) Leader() (id string, term int64) {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.leader, v.leaderTerm
}

// HighestTerm returns the highest term that any node has revealed.
func (v *view) HighestTerm() int64 {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.highest
}

// Term returns the term of a node's latest message.
func (v *view) Term(id string) int64 { return v.of(id).term }

// End returns the last index that a node has sent in its latest term as the leader.
func (v *view) End(id string) int64 { return v.of(id).end }

// Timeout estimates the nodes' longest election timeout. All time limits derive from it.
func (v *view) Timeout() time.Duration {
	v.mu.Lock()
	defer v.mu.Unlock()
	switch {
	case len(v.timeouts) > 0:
		return max(slices.Max(v.timeouts), minTimeout)
	case v.leader == "" && v.longestTerm > 0:
		return min(max(v.longestTerm, minTimeout), unknownTimeout) // the nodes may back off
	}
	return unknownTimeout
}
