package sim

import (
	"time"

	"maelraft/raft"
	"maelraft/raft/core"
)

// Every message must be true when it is sent. A false one does harm only in a rare order of later
// events, but it can be seen at once. The files claims*.go state what each message claims, in the
// terms of the paper and of raft/DIVERGENCE.md, and call none of the code that they check.
//
// A batch may hold the messages of several inputs, so a node may have left a message's term by the
// time it sends it. Such a message is checked against the earlier messages, but not against the
// node's log. The checks never rely on deliveries, because a test may deliver messages by itself.

// claims records what the messages have claimed so far.
type claims struct {
	terms map[raft.Term]*termClaims
	// rounds counts the rounds of reads that have been sent to a node. confirmed has the latest one
	// that each node has confirmed to each reader.
	rounds    int
	confirmed map[link]int
	// promised has the end of each follower's promises to each leader, by the leader's clock.
	promised map[link]time.Duration
	bound    map[raft.NodeID]binding
}

// termClaims is the part of claims that belongs to one term.
type termClaims struct {
	elected      raft.View // of the leader, when it was first seen
	told         raft.Index
	configured   raft.Index // the last configuration of the leader that was checked
	acknowledged map[raft.NodeID]raft.Index
	candidates   map[raft.NodeID]position // the ends of their logs
	successors   map[raft.NodeID]bool     // the receivers of TimeoutNow
	rounds       map[readRound]roundStart
	asked        map[promiseRequest]time.Duration // when each was sent, by its receiver's clock
	chunksEnd    map[transfer]int
}

func newClaims() claims {
	return claims{
		terms:     map[raft.Term]*termClaims{},
		confirmed: map[link]int{},
		promised:  map[link]time.Duration{},
		bound:     map[raft.NodeID]binding{},
	}
}

func (c *claims) of(term raft.Term) *termClaims {
	if c.terms[term] == nil {
		c.terms[term] = &termClaims{
			acknowledged: map[raft.NodeID]raft.Index{},
			candidates:   map[raft.NodeID]position{},
			successors:   map[raft.NodeID]bool{},
			rounds:       map[readRound]roundStart{},
			asked:        map[promiseRequest]time.Duration{},
			chunksEnd:    map[transfer]int{},
		}
	}
	return c.terms[term]
}

// claim is a message, with the state and the disk of its sender.
type claim struct {
	*raft.Message
	view   *raft.View
	saved  *raft.Saved
	ofTerm *termClaims
}

// isCurrent reports whether the sender is still in the message's term.
func (m claim) isCurrent() bool { return m.Term == m.view.Term }

// refute reports a message that breaks a rule.
func (c *Cluster[C, R]) refute(rule string, m claim, format string, args ...any) {
	c.Violate(rule, "%s: "+format, append([]any{describe(*m.Message)}, args...)...)
}

// checkClaims checks the messages of a batch as they leave.
func (c *Cluster[C, R]) checkClaims(from *member[C, R], messages []raft.Message) {
	if len(messages) == 0 {
		return
	}
	now := from.node.View()
	if now.Failed {
		c.Violate("a failed node is silent", "node %s sends %d messages", from.id, len(messages))
	}
	view, saved := from.view(&now), from.durable()
	for i := range messages {
		m := claim{&messages[i], view, &saved, c.claims.of(messages[i].Term)}
		c.checkDurable(m)
		c.checkBody(m)
		c.checkTold(m)
		c.checkPromise(m)
		c.checkDebts(m)
	}
}

func (c *Cluster[C, R]) checkBody(m claim) {
	switch body := m.Body.(type) {
	case core.VoteRequest:
		c.checkVoteRequest(m, body)
	case core.VoteReply:
		if body.Granted {
			c.checkVote(m)
		}
	case raft.TimeoutNow:
		c.checkTimeoutNow(m, body)
	case core.AppendRequest:
		c.checkAppend(m, body)
	case core.AppendReply:
		if body.Success {
			c.checkAcknowledgement(m, body.Match)
		}
	case raft.ProposeRequest:
		c.checkAnnouncedCommit(m, body.Config)
	case raft.ReadRequest:
		c.recordRound(m, body)
	case raft.ReadReply:
		c.checkReadReply(m, body)
	case raft.InstallSnapshot:
		c.checkChunk(m, body)
	case raft.ChunkReply:
		c.checkChunkReply(m, body)
	}
}

// checkDurable checks that a node has synced its persistent state (Figure 2) before it sends a
// message. The exception is a leader's AppendRequest without early commit, because no receiver
// counts the leader's copy of its entries (thesis §10.2.1). It does not extend to a configuration,
// on which a follower acts at once, or to a witness, whose copy cannot replace the leader's.
func (c *Cluster[C, R]) checkDurable(m claim) {
	const rule = "durable before it speaks"
	request, isAppend := m.Body.(core.AppendRequest)
	end, synced := logEnd(m.view), lastOnDisk(*m.saved)
	switch {
	case m.saved.HardState != m.view.HardState:
		c.refute(rule, m, "the node is at %+v, its disk at %+v", m.view.HardState, m.saved.HardState)
	case m.saved.Lives > 0 && m.saved.Lives < m.view.Life:
		c.refute(rule, m, "the run %d is not stored, so its tickets could recur", m.view.Life)
	case synced != end && (!isAppend || m.EarlyCommit):
		c.refute(rule, m, "the log ends at %+v, the disk at %+v", end, synced)
	}
	for _, e := range request.Entries {
		if e.Index > synced.index && (e.Config != nil || m.view.Configuration.Witness(m.To)) {
			c.refute(rule, m, "entry %d is a configuration or for a witness", e.Index)
		}
	}
}

// lastOnDisk returns the position of the last saved entry, or of the snapshot if there is none.
func lastOnDisk(saved raft.Saved) position {
	return lastOf(saved.Entries, position{saved.Snapshot.Index, saved.Snapshot.Term})
}
