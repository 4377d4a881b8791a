package raft

import "time"

// A leader whose links or disk are slow keeps its heartbeats coming, so no follower times out, but
// every request waits for it. The leader cannot tell that from a slow network. Its followers can:
// while its round trips are long, they measure those between themselves.
//
// A follower that finds a much faster quorum gives the leader up. It still replicates, but it makes
// no more promises (lease.go), grants votes, and starts pre-votes. So the leader is replaced if a
// majority agrees, and nothing waits for the slow node, as a transfer would.
//
// The next leader may be as slow, because the cause is the load or all disks. So each further one
// gets more time.

const (
	// minSlowRoundTrip is the round trip below which no leader is replaced. It is raised to half of
	// Settings.MinElectionTimeout.
	minSlowRoundTrip = 200 * time.Millisecond
	// minSpeedup is how many times faster the other quorum must be.
	minSpeedup = 4
	// enoughSamples is how many round trips to a peer show that it is fast not just by chance.
	enoughSamples = 4
	// A leader may be slow for firstGrace. That time is multiplied by graceFactor, up to maxGrace,
	// for each slow leader that follows within twice maxGrace.
	firstGrace, graceFactor, maxGrace = time.Second, 4, 5 * time.Minute
)

type slowLeader struct {
	since     time.Duration // when the leader became slow; zero if it is not
	nextProbe time.Duration
	isGivenUp bool

	grace      time.Duration // for a leader that becomes slow soon after replacedAt
	replacedAt time.Duration // when the node last lost a leader that it had given up
}

// watchLeader measures the other followers while the leader is slow, and campaigns if they are much
// faster.
func (r *replica) watchLeader() {
	s := &r.slowLeader
	if !r.hasSlowLeader() {
		s.since, s.isGivenUp = 0, false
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
	wasGivenUp := s.isGivenUp
	s.isGivenUp = slowFor >= s.graceAt(r.Now) && r.Config.Quorum(r.outpacesLeader)
	if s.isGivenUp {
		if !wasGivenUp {
			r.logSlowLeader()
		}
		r.startPreVote() // whose replies are measured too
		return
	}
	for _, id := range r.Config.Voters {
		if id != r.ID && id != r.LeaderID() {
			r.Send(id, ReadRequest{}) // a ping (retransmit.go)
		}
	}
}

// hasSlowLeader reports whether the node is a voter whose leader needs long to reach its quorum.
func (r *replica) hasSlowLeader() bool {
	limit := max(minSlowRoundTrip, r.settings.MinElectionTimeout/2)
	return r.timing.Mean >= limit && r.hasOtherLeader() && r.Config.Votes(r.ID)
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

// graceAt returns how long a leader may be slow.
func (s *slowLeader) graceAt(now time.Duration) time.Duration {
	if s.grace == 0 || now-s.replacedAt > 2*maxGrace {
		return firstGrace
	}
	return s.grace
}

// forgetSlowLeader starts over in a new role. If the node had given its leader up, the timeouts
// that it has from that leader are too long for the quorum that now elects another.
func (r *replica) forgetSlowLeader() {
	s := &r.slowLeader
	if s.isGivenUp {
		s.grace, s.replacedAt = min(graceFactor*s.graceAt(r.Now), maxGrace), r.Now
		r.timing.RoundTrip = RoundTrip{Mean: r.timing.Mean / minSpeedup}
		r.setTimeouts()
		r.ResetElectionTimer()
	}
	s.since, s.nextProbe, s.isGivenUp = 0, 0, false
}
