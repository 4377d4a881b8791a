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
	isRetiring bool
	// peers are the members that are retiring or have exited, according to the latest news of each.
	peers []NodeID
}

// retire handles a change of the kind Retire.
func (n *Node) retire(now, deadline time.Duration) Ticket {
	n.lockAt(now)
	r := n.r
	r.retirement.isRetiring = true
	r.announceRetirement()
	isFollower := r.Following() != nil
	id := r.ID
	n.unlock()
	if isFollower {
		return n.submit(now, 0, nil, func(t Ticket) { r.end(Outcome{Ticket: t}, 0) })
	}
	// A candidate completes its election, because its voters have given up the previous leader.
	return n.Change(now, Change{Kind: Lead, Instead: id}, deadline)
}

// announceRetirement sends the flag to the leader at once. It uses a denied pre-vote, which the
// leader otherwise ignores.
func (r *replica) announceRetirement() {
	if f := r.Following(); f != nil && f.Leader != "" {
		r.Send(f.Leader, PreVoteReply{})
	}
}

// recordRetirement records whether a member is retiring or has exited.
func (r *replica) recordRetirement(id NodeID, isRetiring bool) {
	peers := slices.DeleteFunc(r.retirement.peers, func(peer NodeID) bool { return peer == id })
	if isRetiring && r.Config.Member(id) {
		peers = append(peers, id)
	}
	r.retirement.peers = peers
}

// isRetiring reports whether a node, which may be this one, is known to be shutting down.
func (r *replica) isRetiring(id NodeID) bool {
	if id == r.ID {
		return r.retirement.isRetiring
	}
	return slices.Contains(r.retirement.peers, id)
}
