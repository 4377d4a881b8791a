// Package core is the Raft of the paper: Diego Ongaro and John Ousterhout, "In Search of an
// Understandable Consensus Algorithm (Extended Version)", https://raft.github.io/raft.pdf. It
// elects leaders, replicates the log and commits. It needs none of the extensions in package raft.
//
// The core has no clock, network or disk. maelstrom/minimal/minimal.go supplies them in one file,
// and makes a whole key-value node of it: start there to see how the core is called.
//
// Read the core with Figure 2 beside you, in this order:
//
//	types.go          terms, log entries, and the two RPCs as messages
//	core.go           "State", and "Rules for Servers: All Servers"
//	election.go       "RequestVote RPC", and the rules for followers and candidates
//	replication.go    "AppendEntries RPC", and the rules for leaders
//	flow.go           "decrement nextIndex and retry", in nextAfterRejection
//	log.go            the log
//	configuration.go  quorums
//
// You can skip the rest on a first reading: membership changes (§6, in configuration.go), the
// limits on what a leader sends (in flow.go), and the hooks for extensions (extension.go).
//
// Where each rule of Figure 2 is:
//
//	persistent state      Batch: the caller writes it to disk before it sends a message
//	RequestVote      1    Step, for all messages
//	                 2    handleVoteRequest
//	AppendEntries    1    Step
//	                 2 5  handleAppendRequest
//	                 3 4  appendMissing
//	all servers           TakeCommitted returns the entries to apply; Step adopts a later term
//	followers             Tick, handleVoteRequest, HearLeader
//	candidates            Tick, StartElection, countVote, HearLeader
//	leaders               becomeLeader, Append, replicate, handleAppendReply,
//	                      nextAfterRejection, CommitTo
//
// The tests are worth reading too: core_test.go runs three nodes in 30 lines, figure2_test.go
// checks the rules one by one, and figure3_test.go checks the safety properties under faults.
package core
