package sim

import (
	"maelraft/raft"
	"maelraft/raft/core"
)

// This file checks the rules of Figure 2 for the receiver of a message. It compares the node's
// state just before and after the message, because a batch may hold the effects of many.

// checkReceiver checks what a message has done to its receiver.
func (c *Cluster[C, R]) checkReceiver(m raft.Message, before *raft.View, after *raft.Status) {
	_, isAppend := m.Body.(core.AppendRequest)
	_, isRecoveryReply := m.Body.(raft.RecoveryReply)
	isAsking := before.Term == 0 && raft.IsRecovering(before.VotedFor)
	var rule string
	switch {
	case after.Failed || isRecoveryReply:
		return
	case isAsking && haveSameState(&before.Status, after):
		return
	case isAsking:
		rule = "a node that asks for the terms ignores other messages"
	case m.Term < before.Term && !haveSameState(&before.Status, after):
		rule = "an earlier term changes nothing"
	case isAppend && m.Term >= before.Term && (after.Term != m.Term || after.Leader != m.From):
		rule = "a node follows its term's leader"
	case isCutShort(before, after):
		rule = "only a conflict deletes entries"
	default:
		return
	}
	c.Violate(rule, "%s: the receiver was %s, and is %s",
		describe(m), describeNode(&before.Status), describeNode(after))
}

// haveSameState compares the role and the state of Figure 2.
func haveSameState(a, b *raft.Status) bool {
	haveSameLog := a.Last == b.Last && a.LastTerm == b.LastTerm && a.Commit == b.Commit
	hasRecovered := raft.IsRecovering(a.VotedFor) && b.VotedFor == ""
	haveSameVote := a.VotedFor == b.VotedFor || hasRecovered
	return haveSameLog && a.Term == b.Term && haveSameVote && a.Role == b.Role
}

// isCutShort reports whether a log has become a proper prefix of what it was. After a conflict, it
// ends with a new entry instead.
func isCutShort(before *raft.View, after *raft.Status) bool {
	e, _ := entryAt(before.Log, after.Last)
	return after.Last < before.Last && (after.Last <= before.Base || e.Term == after.LastTerm)
}
