package core

// NodeID identifies a node, which the paper calls a server. A node that has lost its disk has
// forgotten its vote and the entries that it acknowledged. Without an extension (raft/recovery.go),
// it must rejoin under a new ID, which may have the same name (names.go).
type NodeID string

// Term is a period with at most one leader (§5.1). Term 0 is before the first election.
type Term uint64

// Index is a position in the log. The first entry has index 1.
type Index uint64

// Entry is a log entry. The no-op that a leader appends at the start of its term (§8) has neither
// Command nor Config.
type Entry struct {
	Index   Index
	Term    Term
	Command []byte         // for the state machine; nil in a no-op
	Config  *Configuration // set in a configuration entry (§6)
	Request RequestID      // for extensions
}

// HardState is the persistent state of Figure 2, except for the log.
type HardState struct {
	Term     Term   // currentTerm
	VotedFor NodeID // votedFor; empty if the node has not voted in this term
}

// Message is the request or the reply of an RPC. The sender does not wait for a reply, and the
// network may lose, delay, duplicate and reorder messages. From is also the paper's candidateId and
// leaderId.
type Message struct {
	From, To NodeID
	Term     Term // the sender's currentTerm
	Body     any  // one of the following types, or a type of an extension
}

// VoteRequest is the RequestVote RPC.
type VoteRequest struct {
	LastIndex Index // lastLogIndex
	LastTerm  Term  // lastLogTerm
}

// VoteReply is the result of the RequestVote RPC.
type VoteReply struct {
	Granted bool // voteGranted
}

// AppendRequest is the AppendEntries RPC. Without entries it is a heartbeat.
type AppendRequest struct {
	PrevIndex Index // prevLogIndex
	PrevTerm  Term  // prevLogTerm
	Entries   []Entry
	Commit    Index // leaderCommit
}

// AppendReply is the result of the AppendEntries RPC.
type AppendReply struct {
	Success   bool
	PrevIndex Index // copied from the request, so that the leader can detect a stale reply
	Match     Index // the logs match up to here; in a rejection, at most up to here (flow.go)
	MatchTerm Term  // in a rejection, the term of the follower's entry at Match
}

// StaleReply is the reply to any message from an earlier term: "Reply false if term < currentTerm".
// Its Message.Term brings the sender of that message up to date.
type StaleReply struct{}
