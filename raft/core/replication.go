package core

// Log replication and the commit rule: §5.3 and §5.4.2. The leader's part comes first.

// Progress is the leader's replication state for one other node.
type Progress struct {
	ID    NodeID
	Next  Index // nextIndex; advances on sending, and moves back after a rejection
	Match Index // matchIndex
	Flow        // flow control state (flow.go)
}

// Progress returns the leader's Progress for a node, or nil if it does not replicate to that node.
func (c *Core) Progress(id NodeID) *Progress {
	for _, p := range c.Peers() {
		if p.ID == id {
			return p
		}
	}
	return nil
}

// Append appends an entry to the leader's log and returns its index. It returns zero if the node is
// not the leader.
func (c *Core) Append(e Entry) Index {
	if c.Leading() == nil {
		return 0
	}
	e.Index, e.Term = c.Log.Last()+1, c.Term
	c.Log.append([]Entry{e})
	c.updateConfig(e.Index - 1) // the entry may be a configuration (§6)
	return e.Index
}

// addPeers makes a leader replicate to every member for which it has no Progress yet, after an
// election or a configuration change. As in Figure 2, nextIndex starts at the last log index + 1.
func (c *Core) addPeers() {
	l := c.Leading()
	if l == nil {
		return
	}
	for _, id := range c.Config.Members() {
		if id != c.ID && c.Progress(id) == nil {
			p := &Progress{ID: id, Next: c.Log.Last() + 1, HeardAt: c.Now}
			c.SendSoon(p) // "Upon election: send initial empty AppendEntries"; ours has the no-op
			l.Peers = append(l.Peers, p)
		}
	}
}

// replicate makes a leader send the entries that each peer lacks, and heartbeats "during idle
// periods".
func (c *Core) replicate() {
	for _, p := range c.Peers() {
		for c.requestIsDue(p) {
			c.sendEntries(p)
		}
	}
}

// requestIsDue reports whether the leader must send a request to a peer now.
func (c *Core) requestIsDue(p *Progress) bool {
	if c.Now-p.SentAt >= c.Heartbeat {
		return true // a heartbeat, with or without entries
	}
	return c.Log.Last() >= p.Next && c.canSendMore(p)
}

// sendEntries sends an AppendRequest with the entries from nextIndex on, as many as fit.
func (c *Core) sendEntries(p *Progress) {
	prev := p.Next - 1
	prevTerm, _ := c.Log.Term(prev)
	last := c.lastToSend(p)
	c.Send(p.ID, AppendRequest{
		PrevIndex: prev, PrevTerm: prevTerm, Entries: c.Log.Slice(prev, last), Commit: c.Commit,
	})
	c.recordSent(p, last)
}

// handleAppendReply updates nextIndex and matchIndex, and applies the commit rule. After a
// rejection it decrements nextIndex, possibly by many entries, so that replicate retries.
func (c *Core) handleAppendReply(from NodeID, m AppendReply) {
	p := c.Progress(from)
	if p == nil {
		return
	}
	p.HeardAt = c.Now
	if !m.Success {
		p.Next = c.nextAfterRejection(p, m)
		return
	}
	p.Match = max(p.Match, m.Match)
	p.Next = max(p.Next, p.Match+1)
	c.resume(p, m)
	c.CommitTo(Reached(c.Config, c.matchIndex))
}

// matchIndex returns matchIndex[id]. For the leader itself, that is its last index on disk.
func (c *Core) matchIndex(id NodeID) Index {
	if id == c.ID {
		return c.Log.Durable
	}
	return c.Progress(id).Match
}

// CommitTo is the last rule for leaders in Figure 2. Given the greatest index n that a majority has
// stored, it commits the log up to n if entry n is from the current term. An entry from an earlier
// term can still be overwritten, even if a majority has it (Figure 8). No smaller index needs to be
// tried, because terms never decrease along a log.
func (c *Core) CommitTo(n Index) {
	if n > c.Commit && c.Log.Has(n, c.Term) {
		c.Commit = n
	}
}

// The follower's part.

// handleAppendRequest implements rules 2 to 5 of "AppendEntries RPC": if the logs match at
// PrevIndex, it makes them match up to the last entry of the request. It can acknowledge the
// entries at once, because the caller persists them before it sends the reply (see Batch).
func (c *Core) handleAppendRequest(from NodeID, m AppendRequest) {
	c.HearLeader(from)
	if !c.Log.Has(m.PrevIndex, m.PrevTerm) {
		c.Send(from, c.rejection(m))
		return
	}
	c.appendMissing(m.Entries)
	lastNew := m.PrevIndex + Index(len(m.Entries))
	c.Commit = max(c.Commit, min(m.Commit, lastNew))
	c.Send(from, AppendReply{Success: true, PrevIndex: m.PrevIndex, Match: lastNew})
}

// appendMissing appends the entries that the log lacks. If an existing entry conflicts with a new
// one, it deletes that entry and all that follow it (rule 3). Without a conflict it deletes
// nothing, because the request may be a delayed one.
func (c *Core) appendMissing(entries []Entry) {
	for i, e := range entries {
		if !c.Log.Has(e.Index, e.Term) {
			c.Log.truncate(e.Index - 1)
			c.Log.append(entries[i:])
			c.updateConfig(e.Index - 1) // a configuration may have been added or deleted (§6)
			return
		}
	}
}

// HearLeader records a message from the leader of the current term. A candidate reverts to
// follower, a follower learns leaderId, and both reset the election timer (§5.2).
func (c *Core) HearLeader(leader NodeID) {
	if f := c.Following(); f == nil || f.Leader != leader {
		c.becomeFollower(c.Term, leader)
	}
	c.Following().HeardAt = c.Now
	c.ResetElectionTimer()
}
