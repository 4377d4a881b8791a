package raft

import (
	"slices"
	"time"

	"maelraft/raft/core"
)

// Aliases for the types of package core, so that users need not import it.
type (
	// NodeID names a node. A node that has lost its storage may return under its ID (see [Start]).
	// A replacement can keep the name too: remove the old member, and add id.WithIncarnation(n),
	// where n is random and stored with the new data. Raft treats the two IDs as two nodes, and
	// each drops the other's messages, so a transport may route by name. An old disk that is
	// started again does not disturb the leader.
	NodeID        = core.NodeID
	Term          = core.Term
	Index         = core.Index
	Entry         = core.Entry
	HardState     = core.HardState
	Configuration = core.Configuration
)

// Ticket identifies a request at one node. It is never zero.
type Ticket uint64

// ticketsPerRun is the size of the range of tickets for each start of a node. The ranges are
// disjoint, or a restarted node could mistake the result of an old request for that of a new one. A
// node that exhausts its range moves to the next run, as if it had restarted.
const ticketsPerRun = 1 << 32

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

// Stamp holds the timing fields of a message, from which nodes measure their round trips. The zero
// Stamp is ignored.
type Stamp struct {
	SentAt    time.Duration // by the sender's clock
	Echo      time.Duration // SentAt of the receiver's last message, plus the time since it arrived
	RoundTrip RoundTrip     // the sender's estimate
}

// RoundTrip is an estimate of the round-trip time, computed as RFC 6298 does for TCP.
type RoundTrip struct {
	Mean      time.Duration
	Deviation time.Duration // the mean deviation from Mean
}

// with returns the union of two lists.
func with(ids, others []NodeID) []NodeID { return slices.Concat(ids, except(others, ids)) }

// except returns the nodes of the first list that are not in the second.
func except(ids, others []NodeID) []NodeID {
	isOther := func(id NodeID) bool { return slices.Contains(others, id) }
	return slices.DeleteFunc(slices.Clone(ids), isOther)
}
