package raft

// CatchUp describes the nodes that lack a part of the log, for monitoring. It is apart from Status,
// which callers read for each request.
type CatchUp struct {
	// Behind has, at a leader, the members that do not respond or are not caught up. The leader
	// cannot count on them for a quorum.
	Behind []NodeID
	// Transfers are the snapshots that the node sends or receives.
	Transfers []SnapshotTransfer
}

// SnapshotTransfer is a snapshot on its way from a leader to a follower.
type SnapshotTransfer struct {
	From, To NodeID
	Index    Index // the last one that the snapshot covers
	// Received of its Size bytes have reached the follower. At the follower they are equal while
	// the state machine restores the snapshot.
	Received, Size int64
}

// CatchUp returns what the node knows about nodes that are catching up, itself included.
func (n *Node) CatchUp() (c CatchUp) {
	n.mu.Lock()
	defer n.mu.Unlock()
	r := n.r
	add := func(from, to NodeID, index Index, received, size int) {
		t := SnapshotTransfer{from, to, index, int64(received), int64(size)}
		c.Transfers = append(c.Transfers, t)
	}
	for _, p := range r.Peers() {
		if !r.lag.isCaughtUp(p.ID) {
			c.Behind = append(c.Behind, p.ID)
		}
		if o := r.snapshots.outgoing[p.ID]; o != nil && p.Match < o.Index {
			add(r.ID, p.ID, o.Index, o.received, o.size())
		}
	}
	if s := r.backlog.offeredSnapshot(); s != nil {
		_, leader := r.role()
		add(leader, r.ID, s.Index, s.size(), s.size())
	} else if in := r.snapshots.incoming; in != nil {
		add(in.from, r.ID, in.Index, in.received, in.size)
	}
	return c
}
