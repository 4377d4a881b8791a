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
	// minSpeedup is how many times faster the other quorum must be, even in its slower round trips.
	minSpeedup = 2
	// enoughSamples is how many round trips to a peer show that it is fast not just by chance.
	enoughSamples = 4
	// These bound the time between two probes of the other followers.
	minProbeInterval, maxProbeInterval = 100 * time.Millisecond, 5 * time.Second
	// A leader may be slow for firstGrace. That time is multiplied by graceFactor, up to maxGrace,
	// for each slow leader that follows within twice maxGrace.
	firstGrace, graceFactor, maxGrace = time.Second, 4, 5 * time.Minute
)

// slowLeader is what a follower has seen of slow leaders.
type slowLeader struct {
	slowSpell
	grace      time.Duration // for a leader that becomes slow soon after replacedAt
	replacedAt time.Duration // when the node last lost a leader that it had given up
}

// slowSpell lasts until the leader has been fast for slowMemory, because the round trips over a
// congested link swing.
type slowSpell struct {
	slowFor   time.Duration // in total
	roundTrip time.Duration // the leader's, when it was last slow
	slowAt    time.Duration
	checkedAt time.Duration

	probedAt  time.Duration
	isGivenUp bool
	quorum    RoundTrip // the longest round trip among the peers that outpace the leader
}

// watchLeader measures the other followers while the leader is slow, and campaigns if they are much
// faster.
func (r *replica) watchLeader() {
	s := &r.slowLeader
	r.recordLeadersPace()
	// The probes become rare in a cluster that is slow everywhere.
	isDue := r.Now-s.probedAt >= min(max(minProbeInterval, s.slowFor/4), maxProbeInterval)
	isSlowNow := s.slowAt > 0 && s.slowAt == r.Now
	if !isDue || !isSlowNow && !s.isGivenUp {
		return
	}
	wasGivenUp := s.isGivenUp
	s.isGivenUp = s.slowFor >= s.graceAt(r.Now) && r.hasFasterQuorum()
	s.probedAt = r.Now
	if s.isGivenUp {
		if !wasGivenUp {
			r.logSlowLeader()
		}
		r.startPreVote() // whose replies are measured too
		return
	}
	for _, id := range r.Config.Voters {
		if id != r.ID && !r.follows(id) {
			r.probePeer(id)
		}
	}
}

// recordLeadersPace records whether the node is a voter whose leader needs long to reach its
// quorum. The deviation counts too: behind a slow disk, only some replies wait for a whole sync.
func (r *replica) recordLeadersPace() {
	s := &r.slowLeader.slowSpell
	trip := r.timing.Mean + r.timing.Deviation
	limit := max(minSlowRoundTrip, r.settings.MinElectionTimeout/2)
	switch {
	case trip >= limit && r.hasOtherLeader() && r.Config.Votes(r.ID):
		if s.slowAt == 0 {
			r.timing.forgetSamplesBefore(r.Now - firstGrace) // a peer may have recovered since
		} else if s.slowAt == s.checkedAt {
			s.slowFor += r.Now - s.slowAt
		}
		s.roundTrip, s.slowAt = trip, r.Now
	case r.Now-s.slowAt > slowMemory:
		*s = slowSpell{}
		return
	}
	s.checkedAt = r.Now
}

// probePeer measures the round trip to another follower, unless that is known to be too long.
func (r *replica) probePeer(id NodeID) {
	p := r.timing.of(id)
	switch {
	case p == nil || p.samples < enoughSamples || r.slowLeader.isOutpacedBy(p.Mean+p.Deviation):
		// It is fast, or not known to be slow, and hasFasterQuorum needs a recent sample.
	case p.fastSamples >= enoughSamples:
		p.samples = 0 // it has recovered, and the probes are too rare to outweigh its old samples
	case p.fastSamples == 0 && r.Now-p.sampledAt <= slowMemory:
		return // it was slow when it was last measured, not long ago
	}
	r.Send(id, ReadRequest{}) // round 0 confirms no read
}

// isOutpacedBy reports whether a round trip is much shorter than that of the slow leader.
func (s *slowSpell) isOutpacedBy(trip time.Duration) bool { return minSpeedup*trip <= s.roundTrip }

// hasFasterQuorum reports whether the peers that have answered the last probe, and are much nearer
// to this node than the leader's quorum is to the leader, form a quorum with it.
func (r *replica) hasFasterQuorum() bool {
	s := &r.slowLeader
	s.quorum = RoundTrip{}
	return r.Config.Quorum(func(id NodeID) bool {
		if id == r.ID {
			return true
		}
		p := r.timing.of(id)
		if r.follows(id) || p == nil || p.samples < enoughSamples || p.sampledAt < s.probedAt {
			return false
		}
		if !s.isOutpacedBy(p.Mean + 2*p.Deviation) {
			return false
		}
		if p.Mean > s.quorum.Mean {
			s.quorum = p.RoundTrip
		}
		return true
	})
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
		r.timing.RoundTrip = s.quorum
		r.setTimeouts()
		r.ResetElectionTimer()
	}
	s.slowSpell = slowSpell{}
}
