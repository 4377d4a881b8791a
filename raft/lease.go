package raft

import (
	"math"
	"time"

	"maelraft/raft/core"
)

// Leases: thesis §6.4.1. With each message the leader asks its followers not to vote for some time,
// and they promise it with each message of theirs. As long as a majority is bound by such promises,
// nobody else can be elected unless the leader hands over, and it answers reads without asking.
//
// The follower counts the time from when the question came, and the leader from when it was sent,
// which was earlier. So the lease ends before the promise does, provided that no clock is much
// faster than another. A leader whose clock stops while its machine sleeps breaks that.

const (
	// MaxDrift is how much faster one clock may run than another. Linux slews no clock by more
	// than a tenth in either direction, and 1.1 / 0.9 is less than 1.25.
	MaxDrift = 1.25
	// maxPromise is the longest promise. A restarted node may have forgotten one, and keeps it.
	maxPromise = time.Second
)

// Promise is what the leader asks for with a message, and what a follower answers.
type Promise struct {
	SentAt time.Duration // by the leader's clock
	For    time.Duration // zero if nothing is asked or promised
}

type lease struct {
	boundUntil time.Duration            // by the node's own promises
	given      Promise                  // the last one in this term
	until      map[NodeID]time.Duration // as the leader: how long the others are certainly bound

	// marked says that the node may have made a promise that outlasts a restart. It is the inverse
	// of Saved.LeaseFree; storedMark is its value in the storage, or in a batch on the way there.
	marked, storedMark bool
}

// restore binds a restarted node for as long as a promise of its last incarnation can last. The
// settings do not matter: a follower promises whenever its leader asks. A node in term 0 has never
// followed a leader.
func (l *lease) restore(saved Saved, now time.Duration) {
	l.storedMark = !saved.LeaseFree
	l.marked = l.storedMark && saved.Term > 0
	if l.marked {
		l.boundUntil = now + maxPromise
	}
}

// takeLeaseMarker returns Update.LeaseFree for the next batch. The mark is set in the batch that
// sends the first promise, so it is durable before that promise leaves. It is cleared when all
// promises have expired, unless the node is configured for leases and so expects to promise again.
func (r *replica) takeLeaseMarker() *bool {
	l := &r.lease
	if l.marked && !r.settings.Leases && !l.binds(r.Now) {
		l.marked, l.given = false, Promise{}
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

// promise returns what goes with a message. The leader asks for enough time that the next answers
// come before the last promises are over. One up to the time-out holds up no election.
func (r *replica) promise(m core.Message) Promise {
	switch f := r.Following(); {
	case r.Leading() != nil && r.settings.Leases:
		needed := float64(r.replyTimeout()+r.Heartbeat) * MaxDrift
		return Promise{r.Now, min(max(r.ElectionTimeout, time.Duration(needed)), maxPromise)}
	case f != nil && f.Leader == m.To:
		return r.lease.given
	}
	return Promise{}
}

// notePromise takes in what came with a message of the present term.
func (r *replica) notePromise(m Message) {
	l, p := &r.lease, m.Promise
	f := r.Following()
	switch {
	case p.For == 0 || m.Term != r.Term:
	case r.Leading() != nil:
		until := p.SentAt + time.Duration(float64(p.For)/MaxDrift)
		l.until[m.From] = max(l.until[m.From], until)
	case f != nil && f.Leader == m.From:
		p.For = min(p.For, maxPromise) // a longer promise would not survive a restart
		l.boundUntil = max(l.boundUntil, r.Now+p.For)
		r.ElectionAt = max(r.ElectionAt, l.boundUntil) // it may not vote for itself either
		l.given, l.marked = p, true
	}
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
