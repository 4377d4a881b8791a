package raft

import (
	"time"

	"maelraft/raft/core"
)

// Aliases for the types of package core, so that users need not import it.
type (
	NodeID        = core.NodeID
	Term          = core.Term
	Index         = core.Index
	Entry         = core.Entry
	HardState     = core.HardState
	Configuration = core.Configuration
)

// Ticket identifies a request at one node. It is never zero.
type Ticket uint64

// ticketsPerLife is the size of the range of tickets for each start of a node. The ranges are
// disjoint, or a restarted node could mistake the result of an old request for that of a new one. A
// node that exhausts its range moves to the next life, as if it had restarted.
const ticketsPerLife = 1 << 32

// Outcome is the result of a request. Every request has exactly one outcome.
type Outcome struct {
	Ticket Ticket
	// Err is nil if the request succeeded. See errors.go for the errors.
	Err error
	// Index is the log index of a proposed command. The caller replies with that entry's result.
	Index Index
}

const perRequest = 4 << 10 // the bytes charged for each pending request on top of its size

// maxCommandBytes limits a request whatever Settings.MaxRequestBytes allows, so that an entry
// fits a storage record with a 32-bit length.
const maxCommandBytes = 1 << 30

// maxRepeated limits the bytes that a message repeats in case earlier messages were lost. With more
// than that in flight, the next message follows soon anyway.
const maxRepeated = 2 << 10

// AppliedTerm returns the term of the last entry that has been applied. If it is the current term,
// the node has applied all that was committed in earlier ones (§8).
func (r *replica) AppliedTerm() Term { term, _ := r.Log.Term(r.Applied); return term }

// ConfigAt returns the configuration that is current at an index of the log.
func (r *replica) ConfigAt(i Index) *Configuration { return core.InForce(r.Configs, i) }

// follows reports whether the node is a follower of the given leader in the current term.
func (r *replica) follows(leader NodeID) bool {
	f := r.Following()
	return f != nil && f.Leader == leader
}

// hasOtherLeader reports whether the node is a follower that hears its leader.
func (r *replica) hasOtherLeader() bool { return r.Following() != nil && r.LeaderID() != "" }

// resendAfter returns the retransmission timeout for forwarded commands and snapshot chunks.
func (r *replica) resendAfter() time.Duration { return max(3*r.replyTime(), r.ElectionTimeout) }

// replyTimeout returns the time after which a missing reply is probably lost.
func (r *replica) replyTimeout() time.Duration { return r.replyTime()*5/4 + time.Millisecond }

// RoundTrip is an estimate of the round-trip time, computed as RFC 6298 does for TCP.
type RoundTrip struct {
	Mean      time.Duration
	Deviation time.Duration // the mean deviation from Mean
}
