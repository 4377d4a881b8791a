// Package raftmsg reads Raft messages as nodes in any language write them. It is the bench's only
// reader of such messages.
//
// A request is recognized by its fields, at any depth and in the usual spellings, and a reply by
// the request that it answers. The name of the type decides only if it is one of the paper's.
// Maelraft's own messages are also read inside its relay and packed wrappers. A flat record, which
// has the fields of all messages, is read only by its type: one of the paper's, one of etcd's
// library, or one that the user's Names map.
//
// Indexes are reported as the node wrote them. The tutorial's log starts with a dummy entry of
// term 0 at index 1, the paper's is empty, and some nodes count from -1.
package raftmsg

// Kind is the type of a Raft message.
type Kind int

// The kinds of messages.
const (
	RequestVote Kind = iota + 1
	VoteReply
	PreVote
	PreVoteReply
	AppendEntries
	AppendReply
	InstallSnapshot
	SnapshotReply
	// StaleTerm is Maelraft's reply to any request from an earlier term.
	StaleTerm
	// Other is a message of Maelraft that Figure 2 does not have, such as a forwarded command.
	Other
)

var kindNames = [...]string{
	"", "RequestVote", "RequestVote reply", "PreVote", "PreVote reply", "AppendEntries",
	"AppendEntries reply", "InstallSnapshot", "InstallSnapshot reply", "stale term reply", "other",
}

// String returns the paper's name for the kind.
func (k Kind) String() string { return kindNames[k] }

// IsCampaign reports whether k asks for a vote or a pre-vote.
func (k Kind) IsCampaign() bool { return k == RequestVote || k == PreVote }

// IsPreVote reports whether k is a pre-vote or its reply, whose term need not be the sender's.
func (k Kind) IsPreVote() bool { return k == PreVote || k == PreVoteReply }

// IsFromLeader reports whether k is a request that only a leader sends.
func (k Kind) IsFromLeader() bool { return k == AppendEntries || k == InstallSnapshot }

// IsFromFollower reports whether k answers a leader's request.
func (k Kind) IsFromFollower() bool { return k == AppendReply || k == SnapshotReply }

// reply returns the kind that answers a request of kind k.
func (k Kind) reply() Kind { return k + 1 }

// isRequest reports whether k is one of the paper's requests, or a pre-vote.
func (k Kind) isRequest() bool { return k < StaleTerm && k%2 == 1 }

// Number is an integer field that a message may lack. N is 0 if it does.
type Number struct {
	N     int64
	Known bool
}

// Message is a Raft message. Fields that its kind does not have are zero.
type Message struct {
	Kind Kind
	// Type is the type as the node spelled it, inside any relay. The names of nested variants
	// follow it, each after a slash.
	Type string
	// From and To are the logical ends. They differ from the envelope's on the hops of a relay.
	From, To string
	// Term is the sender's term. In a pre-vote it may be the term that an election would have.
	Term int64
	// MsgID and InReplyTo tie a reply to its request. Maelraft's messages have neither.
	MsgID, InReplyTo Number

	// LastLogIndex and LastLogTerm describe the end of a candidate's log. In InstallSnapshot they
	// are lastIncludedIndex and lastIncludedTerm.
	LastLogIndex, LastLogTerm Number

	// PrevLogIndex and PrevLogTerm belong to AppendEntries. Maelraft's reply repeats PrevLogIndex.
	// A heartbeat of a type of its own, as etcd's, has neither. Its reply has a MatchIndex of 0.
	PrevLogIndex, PrevLogTerm Number
	// Entries follow PrevLogIndex. Opaque reports that the field is present but not a list.
	Entries []Entry
	Opaque  bool
	// EntriesJSON is the list of entries as the node wrote it.
	EntriesJSON string
	// LeaderCommit is the sender's commitIndex.
	LeaderCommit Number

	// Granted is voteGranted, and Success is success. HasResult reports that the field is present.
	Granted, Success, HasResult bool
	// MatchIndex is the last index that a successful AppendReply acknowledges, if it says so.
	MatchIndex Number
	// Tacit reports a Success that rests only on the absence of a refusal: the reply has no flag for
	// yes, and no index. On etcd's library, such a reply also tells a deposed leader a later term.
	Tacit bool

	// Native reports that the message is in Maelraft's own dialect.
	Native bool
	isEtcd bool
}

// Entry is an entry of the log.
type Entry struct {
	// Index is present only if the entry itself has the field.
	Index, Term Number
	// ID is a hash of the entry's command that ignores the order and spacing of its JSON. It is 0
	// if no command was recognized.
	ID uint64
	// Command is the JSON of the command, or else of the client's request, or "".
	Command string
	// Config reports that the entry changes the cluster's membership.
	Config bool
}
