package raft

import (
	"time"

	"maelraft/raft/core"
)

// A leader whose links or disk are slow keeps its heartbeats coming, so no follower times out, but
// every request waits for it. The leader cannot tell that from a slow network. Its followers can:
// while its round trips are long, they measure those between themselves. A follower that finds a
// much faster quorum asks the leader for a transfer (transfer.go).
//
// The next leader may be as slow, because the cause is the load or all disks. So the followers wait
// longer before each further request.

const (
	// minSlowRoundTrip is the round trip below which no leader is replaced. It is raised to half of
	// Settings.MinElectionTimeout.
	minSlowRoundTrip = 200 * time.Millisecond
	// minSpeedup is how many times faster the other quorum must be.
	minSpeedup = 4
	// enoughSamples is how many round trips to a peer show that it is fast not just by chance.
	enoughSamples = 4
	// A leader must be slow for firstGrace. That time is multiplied by graceFactor, up to maxGrace,
	// for each slow leader that follows within twice maxGrace.
	firstGrace, graceFactor, maxGrace = time.Second, 4, 5 * time.Minute
)

type slowLeader struct {
	since     time.Duration // when the leader became slow; zero if it is not
	nextProbe time.Duration

	// These outlast a term.
	grace   time.Duration // how long a leader must have been slow
	askedIn Term          // the last term in which a transfer was requested, of or by this node
	askedAt time.Duration
}

// replaceSlowLeader measures the other followers while the leader is slow, and asks for the
// leadership if they are much faster.
func (r *replica) replaceSlowLeader() {
	s := &r.slowLeader
	if !r.hasSlowLeader() || !r.isEligibleTarget(r.ID) || r.isRetiring(r.ID) {
		s.since = 0
		return
	}
	if s.since == 0 {
		s.since = r.Now
	}
	if r.Now < s.nextProbe {
		return
	}
	// The probes become rare in a cluster that is slow everywhere.
	slowFor := r.Now - s.since
	s.nextProbe = r.Now + max(minSlowRoundTrip/2, slowFor/4)
	if slowFor >= s.graceAt(r.Now, r.Term) && r.Config.Quorum(r.outpacesLeader) {
		s.recordRequest(r.Now, r.Term)
		r.Send(r.LeaderID(), TimeoutNow{})
	}
	for _, id := range r.Config.Voters {
		if id != r.ID && id != r.LeaderID() {
			r.Send(id, ReadRequest{}) // a ping (retransmit.go)
		}
	}
}

// hasSlowLeader reports whether the node follows a leader that needs long to reach its own quorum.
func (r *replica) hasSlowLeader() bool {
	limit := max(minSlowRoundTrip, r.settings.MinElectionTimeout/2)
	return r.timing.Mean >= limit && r.hasOtherLeader()
}

// outpacesLeader reports whether a voter is much nearer to this node than the leader's quorum is to
// the leader.
func (r *replica) outpacesLeader(id NodeID) bool {
	if id == r.ID {
		return true
	}
	p := r.timing.of(id)
	if id == r.LeaderID() || p == nil || p.samples < enoughSamples {
		return false
	}
	isCurrent := p.sampledAt > (r.slowLeader.since+r.Now)/2
	return isCurrent && minSpeedup*p.Mean <= r.timing.Mean
}

// graceAt returns how long the leader of a term may be slow.
func (s *slowLeader) graceAt(now time.Duration, term Term) time.Duration {
	switch {
	case s.askedIn == term:
		return s.grace
	case s.askedIn == 0 || now-s.askedAt > 2*maxGrace:
		return firstGrace
	}
	return min(graceFactor*s.grace, maxGrace)
}

func (s *slowLeader) recordRequest(now time.Duration, term Term) {
	s.grace, s.askedIn, s.askedAt = s.graceAt(now, term), term, now
}

// handleSlowLeader starts the transfer that a follower asks for, by sending the leader the message
// that it wants back. Earlier releases ignore that request.
func (r *replica) handleSlowLeader(m core.Message) {
	if _, ok := m.Body.(TimeoutNow); !ok || r.Leading() == nil || r.transfer.inProgress() {
		return
	}
	if r.startTransfer(m.From) == "" {
		r.slowLeader.recordRequest(r.Now, r.Term)
		r.logSlowLeader(m.From)
	}
}
