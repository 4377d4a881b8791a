package raft

import (
	"time"

	"maelraft/raft/core"
)

// A state machine may run beside the node: the caller queues the entries and reads of each batch,
// and takes the next batch at once. Applied then means "handed over". That is enough for every rule
// of Raft, including those for reads, as long as the queue keeps its order. Two things need the
// node's help:
//
//   - The queue must be bounded. While it is full, the node lets its log grow no further.
//   - A snapshot from the leader must not replace the log before the state machine has accepted it.
//     Until then the node keeps its log as it is, and knows that it lacks committed entries. So it
//     does not campaign (abstains), its requests wait (advanceRequests), and it votes only for a
//     candidate that has the snapshot's entries (committed.go).
//
// In both cases the node keeps sending and answering heartbeats, so no election results. Only a
// leader whose state machine hangs gives up its leadership, because it would hold up all writes.

// hungAfter is how long a throttled leader waits for any progress of its state machine.
const hungAfter = 10 * time.Second

type backlog struct {
	throttled bool      // the caller's queue is full
	offers    bool      // the caller has asked for Batch.Offer
	offer     *Snapshot // for the next batch
	restoring *Snapshot // offered, and not yet accepted

	waitsSince time.Duration // the last call of Throttle, or attempt to replace a hung leader
}

// Throttle tells the node whether the state machine is too far behind. A throttled node refuses
// requests with ErrOverloaded, and appends no commands, either as the leader or as a follower.
// Entries that are already in its log are still committed and handed over.
//
// The caller repeats Throttle(true) whenever the state machine has made progress. After ten seconds
// without that, a throttled leader transfers its leadership.
func (n *Node) Throttle(on bool) {
	n.mu.Lock()
	defer n.unlock()
	n.r.backlog.throttled = on
	n.idle = false
	n.r.backlog.waitsSince = n.r.Now
}

// replaceHungLeader starts a transfer if the state machine hangs. If no node can take over, the
// leader stays and tries again later.
func (r *replica) replaceHungLeader() {
	if r.backlog.isThrottled() && r.Now-r.backlog.waitsSince >= hungAfter &&
		r.transfer.mayAppend() {
		r.backlog.waitsSince = r.Now
		_ = r.transfer.start("")
	}
}

// OfferSnapshots makes the node hand out each snapshot from the leader in Batch.Offer, and wait for
// Restored before it installs the snapshot.
func (n *Node) OfferSnapshots() {
	n.mu.Lock()
	defer n.unlock()
	n.r.backlog.offers = true
}

// Restored tells the node that the state machine has the state of Batch.Offer. The next batch
// stores the snapshot, and repeats it in Restore.
func (n *Node) Restored(now time.Duration) {
	n.lockAt(now)
	defer n.unlock()
	r := n.r
	s := r.backlog.restoring
	if s == nil {
		return
	}
	r.backlog.restoring = nil
	r.installSnapshot(s)
	if leader := r.LeaderID(); leader != "" {
		r.Send(leader, core.AppendReply{Success: true, Match: s.Index})
	}
}

// acceptSnapshot installs a complete snapshot from the leader, or offers it to the caller first. It
// reports whether the snapshot is installed.
func (r *replica) acceptSnapshot(s *Snapshot) bool {
	if !r.backlog.offers {
		r.installSnapshot(s)
		return true
	}
	r.backlog.offer = s
	r.backlog.restoring = s
	r.endProposals(ErrUnavailable, r.mayBeInLog) // see takeOffer
	return false
}

// takeOffer adds a new offer to a batch. The entries of that batch are still handed over, before
// the restore. Later batches withhold committed entries until the offer is accepted, because the
// snapshot covers them: the log lacks the snapshot's last entry, so it cannot be committed beyond
// that. The state machine may never get their effects, because a witness's snapshot has no state.
func (b *backlog) takeOffer(batch *Batch) {
	batch.Offer, b.offer = b.offer, nil
	if b.isRestoring() && batch.Offer == nil {
		batch.Committed = nil
	}
}

// withoutData returns a plain heartbeat in place of the leader's entries or chunks while the node
// cannot take them. To the leader that looks like a lost message, which it sends again.
func (b *backlog) withoutData(body any) any {
	if !b.isThrottled() && !b.isRestoring() {
		return body
	}
	switch body.(type) {
	case core.AppendRequest, InstallSnapshot:
		return core.AppendRequest{} // all logs match at index 0
	}
	return body
}

// offeredSnapshot returns the snapshot that the state machine is restoring, or nil.
func (b *backlog) offeredSnapshot() *Snapshot { return b.restoring }

func (b *backlog) isThrottled() bool { return b.throttled }
func (b *backlog) isRestoring() bool { return b.restoring != nil }
