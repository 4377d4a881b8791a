package core

import (
	"math/rand/v2"
	"time"
)

// Core is the state of one node and the rules that change it. It has no goroutine, lock, clock,
// disk or network: its caller provides them. The caller sets Now, calls Step for each message and
// Tick every few milliseconds, and then processes the Batch that TakeBatch returns. When the
// entries of a batch are on disk, it calls EntriesSaved.
type Core struct {
	ID        NodeID
	HardState       // currentTerm and votedFor
	Log       Log   // log[]
	Commit    Index // commitIndex
	Applied   Index // lastApplied: the last entry handed to the caller to apply
	Role      Role  // for a leader, it holds nextIndex[] and matchIndex[]

	Now             time.Duration // monotonic time since an arbitrary origin
	ElectionTimeout time.Duration // each timeout is drawn between this and twice this
	ElectionAt      time.Duration // when the election timer expires; zero before the first Tick
	Heartbeat       time.Duration // the heartbeat interval
	random          rand.PCG

	Config    *Configuration   // the current configuration: the last of Configs
	Configs   []*Configuration // the configuration at Log.Base, then those in the log
	Outbox    []Message        // messages for the next batch
	batched   HardState        // the hard state as of the last batch
	Extension Extension        // nil for plain Raft
}

// Role is the server state of Figure 4: a *Follower, a *Candidate or a *Leader. Each holds the
// volatile state of that role. The value is replaced whenever the role, the term or the leader
// changes, so no stale state survives.
type Role any

// Follower is the role of a node that responds to leaders and candidates.
type Follower struct {
	Leader  NodeID        // empty if the node does not know the leader of the term yet
	HeardAt time.Duration // when the leader last sent a message, or this role started
}

// Candidate is the role of a node that has started an election.
type Candidate struct {
	votes map[NodeID]bool
}

// Leader is the role of a node that a majority has elected.
type Leader struct {
	Peers []*Progress // nextIndex[] and matchIndex[]
}

// New returns a follower, given the initial configuration of its cluster. To restart a node, pass
// the hard state from its disk, and then call Load with its entries.
func New(id NodeID, config Configuration, saved HardState, seed uint64) *Core {
	return &Core{
		ID: id, random: *rand.NewPCG(seed, 0),
		Config: &config, Configs: []*Configuration{&config},
		HardState: saved, batched: saved, Log: newLog(0, 0), Role: &Follower{},
		ElectionTimeout: 150 * time.Millisecond, Heartbeat: 50 * time.Millisecond,
	}
}

// Load appends the entries that a restarted node has on disk.
func (c *Core) Load(entries []Entry) {
	before := c.Log.Last()
	c.Log.append(entries)
	c.Log.batched = c.Log.Last()
	c.Log.Durable = c.Log.Last()
	c.updateConfig(before)
}

// Leading returns the state of the leader, or nil if the node is not the leader.
func (c *Core) Leading() *Leader { l, _ := c.Role.(*Leader); return l }

// Peers returns the leader's Progress for each other node, or nil if the node is not the leader.
func (c *Core) Peers() []*Progress {
	if l := c.Leading(); l != nil {
		return l.Peers
	}
	return nil
}

// Following returns the state of the follower, or nil if the node is not a follower.
func (c *Core) Following() *Follower { f, _ := c.Role.(*Follower); return f }

// Step handles a message. It checks the term first (§5.1): the node rejects a message from an
// earlier term, and becomes a follower on a message from a later one. A StaleReply or an
// extension's message has no other effect.
func (c *Core) Step(m Message) {
	if m.Term < c.Term {
		c.Send(m.From, StaleReply{})
		return
	}
	if m.Term > c.Term {
		c.becomeFollower(m.Term, "")
	}
	switch body := m.Body.(type) {
	case VoteRequest:
		c.handleVoteRequest(m.From, body)
	case VoteReply:
		if body.Granted {
			c.countVote(m.From)
		}
	case AppendRequest:
		c.handleAppendRequest(m.From, body)
	case AppendReply:
		c.handleAppendReply(m.From, body)
	}
}

// Send queues a message for the next batch. The caller sends it after it has persisted the batch.
func (c *Core) Send(to NodeID, body any) {
	c.Outbox = append(c.Outbox, Message{From: c.ID, To: to, Term: c.Term, Body: body})
}

// Broadcast sends a message to all other members.
func (c *Core) Broadcast(body any) {
	for _, id := range c.Config.Members() {
		if id != c.ID {
			c.Send(id, body)
		}
	}
}

// Batch is the work that a node hands to its caller. The caller does it in the order of the fields,
// and before it takes the next batch, so that term, vote and log are "updated on stable storage
// before responding to RPCs" (Figure 2).
type Batch struct {
	HardState *HardState // write it to disk; nil if it has not changed
	Entries   []Entry    // write them to disk, replacing the log from the first one's index on
	Messages  []Message  // send them once the fields above are on disk
	Committed []Entry    // apply their commands to the state machine
}

// TakeBatch returns the work that has accumulated since the last call. A leader builds its
// AppendRequests only here, so entries that were appended together are sent together.
func (c *Core) TakeBatch() Batch {
	c.replicate()
	entries := c.Log.Slice(c.Log.batched, c.Log.Last())
	b := Batch{Entries: entries, Messages: c.Outbox, Committed: c.TakeCommitted()}
	c.Log.batched = c.Log.Last()
	c.Outbox = nil
	if c.HardState != c.batched {
		c.batched = c.HardState
		b.HardState = &HardState{c.Term, c.VotedFor}
	}
	return b
}

// TakeCommitted returns the entries to apply, and advances lastApplied past them: "If commitIndex >
// lastApplied".
func (c *Core) TakeCommitted() []Entry {
	entries := c.Log.Slice(c.Applied, c.Commit)
	c.Applied = c.Commit
	return entries
}

// EntriesSaved tells the node that the entries of a batch are on disk. It has no effect if they
// have been overwritten meanwhile. A leader now counts its own copy, which may complete a majority.
func (c *Core) EntriesSaved(entries []Entry) {
	if n := len(entries); n > 0 && c.Log.Has(entries[n-1].Index, entries[n-1].Term) {
		c.Log.Durable = max(c.Log.Durable, entries[n-1].Index)
		if c.Leading() != nil {
			c.CommitTo(Reached(c.Config, c.matchIndex))
		}
	}
}
