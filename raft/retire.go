package raft

import (
	"slices"
	"time"
)

// A node that is about to shut down must not become the leader, or the cluster is without one again
// a moment later. A retiring node starts no election, not even on TimeoutNow, and sets
// Message.Retiring on all that it sends. A leader transfers its leadership to no such node, and
// changes the target of a transfer in progress. The node still votes and replicates.
//
// This gains an election timeout when a leader and a follower stop together. It is safe because no
// rule of Raft obliges a node to campaign.

type retirement struct {
	*base

	hasBegun bool // this node is retiring
	// peers are the members that are retiring or have exited, according to the latest news of each.
	peers []NodeID
}

// retire handles a change of the kind Retire.
func (n *Node) retire(now, deadline time.Duration) Ticket {
	n.lockAt(now)
	r := n.r
	r.retirement.hasBegun = true
	r.retirement.announce()
	isFollower := r.Following() != nil
	id := r.ID
	n.unlock()
	if isFollower {
		return n.submit(now, 0, nil, func(t Ticket) { r.end(Outcome{Ticket: t}, 0) })
	}
	// A candidate completes its election, because its voters have given up the previous leader.
	return n.Change(now, Change{Kind: Lead, Instead: id}, deadline)
}

// announce sends the flag to the leader at once. It uses a denied pre-vote, which the leader
// otherwise ignores.
func (r *retirement) announce() {
	if f := r.Following(); f != nil && f.Leader != "" {
		r.Send(f.Leader, PreVoteReply{})
	}
}

// record records whether a member is retiring or has exited.
func (r *retirement) record(id NodeID, isRetiring bool) {
	peers := slices.DeleteFunc(r.peers, func(peer NodeID) bool { return peer == id })
	if isRetiring && r.Config.Member(id) {
		peers = append(peers, id)
	}
	r.peers = peers
}

// isRetiring reports whether a node, which may be this one, is known to be shutting down.
func (r *retirement) isRetiring(id NodeID) bool {
	if id == r.ID {
		return r.hasBegun
	}
	return slices.Contains(r.peers, id)
}
