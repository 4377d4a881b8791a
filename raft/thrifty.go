package raft

import (
	"time"

	"maelraft/raft/core"
)

// Thrifty messaging: a majority is enough to decide, so the replies of the other voters are not
// needed. A node requests replies from just enough voters, and prefers those whose last message is
// the most recent, unless they are slow (slow.go). If one of them crashes, others outrank it after
// a few heartbeats. When delays vary, the node asks half as many voters again. This affects only
// which voters are likely to reply, not safety: every reply counts.

// maxHeldBackBytes is how much of the log may accumulate for a spared follower before it is sent.
const maxHeldBackBytes = 16 << 10

// isSpared reports whether a voter need not reply, because enough other voters outrank it.
func (r *replica) isSpared(id NodeID) bool {
	config := r.Config
	if r.settings.NoThrift || len(config.Outgoing) > 0 || !config.Votes(id) || !config.Votes(r.ID) {
		return false
	}
	enough, before, rank := len(config.Voters)/2, 0, r.rank(id)
	if !r.delaysAreSteady() {
		enough += enough / 2
	}
	for _, other := range config.Voters {
		if other == r.ID || other == id {
			continue
		}
		if at := r.rank(other); at > rank || at == rank && other < id {
			before++
		}
	}
	return before >= enough
}

// The lowest ranks. Any other is the time of a voter's last message.
const (
	witnessRank time.Duration = iota - 1
	unresponsiveRank
	slowRank
	leaderRank
)

// rank orders the voters: a higher rank is asked first.
func (r *replica) rank(id NodeID) time.Duration {
	if r.Config.Witness(id) {
		return witnessRank
	}
	if p := r.Progress(id); p != nil {
		return r.rankAtLeader(p)
	}
	return r.rankAtFollower(id)
}

// rankAtLeader ranks a peer that is slow or behind as if its last message were older. So it moves
// up if the others fall silent.
func (r *replica) rankAtLeader(p *core.Progress) time.Duration {
	var penalty time.Duration
	switch {
	case r.wasSlow(p.ID):
		penalty = r.ElectionTimeout
	case p.Next <= r.Log.Last(): // it has not been sent the whole log
		penalty = r.Heartbeat
	case p.Match < r.lag.required: // it replies, but takes no entries (backlog.go)
		penalty = r.Heartbeat
	}
	heardAt := r.heardAt(p.ID)
	return min(heardAt, max(slowRank, heardAt-penalty))
}

// rankAtFollower ranks the leader below responsive followers that are not slow, because its log
// ends with entries that no follower has acknowledged yet, and a read would have to wait for those.
// If only the leader commits, it ranks first, because every read needs its reply.
func (r *replica) rankAtFollower(id NodeID) time.Duration {
	switch {
	case id == r.LeaderID() && r.followersCommit():
		return leaderRank
	case id == r.LeaderID():
		return r.Now + 1 // above all others
	case r.heardAt(id) == 0:
		return unresponsiveRank
	case r.wasSlow(id):
		return slowRank
	}
	return r.heardAt(id)
}

// waivesReply reports whether the follower may omit its reply if a request succeeds: either it is
// spared, or the request carries only the commit index. A reply is still required about once per
// heartbeat interval, or the follower would be considered unresponsive.
func (r *replica) waivesReply(m core.Message) bool {
	request, ok := m.Body.(core.AppendRequest)
	p := r.Progress(m.To)
	if !ok || p == nil || p.Probing || p.Paused || r.awaitsReplyFrom(p) {
		return false
	}
	silence := r.Now - p.HeardAt
	isNews := len(request.Entries) > 0 || request.PrevIndex > p.Match && !r.decidesWith(m.To)
	return silence < r.Heartbeat && r.isSpared(m.To) || silence < r.Heartbeat/2 && !isNews && !r.settings.NoThrift
}

// holdEntriesBack batches the entries for spared followers: they are sent with the next heartbeat,
// or when enough have accumulated. A follower that commits early, or has sent a request since its
// last reply, gets its entries at once. Only a request with a stamp counts (busy.go).
func (r *replica) holdEntriesBack() {
	for _, p := range r.Peers() {
		isSmall := p.Next > r.Log.Base && r.Log.Bytes(p.Next-1, r.Log.Last()) < maxHeldBackBytes
		p.Held = isSmall && !r.followersCommit() && r.mayAppend() && r.isSpared(p.ID) && r.heardAt(p.ID) <= p.HeardAt
	}
}

// suppressReply withdraws the reply to a successful AppendRequest if the leader has waived it.
func (r *replica) suppressReply(m *Message) {
	last := len(r.Outbox) - 1
	if !m.Quiet || last < 0 {
		return
	}
	if reply, ok := r.Outbox[last].Body.(core.AppendReply); ok && reply.Success {
		r.Outbox = r.Outbox[:last]
	}
}
