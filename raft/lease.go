package raft

import (
	"math"
	"time"

	"maelraft/raft/core"
)

// Leases: thesis §6.4.1. With each message the leader asks its followers not to vote for some time,
// and they promise that in their replies. While a quorum is bound by such promises, no other node
// can be elected unless the leader tells it to campaign (transfer.go, successor.go). So the leader
// serves reads without a round trip.
//
// The follower counts the time from when it received the request, and the leader from when it sent
// it, which was earlier. So the lease ends before the promise does, provided that no clock is much
// faster than another. A leader whose clock stops while its machine sleeps breaks that assumption.
//
// Promises are not stored. The storage only has a marker that says whether there may be any.

const (
	// MaxDrift is how much faster one clock may run than another. Linux slews no clock by more
	// than a tenth in either direction, and 1.1 / 0.9 is less than 1.25.
	MaxDrift = 1.25
	// maxPromise is the longest promise, and so how long a restarted node withholds its vote.
	maxPromise = time.Second
)

// Promise is the leader's request not to vote for some time, or a follower's agreement to it.
type Promise struct {
	SentAt time.Duration // by the leader's clock
	For    time.Duration // zero if nothing is asked or promised
}

type lease struct {
	boundUntil time.Duration            // when the node's own promises expire
	given      Promise                  // the last one in this term
	until      map[NodeID]time.Duration // at the leader: how long each peer is certainly bound

	// marked says that the node may have made a promise that outlasts a restart. It is the inverse
	// of Saved.LeaseFree; storedMark is its value in the storage, or in a batch on the way there.
	marked, storedMark bool
}

// restore binds a restarted node for as long as a promise of its last run can last. The
// settings do not matter: a follower promises whenever its leader asks. A node in term 0 has never
// followed a leader.
func (l *lease) restore(saved Saved, now time.Duration) {
	l.storedMark = !saved.LeaseFree
	l.marked = l.storedMark && saved.Term > 0
	if l.marked {
		l.boundUntil = now + maxPromise
	}
}

// takeLeaseFree returns Update.LeaseFree for the next batch. The mark is set in the batch that
// sends the first promise, so it is durable before that promise leaves. It is cleared when all
// promises have expired, unless the node is configured for leases and so expects to promise again.
func (r *replica) takeLeaseFree() *bool {
	l := &r.lease
	if l.marked && !r.settings.Leases && !l.binds(r.Now) {
		l.marked = false
		l.given = Promise{}
	}
	if l.marked == l.storedMark {
		return nil
	}
	l.storedMark = l.marked
	free := !l.marked
	return &free
}

// binds reports whether the node must not vote.
func (l *lease) binds(now time.Duration) bool { return now < l.boundUntil }

// promise returns the Promise of an outgoing message: a leader's request, or a follower's reply.
func (r *replica) promise(to NodeID) Promise {
	if r.Leading() != nil && r.settings.Leases {
		return Promise{SentAt: r.Now, For: r.promiseDuration()}
	}
	if r.follows(to) {
		return r.lease.given
	}
	return Promise{}
}

// promiseDuration returns how long a promise the leader asks for. The next replies should arrive
// before the lease ends. A promise of up to an election timeout delays no election, so it is free.
func (r *replica) promiseDuration() time.Duration {
	untilRenewal := time.Duration(float64(r.pacing.replyTimeout()+r.Heartbeat) * MaxDrift)
	return min(max(r.ElectionTimeout, untilRenewal), maxPromise)
}

// handlePromise handles the Promise of an incoming message.
func (r *replica) handlePromise(m *Message) {
	if m.Promise.For == 0 || m.Term != r.Term {
		return
	}
	if r.Leading() != nil {
		r.extendLease(m.From, m.Promise)
	} else if r.follows(m.From) && r.pacing.supportsLeader() {
		r.makePromise(m.Promise)
	}
}

// extendLease records a follower's promise, shortened by as much as its clock may be faster.
func (r *replica) extendLease(from NodeID, p Promise) {
	until := p.SentAt + time.Duration(float64(p.For)/MaxDrift)
	r.lease.until[from] = max(r.lease.until[from], until)
}

// makePromise binds the follower as its leader asks, whatever its own Settings.Leases says.
func (r *replica) makePromise(p Promise) {
	l := &r.lease
	p.For = min(p.For, maxPromise) // a longer promise would not survive a restart
	l.boundUntil = max(l.boundUntil, r.Now+p.For)
	r.ElectionAt = max(r.ElectionAt, l.boundUntil) // it may not vote for itself either
	l.given = p
	l.marked = true
}

// leasedUntil returns how long a majority is bound, if the node leads. The leader itself need not
// be: it cannot vote for another node without stepping down.
func (r *replica) leasedUntil() time.Duration {
	return core.Reached(r.Config, func(id NodeID) time.Duration {
		if id == r.ID {
			return math.MaxInt64
		}
		return r.lease.until[id]
	})
}
