package raft

import (
	"time"

	"maelraft/raft/core"
)

// Adaptive timeouts. A message's stamp carries its send time, and echoes the send time of the
// latest stamp from its receiver, plus the time since that stamp arrived. So every stamp measures a
// round trip, and a node keeps no state for messages in flight. Every message has a stamp, unless
// the cluster is busy (busy.go).
//
// The timeouts follow the round trips to all peers but the slow ones (slow.go), so the fastest
// majority sets them. Followers adopt the leader's estimate. Otherwise a follower could time out
// before the leader's next heartbeat is due.

// Stamp holds the timing fields of a message. The zero Stamp is ignored.
type Stamp struct {
	SentAt    time.Duration // by the sender's clock
	Echo      time.Duration // SentAt of the receiver's last message, plus the time since it arrived
	RoundTrip RoundTrip     // the sender's estimate
}

const (
	// unmeasured is the assumed round trip until one has been measured.
	unmeasured = 10 * time.Millisecond
	// outlierFactor caps a sample at this multiple of the current upper bound, so that a process
	// pause does not inflate the timeout and prolong the next outage. If the network has really
	// slowed down, later samples will show it.
	outlierFactor = 4
)

type timing struct {
	estimate
	measuredAt time.Duration // zero if it never was
	peers      []peerTiming  // searching a few is faster than hashing the ID
}

// estimate is a RoundTrip that is being measured.
type estimate struct {
	RoundTrip
	outlierAt time.Duration // when a sample was last capped
}

// peerTiming is what the stamps of one peer have shown.
type peerTiming struct {
	id NodeID
	arrival
	estimate
	aliveAt   time.Duration // its last reply; zero if it has been silent since (markSilentPeers)
	samples   int
	sampledAt time.Duration
	slowUntil time.Duration // see wasSlow
	// fastSamples is how many of the latest samples in a row outpaced a slow leader (probePeer).
	fastSamples int
}

// arrival describes the latest message from a peer. It is zero if the peer has been unresponsive
// since.
type arrival struct {
	sentAt, at time.Duration
	echoedAt   time.Duration // when the peer was last sent a stamp
}

// of returns the timing of a peer, or nil if no stamp has arrived from it.
func (t *timing) of(id NodeID) *peerTiming {
	for i := range t.peers {
		if t.peers[i].id == id {
			return &t.peers[i]
		}
	}
	return nil
}

// forgetSamplesBefore starts the estimates over that have had no sample since the given time.
func (t *timing) forgetSamplesBefore(at time.Duration) {
	for i := range t.peers {
		if p := &t.peers[i]; p.sampledAt < at {
			p.samples = 0
		}
	}
}

// measure updates the round-trip estimates and the timeouts from the stamp of a message.
func (r *replica) measure(m *Message) {
	s, t := &m.Stamp, &r.timing
	if s.SentAt == 0 {
		return
	}
	p := t.of(m.From)
	if p == nil {
		t.peers = append(t.peers, peerTiming{id: m.From})
		p = &t.peers[len(t.peers)-1]
	}
	p.sentAt, p.at = s.SentAt, r.Now
	if isReply(m.Body) {
		p.aliveAt = r.Now // a peer that receives nothing still sends requests
	}
	_, hasSteppedDown := m.Body.(PreVoteRequest)
	if r.follows(m.From) && m.Term == r.Term && !hasSteppedDown {
		t.RoundTrip, t.measuredAt = s.RoundTrip, r.Now
	} else if s.Echo > 0 && s.Echo <= r.Now {
		r.recordRoundTrip(p, s.Echo)
	}
	r.setTimeouts()
}

// isReply reports whether a message shows that its sender receives messages.
func isReply(body any) bool {
	switch body.(type) {
	case core.AppendReply, core.VoteReply, core.StaleReply, PreVoteReply, ReadReply, ChunkReply:
		return true
	}
	return false
}

// recordRoundTrip records a round trip to a peer that began at the given time, and ends now.
func (r *replica) recordRoundTrip(p *peerTiming, began time.Duration) {
	t := &r.timing
	// A peer that has long been slow is no outlier when the quorum comes to need it.
	most := max(outlierFactor*max(t.upperBound(), p.upperBound()), r.settings.MinElectionTimeout)
	if p.samples == 0 {
		p.Mean = min(r.Now-began, most)
		p.Deviation = p.Mean / 2
	}
	p.add(began, r.Now, most)
	p.samples, p.sampledAt = min(p.samples+1, settledSamples), r.Now
	if r.slowLeader.isOutpacedBy(r.Now - began) {
		p.fastSamples++
	} else {
		p.fastSamples = 0
	}
	if r.isSlow(p.id) {
		r.recordSlowness(p)
		return
	}
	if r.hasOtherLeader() {
		return // the node has the leader's estimate
	}
	t.add(began, r.Now, most)
	t.measuredAt = r.Now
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

// upperBound returns a time that nearly all round trips stay below.
func (t *estimate) upperBound() time.Duration { return t.Mean + 4*t.Deviation }

func (r *replica) setTimeouts() {
	least, most := r.settings.MinElectionTimeout, r.settings.MaxElectionTimeout
	r.ElectionTimeout = min(max(r.timing.upperBound(), least), most)
	before := r.Heartbeat
	if r.Heartbeat = r.settings.Heartbeat; r.Heartbeat == 0 {
		r.Heartbeat = r.ElectionTimeout / 3 // two heartbeats may be lost
	}
	if r.Heartbeat > 2*before {
		for _, p := range r.Peers() {
			r.SendSoon(p) // or the followers would time out before they have the new estimate
		}
	}
}

// stamp returns the stamp for a message that is sent to a peer now, or the zero Stamp if the
// message needs none.
func (r *replica) stamp(to NodeID) Stamp {
	s := Stamp{SentAt: r.Now, RoundTrip: r.timing.RoundTrip}
	a := r.timing.of(to)
	if a == nil || a.at == 0 {
		return s
	}
	if r.Now-a.echoedAt < stampInterval && !r.needsRedundancy() {
		return Stamp{}
	}
	s.Echo, a.echoedAt = a.sentAt+r.Now-a.at, r.Now
	return s
}
