// Package session makes a replicated state machine execute each request of a client at most once,
// and answer every copy of it with the one answer (Raft thesis §6.3: linearizable semantics are
// exactly-once semantics).
//
// Read session.go: Command and Result are what a machine with sessions takes and gives,
// Machine.Apply is the rule; and snapshot.go, how it travels. format2.go is needed only for the
// data of release d6e2edc.
//
// # The rule
//
// A request is named by its client and by an id that the client gives once. The machine keeps, in
// replicated state, the answers to the commands that it has executed last, the last one of each
// client, and the log index up to which others are forgotten. A command that is named like one of
// them is not executed; it gets that answer. Any other is executed, unless it may be one whose
// answer was forgotten: that is so if it was first seen before that index. Then it is answered
// Forgotten. Commands that are not executed change nothing: this state changes exactly when the
// wrapped one does, and every replica forgets the same at the same place.
//
// # What is guaranteed, and why
//
// Seen is the log index that a node had applied when the request first arrived there. The command
// came into the log later, so it can only ever be executed at an index e > Seen. Where a node sends
// a command again, because a leader changed or a message may be lost, it must not stamp it again:
// the copies are equal, Seen included.
//
// A copy that the cluster made is never executed a second time. Its answer is remembered, or
// forgotten: then Seen < e, and e is no greater than the index up to which answers are forgotten.
//
// A request that the client itself sends again under the same id is stamped anew, perhaps at
// another node, so only the answer protects it: it is not executed a second time as long as that is
// remembered. The last answer of each client is (as in the thesis), unless very many others come;
// of older ones, those among the last of all.
//
// No command ever gets the answer to another one, provided that there is a digest to tell two
// commands under one id apart. A client that begins anew under an old name, with old ids, breaks
// that: a command that is equal to the old one under its id is taken for a copy of it.
//
// Forgotten says that the command was not executed now. It may have been executed before, or never:
// the fate is unknown to whoever asked. It is rare by construction: more commands than there is
// room for have to be executed while one is on its way into the log.
//
// # What differs from the thesis
//
// In §6.3 clients register, and one whose session has expired is told so. Maelstrom's clients do
// not register, and number their requests as they like. Here Seen takes over the part of the
// registered session: it tells what is new from what is forgotten. The thesis drops answers when
// the client says that it has them; ours say nothing, hence the limits.
package session
