package raft

import (
	"time"

	"maelraft/raft/core"
)

// The nouns of package core, under the names that users of this package know them by.
type (
	NodeID        = core.NodeID
	Term          = core.Term
	Index         = core.Index
	Entry         = core.Entry
	HardState     = core.HardState
	Configuration = core.Configuration
)

// Ticket names a request of a node. It is never zero.
type Ticket uint64

// ticketsPerLife is how many requests a node numbers in one life. The numbers of all lives differ,
// or a node would take the answer to an old request for the answer to a new one. A node that runs
// out of them goes on with those of the next life, as if it had been started again.
const ticketsPerLife = 1 << 32

// Outcome says how a request has ended. Every request has exactly one outcome.
type Outcome struct {
	Ticket Ticket
	// Err is nil if the request was done. Otherwise it says why not, or that nobody knows.
	Err error
	// Index is where the command that was proposed stands in the log: its result is the answer.
	Index Index
}

const perRequest = 4 << 10 // bytes for which a request counts besides its own

// maxCommandBytes limits a request whatever Settings.MaxRequestBytes allows, so that an entry
// fits a storage record with a 32-bit length.
const maxCommandBytes = 1 << 30

const maxRepeated = 2 << 10 // bytes in a message; where more come, the next is not far

// AppliedTerm returns the term of the last entry that has been applied. If it is the current term,
// the node has applied all that was committed in earlier ones (§8).
func (r *replica) AppliedTerm() Term { term, _ := r.Log.Term(r.Applied); return term }

// ConfigAt returns the configuration in force at an index of the log.
func (r *replica) ConfigAt(i Index) *Configuration { return core.InForce(r.Configs, i) }

// follows reports whether the node is a follower of the given leader in the current term.
func (r *replica) follows(leader NodeID) bool {
	f := r.Following()
	return f != nil && f.Leader == leader
}

// resendAfter returns how long to wait for what follows from a message before it is sent again.
func (r *replica) resendAfter() time.Duration { return max(3*r.replyTime(), r.ElectionTimeout) }

// replyTimeout returns after what time a reply that is missing is probably lost.
func (r *replica) replyTimeout() time.Duration { return r.replyTime()*5/4 + time.Millisecond }

// RoundTrip estimates the time that a message and its answer take, as RFC 6298 does for TCP.
type RoundTrip struct {
	Mean      time.Duration
	Deviation time.Duration // the mean deviation from Mean
}
