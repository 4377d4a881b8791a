package virtual

import "maelraft/internal/bench/raft/raftmsg"

// Kind is what an action does. Faults need no kinds: a dropped message is never delivered, a
// delayed one late, and a duplicated one twice.
type Kind string

// The kinds of actions.
const (
	Deliver Kind = "deliver"
	Wake    Kind = "wake" // advance the clock to the node's timer
	Restart Kind = "restart"
	Read    Kind = "read"
	Write   Kind = "write"
	CAS     Kind = "cas"
)

// Action is one step of a schedule. It gives one node an input.
type Action struct {
	// ID is positive and unique, and stays when actions are removed or moved. In a stored schedule,
	// IDs ascend.
	ID   int
	Do   Kind
	Node string
	// Message is the message to deliver. Its Dest is the action's node.
	Message Name
	// Key, From and Value belong to a client's request. A CAS changes From to Value.
	Key, From, Value int
	// At, if it is later than the cluster's clock, advances that before the action.
	At int64
}

// IsRequest reports whether the action is a client's request.
func (a Action) IsRequest() bool { return a.Do == Read || a.Do == Write || a.Do == CAS }

// Name identifies a message in a way that survives the removal of unrelated actions.
type Name struct {
	Src, Dest, Type string
	// Cause is the ID of the action during which the message was sent, or 0 for the first init.
	Cause int
	// Nth counts the earlier messages whose other fields are the same.
	Nth int
}

// Message is a message that a node or a client has sent. The caller must not modify it.
type Message struct {
	Name
	// ID is the index in Cluster.Messages, and the id in the journal.
	ID   int
	Body []byte
	// Raft is the content of a Raft message. Its Kind is 0 for any other message.
	Raft raftmsg.Message
	// SentAt and DeliveredAt are positions in Cluster.Actions, counted from 1. The first inits are
	// at 0. A message from or to a client is delivered when it is sent.
	SentAt      int
	DeliveredAt []int
	// Time is the time of sending on the cluster's clock.
	Time int64
}

// Delivered reports whether the message has been delivered at least once.
func (m *Message) Delivered() bool { return len(m.DeliveredAt) > 0 }

// IsCampaign reports whether the message asks for a vote or a pre-vote.
func (m *Message) IsCampaign() bool { return m.Raft.Kind.IsCampaign() }

// IsReply reports whether the message answers one of Raft's requests.
func (m *Message) IsReply() bool {
	kind := m.Raft.Kind
	return kind == raftmsg.VoteReply || kind == raftmsg.PreVoteReply || kind.IsFromFollower()
}

// IsChunk reports whether the message is an InstallSnapshot with only a part of its snapshot.
func (m *Message) IsChunk() bool {
	return m.Raft.Kind == raftmsg.InstallSnapshot && m.Raft.IsChunk(m.Body)
}

// MayRepeat reports whether the message may be delivered twice. Only Raft's messages may, because a
// plain Raft would execute a forwarded request twice.
func (m *Message) MayRepeat() bool { return m.Raft.Kind != 0 && m.Raft.Kind != raftmsg.Other }
