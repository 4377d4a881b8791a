package raft

import (
	"math"
	"slices"
	"time"

	"maelraft/raft/core"
)

// Status describes a node at one moment, for monitoring and tests.
type Status struct {
	ID   NodeID
	Life uint64 // the number of this run of the node; it exceeds all that the storage had
	Role Role
	HardState
	Leader        NodeID // of the current term; empty if unknown
	HasLeader     bool   // it leads, or has heard from the leader within an election timeout
	Base          Index  // the last compacted index
	Last          Index  // the last index of the log
	LastTerm      Term   // the term of the last entry
	Commit        Index
	Applied       Index         // the last entry handed to the state machine, which may lag
	Snapshot      Index         // the last index of the newest snapshot on disk
	Configuration Configuration // the latest in the log, committed or not
	// Awaited are the nodes that must answer before this one can vote, or before the first election
	// of a new cluster (recovery.go). [IsRecovering] tells from VotedFor whether the node may vote.
	Awaited []NodeID

	RoundTrip       RoundTrip
	MeasuredAt      time.Duration // when RoundTrip was last updated; zero if never measured
	Reorders        bool          // the network reorders: several recent messages were overtaken
	ElectionTimeout time.Duration // the upper end of the randomized timeout
	Heartbeat       time.Duration
	Requests        int  // pending at this node
	Failed          bool // the node takes no part in the cluster any more
}

// Role is the server state of Figure 4.
type Role string

// The roles.
const (
	Follower  Role = "follower"
	Candidate Role = "candidate"
	Leader    Role = "leader"
)

// Status returns the node's current status.
func (n *Node) Status() Status {
	n.mu.Lock()
	defer n.mu.Unlock()
	r := n.r
	s := Status{
		ID: r.ID, Life: uint64(r.lastTicket / ticketsPerRun), HardState: r.HardState,
		HasLeader: r.LeaderID() != "", Base: r.Log.Base, Last: r.Log.Last(), LastTerm: r.Log.LastTerm(), Commit: r.Commit,
		Applied: r.Applied, Configuration: *r.Config, ElectionTimeout: 2 * r.ElectionTimeout, Heartbeat: r.Heartbeat,
		Requests: r.requests, Failed: n.failed != nil,
	}
	s.Role, s.Leader = r.role()
	s.Snapshot = r.snapshots.newestIndex()
	r.pacing.fillNetwork(&s)
	r.fillRecovery(&s)
	return s
}

// View exposes the internal state of a node to tests. It shares memory with the node, so the caller
// must not modify it.
type View struct {
	Status
	BaseTerm       Term // of the entry at Base
	Log            []Entry
	Newest         Snapshot         // on disk
	Configurations []*Configuration // the configuration at Base, then those in the log
	// LeasedUntil is when the leader's lease expires, by its own clock.
	LeasedUntil time.Duration
	Peers       []*core.Progress // the leader's replication state for each peer
}

// View returns the state of the node.
func (n *Node) View() View {
	v := View{Status: n.Status(), LeasedUntil: math.MinInt64}
	n.mu.Lock()
	defer n.mu.Unlock()
	r := n.r
	v.BaseTerm = r.Log.BaseTerm
	v.Log = r.Log.Slice(r.Log.Base, r.Log.Last())
	v.Configurations = slices.Clone(r.Configs)
	v.Peers = r.Peers()
	r.fillView(&v)
	return v
}
