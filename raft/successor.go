package raft

import (
	"cmp"
	"slices"

	"maelraft/raft/core"
)

// A leader to which no majority replies may still be able to send, and its heartbeats then keep the
// followers from timing out. The same holds if the heartbeats are queued for paused followers. So
// when the leader steps down, it tells one follower to campaign at once.
//
// This gains one to two election timeouts in such a failover (results/node.md, "deaf leader"), and
// costs one message. If that is lost, or the successor loses, the followers time out as usual.
//
// As in a transfer, nodes vote for the successor in spite of their promises. That is safe because
// the lease ends with the step-down, before the message leaves. DIVERGENCE.md has the argument.

// nameSuccessor sends TimeoutNow for a leader that is about to step down.
func (r *replica) nameSuccessor() {
	var candidates []*core.Progress
	for _, p := range r.Peers() {
		// A follower that still replies is probably in the leader's minority. It would raise its
		// term without a pre-vote, and could not win.
		if r.IsSilent(p) && r.transfer.isEligibleTarget(p.ID) && !r.retirement.isRetiring(p.ID) {
			candidates = append(candidates, p)
		}
	}
	if len(candidates) > 0 {
		r.Send(slices.MaxFunc(candidates, compareChances).ID, TimeoutNow{LostQuorum: true})
	}
}

// compareChances orders followers by their chance to win. Their acknowledgements are lost, so the
// one that was sent the most entries should have the longest log. Among equals, the one that has
// replied last is the least likely to be down.
func compareChances(a, b *core.Progress) int {
	return cmp.Or(cmp.Compare(a.Next, b.Next), cmp.Compare(a.HeardAt, b.HeardAt))
}
