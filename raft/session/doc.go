// Package session makes a replicated state machine execute each client request at most once, and
// give every retry the same result (Raft thesis §6.3: linearizable semantics).
//
// Start with session.go: Command and Result are the input and output of a machine with sessions,
// and Machine.Apply implements the rule below. snapshot.go has the snapshot format, and stream.go
// passes it through piece by piece. results.go and altered.go deal with results that JSON cannot
// carry. floors.go serves commands without Seen, and history.go a server that sets Seen for its
// clients. format2.go is needed only for the data of release 1.
//
// # The rule
//
// A request is identified by its client's name and an ID that the client uses once. The replicated
// state holds the results ("answers") of the most recent commands, the last answer of each client,
// and the highest log index whose answer has been evicted.
//
// A command whose answer is stored is not executed again; it gets that answer, or Forgotten if a
// snapshot has lost its result (see New). A command that was first seen before the eviction index
// may be one whose answer was evicted, so it gets the status Forgotten. Any other command is
// executed. A command that is not executed changes no state, so every replica evicts the same
// answers at the same log index.
//
// # What is guaranteed, and why
//
// Command.Seen is the log index that a node had applied when the request first arrived there. The
// command entered the log later, so it can only be executed at an index e > Seen. A node that
// retransmits a command, after a leader change or a lost message, must keep its Seen.
//
// Such a retransmission is never executed twice. Either its answer is still stored, or it has been
// evicted: then Seen < e, and e is at most the eviction index.
//
// A program may leave Seen zero, if each client's IDs increase. The driver then has Machine.Prepare
// set it, unless an answer with that ID or a higher one has been evicted for that client. So a
// retry gets its answer or Forgotten, however late it comes. That costs one name and ID for each
// client that the machine has ever had.
//
// This paragraph concerns only a state that release 3 has written, which lacks those IDs. For the
// answers that release 3 has evicted, the guarantee holds only if their IDs are below those that
// the state still has. If it may have evicted all answers of a client, the program must set Seen.
//
// A program that sets Seen has a bounded state, and may use IDs in any order. But if a client's
// retry gets a new Seen, only the stored answer protects it: it is not executed twice as long as
// that answer is stored. As in the thesis, each client's last answer is kept, unless the number of
// clients exceeds the limits. Its older answers are kept while they are among the most recent of
// all clients. A server can refuse a later retry before the log; see Machine.TrackClients.
//
// A command never gets the answer of a different command, provided that a digest distinguishes two
// commands with the same ID. A client that restarts with its old name and reuses IDs breaks this: a
// command equal to the old one with its ID is treated as a retry.
//
// Forgotten means that the command was not executed now, and may or may not have been executed
// before: the outcome is unknown to the client. For a new request it is rare, because more commands
// than the limits allow must be executed while it is on its way into the log.
//
// # What differs from the thesis
//
// In §6.3 clients register, and a client whose session has expired gets an error. Maelstrom's
// clients do not register, and number their requests as they like. Here Seen replaces registration:
// it distinguishes new requests from evicted ones. The thesis discards an answer when the client
// acknowledges it. Our clients acknowledge nothing, so Limits bounds the stored answers instead.
package session
