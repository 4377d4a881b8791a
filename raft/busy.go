package raft

import (
	"slices"
	"time"

	"maelraft/raft/core"
)

// Messages are redundant, in case some are lost or overtaken: they repeat the commands in flight
// (proposals.go, overtaken.go), each request gets its own reply, and each message has a stamp
// (timing.go). That costs little, unless the cluster is busy: then the redundant bytes slow every
// node down. So a busy node sends them only if it has recently seen the network lose or reorder a
// message. Round trips are no evidence of that, because they also vary with the load.

const (
	// A cluster is busy if it commits busyEntries entries within busyInterval.
	busyEntries, busyInterval = 100, 100 * time.Millisecond
	// faultMemory is how long the network counts as unreliable after a lost or reordered message.
	faultMemory = 2 * time.Second
	// stampInterval is the least time between two stamps to a peer, without redundancy.
	stampInterval = 5 * time.Millisecond
)

// traffic is what a node has observed of the load and of the network.
type traffic struct {
	countedAt       time.Duration // the start of the current interval
	countedFrom     Index         // the commit index at that time
	busyUntil       time.Duration
	unreliableUntil time.Duration
}

// needsRedundancy is false while the cluster is busy and the network is reliable.
func (r *replica) needsRedundancy() bool {
	return r.Now >= r.traffic.busyUntil || r.Now < r.traffic.unreliableUntil
}

// observeTraffic updates the observations before a message is handled.
func (r *replica) observeTraffic(m *Message) {
	t := &r.traffic
	if r.revealsFault(m) {
		t.unreliableUntil = r.Now + faultMemory
	}
	switch {
	case r.Now-t.countedAt > busyInterval:
		t.countedAt, t.countedFrom = r.Now, r.Commit
	case r.Commit >= t.countedFrom+busyEntries:
		t.countedAt, t.countedFrom, t.busyUntil = r.Now, r.Commit, r.Now+busyInterval
	}
}

// revealsFault reports whether a message was overtaken, or shows that an earlier one is missing.
func (r *replica) revealsFault(m *Message) bool {
	newest, sentAt := r.timing.of(m.From), m.Stamp.SentAt
	if newest != nil && sentAt != 0 && sentAt < newest.sentAt {
		return true
	}
	switch body := m.Body.(type) {
	case core.AppendRequest:
		return body.PrevIndex > r.Log.Last()
	case core.AppendReply:
		return !body.Success
	case ProposeRequest:
		return body.After > r.proposals.taken[m.From]
	}
	return false
}

// dropSuperseded removes each reply that a later one in the same batch makes unnecessary.
func (r *replica) dropSuperseded(messages []core.Message) []core.Message {
	if r.needsRedundancy() {
		return messages
	}
	kept := messages[:0]
	for i, m := range messages {
		replaces := func(later core.Message) bool { return supersedes(later, m) }
		if !slices.ContainsFunc(messages[i+1:], replaces) {
			kept = append(kept, m)
		}
	}
	return kept
}

// supersedes reports whether the receiver of a reply learns as much from a later one.
func supersedes(later, m core.Message) bool {
	if later.To != m.To || later.Term != m.Term {
		return false
	}
	switch reply := m.Body.(type) {
	case core.AppendReply:
		next, _ := later.Body.(core.AppendReply)
		return reply.Success && next.Success && next.Match >= reply.Match
	case ReadReply:
		if reply.Round <= maxPing {
			return false // a ping needs its own reply (retransmit.go)
		}
		next, ok := later.Body.(ReadReply)
		return ok && next.Round >= reply.Round // see handleReadReply
	}
	return false
}
