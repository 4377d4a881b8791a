package raft

import "time"

// A slow minority must not set the pace, whether its links or its disks are slow. A round trip
// (timing.go) includes both, because a message is stamped before the sync that precedes its
// sending. A peer is slow if a quorum without it is clearly faster. Its round trips then do not
// count towards the timeouts, it is asked last (thrifty.go), and it is not made the leader while
// another node can be. When the quorum comes to need the peer, it is no longer slow.
//
// None of this affects safety: every reply counts.

const (
	// jitter is a difference between round trips that is too small to matter.
	jitter = 2 * time.Millisecond
	// settledSamples is how many round trips to a peer it takes to know their deviation.
	settledSamples = 16
	// slowMemory is how long a leader avoids a peer after it was slow. A slow disk shows only
	// while the peer writes and is asked to reply.
	slowMemory = 10 * time.Second
)

// outpaces reports whether another round trip is longer than this one by more than chance.
func (t RoundTrip) outpaces(other RoundTrip) bool {
	return other.Mean > t.Mean+max(2*t.Deviation, t.Mean/4)+jitter
}

// isSlow reports whether the node has a quorum that is clearly faster than a peer.
func (r *replica) isSlow(id NodeID) bool {
	p := r.timing.of(id)
	if p == nil {
		return false
	}
	if f := r.Following(); f != nil && r.Now-f.HeardAt < 4*r.ElectionTimeout {
		// Followers seldom hear each other, but they have the estimate of the leader's quorum.
		// After the loss of the leader, that holds until a pre-vote has shown which peers respond.
		return r.timing.outpaces(p.RoundTrip)
	}
	return r.Config.Quorum(func(voter NodeID) bool {
		if voter == r.ID {
			return true
		}
		other := r.timing.of(voter)
		if other == nil || other.samples < settledSamples || other.aliveAt == 0 {
			return false
		}
		return r.Now-other.aliveAt <= 2*r.ElectionTimeout && other.outpaces(p.RoundTrip)
	})
}

// recordSlowness records that a peer is slow now. Only a leader remembers that for long: a follower
// has few samples, and is more often wrong.
func (r *replica) recordSlowness(p *peerTiming) {
	p.slowUntil = r.Now + 1
	if r.Leading() != nil && p.samples == settledSamples {
		p.slowUntil = r.Now + slowMemory
	}
}

// markSilentPeers records at a leader which peers are unresponsive. They stay so when the timeouts
// grow to suit the slower peers that remain.
func (r *replica) markSilentPeers() {
	for _, p := range r.Peers() {
		if !r.IsSilent(p) {
			continue
		}
		if t := r.timing.of(p.ID); t != nil {
			t.arrival, t.aliveAt = arrival{}, 0
		}
	}
}

// wasSlow reports whether a peer was slow when it was last measured, or not long before.
func (r *replica) wasSlow(id NodeID) bool {
	p := r.timing.of(id)
	return p != nil && p.sampledAt < p.slowUntil
}

// needsMeasuring reports whether a slow peer should get a request that the node does not depend on.
// Otherwise a follower would never learn that the peer has recovered.
func (r *replica) needsMeasuring(id NodeID) bool {
	if r.Leading() != nil || !r.wasSlow(id) {
		return false
	}
	p := r.timing.of(id)
	return p.at != 0 && r.Now-p.echoedAt >= r.Heartbeat
}
