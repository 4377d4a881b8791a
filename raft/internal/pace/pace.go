// Package pace holds a node's guesses about what is fast: how long to wait, which peers to ask,
// what to send again, and when a leader is too slow. A wrong guess breaks no rule of Raft.
// It may delay a message, but must never prevent the one that would correct it.
//
// The package cannot reach the term, the vote or the log, because it imports neither raft nor core.
// Facts go in as arguments, answers come out, and raft/pacing.go acts on them.
// TestArbitraryPace in raft/sim runs clusters on random answers.
//
//	peers.go     the record of each peer: its last messages, its round trip, whether it is slow
//	timeouts.go  the election timeout, the heartbeat interval and the other timeouts
//	network.go   load, loss and reordering, and the redundancy that they call for
//	rank.go      which voters are asked first
//	leader.go    when a leader is too slow
//	retry.go     when data is sent again
//
// A new timeout that follows the network is a field of [Timeouts], and any other guess a method of
// [Pacer]. Extensions get it from a function of raft/pacing.go, such as replyTimeout. An idle
// follower ticks only for its election timer (next in raft/extensions.go). TestArbitraryPace does
// not compile until it gives the new answer too.
package pace

import (
	"slices"
	"time"
)

// ID identifies a node.
type ID string

// Pacer observes the messages of one node, and answers its questions. The node must stay safe
// whatever the answers are.
type Pacer interface {
	// Receive records a message that has arrived with a stamp.
	Receive(f Facts, m Message)
	// RecordLoss records that a message has shown an earlier one to be missing.
	RecordLoss(now time.Duration)
	// RecordCommit records the commit index, whose growth shows the load.
	RecordCommit(now time.Duration, commit uint64)
	// MarkUnresponsive records that a peer has not replied in time.
	MarkUnresponsive(id ID)
	// ChangeRole records a new role or leader, and reports whether that has changed the timeouts.
	ChangeRole(now time.Duration) bool

	// Timeouts returns the current timeouts.
	Timeouts() Timeouts
	// Network returns what has been measured of the network.
	Network() Network
	// Stamp returns the stamp for a message that is sent to a peer now, or the zero Stamp.
	Stamp(now time.Duration, to ID) Stamp

	// HeardAt returns when the last stamped message from a peer arrived, or zero.
	HeardAt(id ID) time.Duration
	// IsSlow reports whether a quorum without a peer was clearly faster when that peer was last
	// measured, or not long before.
	IsSlow(id ID) bool
	// IsSpared reports whether a voter need not reply, because enough other voters outrank it.
	IsSpared(f Facts, id ID) bool

	// NeedsRedundancy reports whether messages should allow for the loss of earlier ones.
	NeedsRedundancy(now time.Duration) bool
	// RepeatsEntries reports whether a leader's request should repeat the entries in flight.
	RepeatsEntries(to ID) bool
	// Retry returns what to do now about data that has not been acknowledged.
	Retry(now time.Duration, t *Timer, data Data) Action

	// WatchLeader returns what a follower should do now about a slow leader.
	WatchLeader(f Facts) Verdict
	// HasGivenUpLeader reports whether the node prefers any other leader to its slow one.
	HasGivenUpLeader() bool
}

// Settings are the fields of raft.Settings that a Pacer needs, with their defaults applied.
type Settings struct {
	ID                                     ID
	MinElectionTimeout, MaxElectionTimeout time.Duration
	Heartbeat                              time.Duration // zero if it adapts
}

// Facts describe a node and its cluster at one moment.
type Facts struct {
	Now  time.Duration
	Role Role
	// Leader is a follower's leader in the current term, if it knows one. HasLeader says that the
	// follower still hears it.
	Leader    ID
	HasLeader bool
	// Voters and Outgoing are those of the current configuration. They are valid during the call.
	Voters, Outgoing []Voter
	FollowersCommit  bool // early commit is on
}

// Role is the server state of the paper's Figure 4.
type Role int

// The roles.
const (
	Follower Role = iota
	Candidate
	Leader
)

// Voter is a node that counts toward a quorum.
type Voter struct {
	ID        ID
	IsWitness bool
	IsBehind  bool // the leader has entries that it has not sent, or that are long unacknowledged
}

// Intercept replaces each new Pacer. Only tests set it, and only while no node is created.
var Intercept = func(p Pacer) Pacer { return p }

// New returns the Pacer of a node that has measured nothing yet.
func New(settings Settings) Pacer {
	p := &pacer{settings: settings}
	p.estimate.Mean = unmeasured
	return Intercept(p)
}

// pacer implements Pacer. It has no function or array field, which raft/internal/explore could not
// copy.
type pacer struct {
	settings     Settings
	estimate     estimate      // of the round trips to the fastest quorum
	measuredAt   time.Duration // zero if that never was
	unsettled    int           // how many further samples may refute the first (restartEstimate)
	trustedUntil time.Duration // a follower judges its peers by the estimate until then (isOutpaced)
	peers        []peer        // searching a few is faster than hashing the ID
	traffic      traffic
	slowLeader   slowLeader
	lastPing     uint32
}

// votes reports whether a node is a voter, in either half of a joint configuration.
func (f *Facts) votes(id ID) bool {
	isNode := func(v Voter) bool { return v.ID == id }
	return slices.ContainsFunc(f.Voters, isNode) || slices.ContainsFunc(f.Outgoing, isNode)
}

// hasQuorum reports whether the node and the peers for which in returns true form a quorum.
func (p *pacer) hasQuorum(f *Facts, in func(*peer) bool) bool {
	isMajority := func(voters []Voter) bool {
		n := 0
		for _, v := range voters {
			if v.ID == p.settings.ID {
				n++
			} else if other := p.peer(v.ID); other != nil && in(other) {
				n++
			}
		}
		return n > len(voters)/2
	}
	return isMajority(f.Voters) && (len(f.Outgoing) == 0 || isMajority(f.Outgoing))
}
