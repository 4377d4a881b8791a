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
	*base
	pacing   *pacing
	transfer *transfer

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

// reset starts over in a new role. The node's own promises stay: they bind it in every term.
func (l *lease) reset() {
	l.given = Promise{}
	l.until = map[NodeID]time.Duration{}
}

// takeLeaseFree returns Update.LeaseFree for the next batch. The mark is set in the batch that
// sends the first promise, so it is durable before that promise leaves. It is cleared when all
// promises have expired, unless the node is configured for leases and so expects to promise again.
func (l *lease) takeLeaseFree() *bool {
	if l.marked && !l.settings.Leases && !l.binds(l.Now) {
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
func (l *lease) promise(to NodeID) Promise {
	if l.Leading() != nil && l.settings.Leases {
		return Promise{SentAt: l.Now, For: l.promiseDuration()}
	}
	if l.follows(to) {
		return l.given
	}
	return Promise{}
}

// promiseDuration returns how long a promise the leader asks for. The next replies should arrive
// before the lease ends. A promise of up to an election timeout delays no election, so it is free.
func (l *lease) promiseDuration() time.Duration {
	untilRenewal := time.Duration(float64(l.pacing.replyTimeout()+l.Heartbeat) * MaxDrift)
	return min(max(l.ElectionTimeout, untilRenewal), maxPromise)
}

// handlePromise handles the Promise of an incoming message.
func (l *lease) handlePromise(m *Message) {
	if m.Promise.For == 0 || m.Term != l.Term {
		return
	}
	if l.Leading() != nil {
		l.extend(m.From, m.Promise)
	} else if l.follows(m.From) && l.pacing.supportsLeader() {
		l.makePromise(m.Promise)
	}
}

// extend records a follower's promise, shortened by as much as its clock may be faster.
func (l *lease) extend(from NodeID, p Promise) {
	until := p.SentAt + time.Duration(float64(p.For)/MaxDrift)
	l.until[from] = max(l.until[from], until)
}

// makePromise binds the follower as its leader asks, whatever its own Settings.Leases says.
func (l *lease) makePromise(p Promise) {
	p.For = min(p.For, maxPromise) // a longer promise would not survive a restart
	l.boundUntil = max(l.boundUntil, l.Now+p.For)
	l.ElectionAt = max(l.ElectionAt, l.boundUntil) // it may not vote for itself either
	l.given = p
	l.marked = true
}

// isHeld reports whether the node knows, without a round trip, that it is the only leader.
func (l *lease) isHeld() bool {
	if l.Leading() == nil || !l.settings.Leases {
		return false
	}
	if l.transfer.inProgress() {
		return false // nodes vote for the target in spite of their promises
	}
	return l.Now < l.leasedUntil()
}

// leasedUntil returns how long a majority is bound, if the node leads. The leader itself need not
// be: it cannot vote for another node without stepping down.
func (l *lease) leasedUntil() time.Duration {
	return core.Reached(l.Config, func(id NodeID) time.Duration {
		if id == l.ID {
			return math.MaxInt64
		}
		return l.until[id]
	})
}
