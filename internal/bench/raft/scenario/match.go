package scenario

import (
	"slices"

	"maelraft/internal/bench/cluster/network"
	"maelraft/internal/bench/raft/raftmsg"
)

// Message is a message between two nodes. If it is not one of Raft's, such as a proxied client
// request, its Kind is 0 and only From and To are set. A Message does not change once it is sent.
type Message struct {
	raftmsg.Message
	// Seq numbers the messages in the order in which they were sent.
	Seq Mark
	// Request is the request that a reply answers, or nil. If the reply does not name it, it is the
	// latest such request that the reply's sender has been given.
	Request *Message
	// Open reports, of a RequestVote or PreVote, that only the candidate's log should decide the
	// answer: the receiver had neither a vote in that term nor, for a PreVote, a leader.
	Open bool

	packet *network.Packet
	// isProbe marks a message that was never sent, and only asks a rule whether it cuts a link.
	// mayMatch is then the result of Sometimes.
	isProbe, mayMatch bool
}

// Mark is a position in the sequence of messages.
type Mark int

// End returns the last index that an AppendEntries covers, or that a successful reply to one
// acknowledges. It returns -1 for other messages.
func (m *Message) End() int64 {
	switch {
	case m.Kind == raftmsg.AppendEntries:
		return m.PrevLogIndex.N + int64(len(m.Entries))
	case m.Kind != raftmsg.AppendReply || !m.Success:
		return -1
	case m.MatchIndex.Known && m.InReplyTo.Known && m.Request != nil:
		return min(m.MatchIndex.N, m.Request.End()) // the former may be a length
	case m.MatchIndex.Known:
		return m.MatchIndex.N
	case m.Request != nil:
		return m.Request.End()
	}
	return -1
}

// Match selects messages. Where a function takes several, a message must satisfy all of them. A
// Match may call Script.Leader, Term and End, but nothing that waits or changes the network.
type Match func(*Message) bool

// Matches for the kinds of messages.
var (
	RequestVote   = Kind(raftmsg.RequestVote)
	VoteReply     = Kind(raftmsg.VoteReply)
	PreVote       = Kind(raftmsg.PreVote)
	AppendEntries = Kind(raftmsg.AppendEntries)
	AppendReply   = Kind(raftmsg.AppendReply)
	// InstallSnapshot matches a snapshot, or a chunk of one.
	InstallSnapshot = Kind(raftmsg.InstallSnapshot)
	// Campaign matches what a node sends when its election timer expires.
	Campaign = Kind(raftmsg.RequestVote, raftmsg.PreVote)
	// Leading matches what only a leader sends.
	Leading = Kind(raftmsg.AppendEntries, raftmsg.InstallSnapshot)
	// Voting matches all that an election needs.
	Voting = Kind(raftmsg.RequestVote, raftmsg.VoteReply, raftmsg.PreVote, raftmsg.PreVoteReply,
		raftmsg.StaleTerm)
)

// Kind matches messages of any of the kinds.
func Kind(kinds ...raftmsg.Kind) Match {
	return func(m *Message) bool { return slices.Contains(kinds, m.Kind) }
}

// From matches messages from any of the nodes.
func From(nodes ...string) Match {
	return func(m *Message) bool { return slices.Contains(nodes, m.From) }
}

// To matches messages to any of the nodes.
func To(nodes ...string) Match {
	return func(m *Message) bool { return slices.Contains(nodes, m.To) }
}

// Between matches messages in both directions between a node and any of the others.
func Between(node string, others ...string) Match {
	return Any(All(From(node), To(others...)), All(From(others...), To(node)))
}

// InTerm matches messages of a term.
func InTerm(term int64) Match { return func(m *Message) bool { return m.Term == term } }

// AfterTerm matches messages of later terms.
func AfterTerm(term int64) Match { return func(m *Message) bool { return m.Term > term } }

// After matches the messages that were sent after a mark, or after the message with that Seq.
func After(mark Mark) Match { return func(m *Message) bool { return m.Seq > mark } }

// Covers matches an AppendEntries that extends at least to an index, and a reply that acknowledges
// as much.
func Covers(index int64) Match { return func(m *Message) bool { return m.End() >= index } }

// Commits matches a leader's request whose commit index is at least an index.
func Commits(index int64) Match {
	return func(m *Message) bool { return m.LeaderCommit.N >= index }
}

// Granted matches a reply that grants a vote or a pre-vote.
func Granted(m *Message) bool { return m.Granted }

// Rejection matches a failed AppendEntries reply, and Maelraft's reply to a message of an old term.
func Rejection(m *Message) bool {
	isFailedAppend := m.Kind == raftmsg.AppendReply && !m.Success
	return isFailedAppend || m.Kind == raftmsg.StaleTerm
}

// HasEntries matches an AppendEntries that is more than a heartbeat.
func HasEntries(m *Message) bool { return len(m.Entries) > 0 }

// Sometimes marks a match of a rule that has state, or depends on that of the nodes. The match sees
// only real messages, and its rule never counts as cutting a link.
func Sometimes(match Match) Match {
	return func(m *Message) bool {
		if m.isProbe {
			return m.mayMatch
		}
		return match(m)
	}
}

// Not matches the messages that match does not.
func Not(match Match) Match { return func(m *Message) bool { return !match(m) } }

// All matches the messages that satisfy every match.
func All(matches ...Match) Match {
	return func(m *Message) bool {
		return !slices.ContainsFunc(matches, func(match Match) bool { return !match(m) })
	}
}

// Any matches the messages that satisfy at least one match.
func Any(matches ...Match) Match {
	return func(m *Message) bool {
		return slices.ContainsFunc(matches, func(match Match) bool { return match(m) })
	}
}
