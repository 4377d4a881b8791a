package pace

import (
	"cmp"
	"time"
)

// The timeouts follow the round trips to all peers but the slow ones, so the fastest majority sets
// them. Followers adopt the leader's estimate. Otherwise a follower could time out before the
// leader's next heartbeat is due.
//
// A wait keeps the length that it had when it began. If it were compared with the current timeout,
// a slow peer's round trips could prolong it, or revive it after it has ended. So a wait stores its
// deadline, or the timeout at its start. These are the exceptions:
//
//   - A shorter timeout shortens the pause before a heartbeat or a retry, so that a node soon
//     profits from a network that has recovered.
//   - The first measured round trip corrects the wait after a vote, which rested on a guess.
//   - A leader judges a single follower by the current timeout, because it asks that follower at
//     the current heartbeat interval. A follower that has once been too late stays silent.

// Timeouts are the times that a node waits.
type Timeouts struct {
	Election  time.Duration // the lower end of the randomized timeout
	Heartbeat time.Duration
	Reply     time.Duration // after this time, a missing reply is probably lost
}

// unmeasured is the assumed round trip until one has been measured.
const unmeasured = 10 * time.Millisecond

func (p *pacer) Timeouts() Timeouts {
	return Timeouts{p.electionTimeout(), p.heartbeat(), p.replyTimeout()}
}

func (p *pacer) electionTimeout() time.Duration {
	least, most := p.settings.MinElectionTimeout, p.settings.MaxElectionTimeout
	return min(max(p.estimate.upperBound(), least), most)
}

func (p *pacer) heartbeat() time.Duration {
	return cmp.Or(p.settings.Heartbeat, p.electionTimeout()/3) // two heartbeats may be lost
}

// replyTime returns an estimated upper bound for nearly all round trips.
func (p *pacer) replyTime() time.Duration {
	return min(p.electionTimeout(), p.estimate.upperBound())
}

func (p *pacer) replyTimeout() time.Duration { return p.replyTime()*5/4 + time.Millisecond }

// resendAfter returns the retransmission timeout for large commands and snapshot chunks.
func (p *pacer) resendAfter() time.Duration { return max(3*p.replyTime(), p.electionTimeout()) }

// RoundTrip is an estimate of the round-trip time, computed as RFC 6298 does for TCP.
type RoundTrip struct {
	Mean      time.Duration
	Deviation time.Duration // the mean deviation from Mean
}

// upperBound returns a time that nearly all round trips stay below.
func (t RoundTrip) upperBound() time.Duration { return t.Mean + 4*t.Deviation }

// estimate is a RoundTrip that is being measured.
type estimate struct {
	RoundTrip
	outlierAt time.Duration // when a sample was last capped
}

// add samples a round trip, but counts it as no longer than most.
func (t *estimate) add(began, ended, most time.Duration) {
	switch {
	case ended-began <= most:
		t.sample(ended - began)
	case began >= t.outlierAt: // one sample per pause: skip trips that overlap the last one
		t.outlierAt = ended
		t.sample(most)
	}
}

// sample adds a round trip to the estimate. The deviation falls more slowly than it rises, because
// a timeout that is too short causes an election.
func (t *estimate) sample(trip time.Duration) {
	if d := (trip - t.Mean).Abs() - t.Deviation; d > 0 {
		t.Deviation += d / 4
	} else {
		t.Deviation += d / 16
	}
	t.Mean += (trip - t.Mean) / 8
}
