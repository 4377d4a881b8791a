package sim

import (
	"bytes"

	"maelraft/raft"
	"maelraft/raft/core"
)

// Claims about logs and snapshots (claims.go).

// termAt returns the term of a node's entry, even of a compacted one, or zero if it has none.
func (c *Cluster[C, R]) termAt(v *raft.View, i raft.Index) raft.Term {
	log := v.Log
	if i <= v.Base {
		log = c.known.committed
	}
	e, _ := entryAt(log, i)
	return e.Term
}

// checkSenderLeads checks a message that only the leader of its term may send.
func (c *Cluster[C, R]) checkSenderLeads(m claim) {
	if leader, known := c.known.leaders[m.Term]; known && leader != m.From {
		c.refute("election safety", m, "%s leads that term", leader)
	}
}

// checkAppend checks that a request shows the leader's log as it is (§5.3). A witness gets no
// commands, and every other node gets all.
func (c *Cluster[C, R]) checkAppend(m claim, request core.AppendRequest) {
	const rule = "an append shows the leader's log"
	c.checkSenderLeads(m)
	c.checkAnnouncedCommit(m, request.Commit)
	if !m.isCurrent() {
		return
	}
	if term := c.termAt(m.view, request.PrevIndex); term != request.PrevTerm {
		c.refute(rule, m, "entry %d has term %d", request.PrevIndex, term)
	}
	for i, e := range request.Entries {
		own, _ := entryAt(m.view.Log, request.PrevIndex+1+raft.Index(i))
		if e.Index <= m.view.Base {
			continue // this batch has compacted it
		}
		if m.view.Configuration.Witness(m.To) {
			own.Command = nil
		}
		if e.Index != own.Index || e.Term != own.Term || !bytes.Equal(e.Command, own.Command) {
			c.refute(rule, m, "entry %d differs", e.Index)
		}
	}
}

// checkAnnouncedCommit checks an index that a message calls committed.
func (c *Cluster[C, R]) checkAnnouncedCommit(m claim, commit raft.Index) {
	if n := len(c.known.committed); int(commit) > n {
		c.refute("only what is committed is announced", m, "only %d entries are committed", n)
	}
}

// checkAcknowledgement checks that the sender's disk has the log of its term's leader up to an
// index (§5.3). By log matching, it is enough to compare the terms there.
func (c *Cluster[C, R]) checkAcknowledgement(m claim, i raft.Index) {
	m.ofTerm.acknowledged[m.From] = max(m.ofTerm.acknowledged[m.From], i)
	if !m.isCurrent() {
		return
	}
	if i > lastOnDisk(*m.saved).index {
		c.refute("durable before it speaks", m, "entry %d is not stored", i)
	}
	// A leader appends only entries of its own term after its election.
	if term := c.termAt(m.view, i); term != m.Term && term != c.termAt(&m.ofTerm.elected, i) {
		c.refute("an acknowledgement is true", m, "the leader lacks entry %d of term %d", i, term)
	}
}

// checkMatches checks that a leader's matchIndex rests on acknowledgements of its own term.
func (c *Cluster[C, R]) checkMatches(v *raft.View) {
	for _, p := range v.Peers {
		if most := c.claims.of(v.Term).acknowledged[p.ID]; p.Match > most {
			c.Violate("a match was acknowledged", "leader %s counts %d entries for %s, which has "+
				"acknowledged %d in term %d", v.ID, p.Match, p.ID, most, v.Term)
		}
	}
}

// checkTold checks that the leader of a message's term has synced its log as far as the message
// says. Another node can only repeat what that leader has reported.
func (c *Cluster[C, R]) checkTold(m claim) {
	if m.Told <= m.ofTerm.told {
		return
	}
	if c.known.leaders[m.Term] != m.From || !has(*m.saved, m.Told, m.Term) {
		c.refute("a reported sync has happened", m, "it reports entry %d", m.Told)
	}
	m.ofTerm.told = m.Told
}

// transfer identifies a snapshot on its way to a follower, within a term.
type transfer struct {
	to    raft.NodeID
	index raft.Index
}

// checkChunk checks that a chunk is a part of the state at a committed entry (Figure 13).
func (c *Cluster[C, R]) checkChunk(m claim, chunk raft.InstallSnapshot) {
	const rule = "a chunk is part of its snapshot"
	c.checkSenderLeads(m)
	of, end := transfer{m.To, chunk.Index}, chunk.Offset+len(chunk.Data)
	m.ofTerm.chunksEnd[of] = max(m.ofTerm.chunksEnd[of], end)
	last, _ := entryAt(c.known.committed, chunk.Index)
	if last.Term != chunk.Term || c.committedAt(last.Index).Index != chunk.Config.Index {
		c.refute(rule, m, "its last entry or its configuration is not the committed one")
	}
	seen := &c.nodes[m.From].seen
	if seen.snapshot != chunk.Index || seen.state == nil || chunk.Config.Witness(m.To) {
		return // checkSnapshot compares the whole state when the follower has stored it
	}
	if chunk.Size != len(seen.state) || !bytes.HasPrefix(seen.state[chunk.Offset:], chunk.Data) {
		c.refute(rule, m, "the snapshot has other bytes")
	}
}

// checkChunkReply checks that a follower counts only the chunks of one snapshot and one leader.
func (c *Cluster[C, R]) checkChunkReply(m claim, reply raft.ChunkReply) {
	if sent := m.ofTerm.chunksEnd[transfer{m.From, reply.Index}]; reply.Received > sent {
		c.refute("a received chunk was sent", m, "the leader has sent %d bytes", sent)
	}
}
