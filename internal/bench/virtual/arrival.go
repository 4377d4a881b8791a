package virtual

import (
	"slices"

	"maelraft/internal/bench/raft/raftmsg"
)

// arrival is the delivery of a message, at a position in the cluster's actions.
type arrival struct {
	*Message
	cluster *Cluster
	at      int
}

func (a arrival) time() int64 { return a.cluster.times[a.at-1] }

func (a arrival) isOutdated() bool { return a.Raft.Term < a.receiversTerm() }

// receiversTerm returns the highest term that the receiver has shown before the delivery.
func (a arrival) receiversTerm() (term int64) {
	for _, m := range a.cluster.messages {
		if m.SentAt < a.at && m.Raft.From == a.Dest && m.MayRepeat() && !m.Raft.Kind.IsPreVote() {
			term = max(term, m.Raft.Term)
		}
	}
	return term
}

// bindingReply returns the reply that the receiver of a request has sent in the same turn, or nil.
// A refused vote does not count, because a node may disregard a candidate (thesis §4.2.3).
func (a arrival) bindingReply() *Message {
	if !a.Raft.Kind.IsFromLeader() && a.Raft.Kind != raftmsg.RequestVote {
		return nil
	}
	m := a.next(func(m *Message) bool {
		if a.Raft.Kind == raftmsg.RequestVote {
			return m.Raft.Kind == raftmsg.VoteReply && m.Raft.Granted
		}
		return m.Raft.Kind.IsFromFollower()
	})
	if m == nil || m.SentAt != a.at || m.Dest != a.Src {
		return nil
	}
	if m.Raft.InReplyTo.Known && m.Raft.InReplyTo != a.Raft.MsgID {
		return nil // it replies to another request
	}
	return m
}

// isAwaitedFor reports whether the receiver of a reply must still be waiting for it. A correct node
// may ignore a reply that is late, repeated, or for an earlier request than its latest, and one
// that another input has made needless.
func (a arrival) isAwaitedFor(request *Message) bool {
	isNewer := func(m *Message) bool {
		return m.SentAt < a.at && m.Src == request.Src && m.Dest == request.Dest
	}
	isReceivers := func(turn Action) bool { return turn.Node == a.Dest }
	return request.Src == a.Dest && !request.IsReply() &&
		(!a.Raft.InReplyTo.Known || a.Raft.InReplyTo == request.Raft.MsgID) &&
		a.time() <= request.Time+Instant && request.DeliveredAt[0] == a.SentAt &&
		!slices.ContainsFunc(a.cluster.actions[request.SentAt:a.at-1], isReceivers) &&
		!slices.ContainsFunc(a.cluster.messages[request.ID+1:], isNewer)
}

// isRepeated reports whether the receiver has got this message before. A candidate may also ask
// for the same vote again in a new message.
func (a arrival) isRepeated() bool {
	return slices.ContainsFunc(a.cluster.messages, func(m *Message) bool {
		asksForSameVote := a.IsCampaign() && asksTheSame(m, a.Message)
		isSame := m == a.Message || asksForSameVote
		return isSame && m.Delivered() && m.DeliveredAt[0] < a.at
	})
}

// isNewRequest reports whether a message shows the role that the receiver has after the delivery.
// A layer below Raft may send an older request again until it has a reply.
func (a arrival) isNewRequest(m *Message) bool {
	isPending := func(older *Message) bool {
		return older.SentAt < a.at && asksTheSame(older, m) && !a.cluster.isAnswered(older, m.SentAt)
	}
	if m.Raft.Kind == raftmsg.RequestVote {
		return !a.continuesCampaign(m)
	}
	return (m.IsCampaign() || m.Raft.Kind.IsFromLeader()) &&
		!slices.ContainsFunc(a.cluster.messages, isPending)
}

// showsTimeout reports whether a message begins a campaign against the delivered request's term.
func (a arrival) showsTimeout(m *Message) bool {
	if !m.IsCampaign() || a.continuesCampaign(m) {
		return false
	}
	return termBefore(m) == a.Raft.Term || termBefore(m) == a.Raft.Term+1
}

// continuesCampaign reports whether a request may belong to a campaign from before the delivery. A
// node may repeat its requests (§5.1) or ask its peers in turn, even after it has lost.
func (a arrival) continuesCampaign(m *Message) bool {
	return slices.ContainsFunc(a.cluster.messages, func(older *Message) bool {
		isSame := older.Raft.Kind == m.Raft.Kind && older.Raft.Term == m.Raft.Term
		return isSame && older.Src == m.Src && older.SentAt < a.at
	})
}

// isBroadcast reports whether the sender of a message has written to all peers in the same turn.
func (c *Cluster) isBroadcast(m *Message) bool {
	receivers := map[string]bool{}
	for _, other := range c.messages {
		if other.SentAt == m.SentAt && other.MayRepeat() {
			receivers[other.Dest] = true
		}
	}
	return len(receivers) >= len(c.nodes)-1
}

func asksTheSame(a, b *Message) bool {
	return a.Src == b.Src && a.Dest == b.Dest && a.Raft.Kind == b.Raft.Kind &&
		a.Raft.Term == b.Raft.Term && endOf(&a.Raft) == endOf(&b.Raft)
}

// isAnswered reports whether the reply to a request has arrived before a position.
func (c *Cluster) isAnswered(request *Message, position int) bool {
	return slices.ContainsFunc(c.messages[request.ID:], func(m *Message) bool {
		return m.IsReply() && m.Dest == request.Src && m.Delivered() &&
			m.DeliveredAt[0] <= position && c.inputOf(m) == request
	})
}

// next returns the first such message that the receiver has sent since the delivery, or nil.
func (a arrival) next(is func(*Message) bool) *Message {
	for _, m := range a.cluster.messages[a.ID:] {
		if m.SentAt >= a.at && m.Src == a.Dest && m.Raft.From == a.Dest && is(m) {
			return m
		}
	}
	return nil
}

// turnsUntil returns the actions of the receiver after the delivery, up to a position.
func (a arrival) turnsUntil(position int) []Action {
	isOthers := func(turn Action) bool { return turn.Node != a.Dest }
	return slices.DeleteFunc(slices.Clone(a.cluster.actions[a.at:position]), isOthers)
}

func count(actions []Action, kind Kind) (n int) {
	for _, a := range actions {
		if a.Do == kind {
			n++
		}
	}
	return n
}

// mayHaveReached reports whether, before a position, a node's log may have grown to an index
// without a deposed leader's snapshot. The index may be a length, so the one before it counts too.
func (c *Cluster) mayHaveReached(node string, index int64, position int) bool {
	for _, m := range c.messages {
		r := &m.Raft
		if m.Src == node && m.SentAt <= position && r.Kind.IsFromLeader() {
			return true // a leader need not show all entries that it creates
		}
		for _, at := range m.DeliveredAt {
			switch {
			case m.Dest != node || at > position || c.clients[m.Src]:
			case !m.MayRepeat(), r.Opaque, len(r.Entries) > 0 && !r.PrevLogIndex.Known:
				return true // the bench cannot read what it brings
			case r.Kind == raftmsg.InstallSnapshot && !(arrival{m, c, at}).isOutdated():
				return true
			case len(r.Entries) > 0 && endOf(r) >= index-1:
				return true
			}
		}
	}
	return false
}
