package raft

import (
	"cmp"
	"math"
	"sync"
	"time"

	"maelraft/raft/core"
)

// Node is one member of a cluster, without a goroutine, clock, disk or network. Its caller,
// normally package driver, passes it inputs, each with the current time, and processes the
// resulting batches:
//
//	for every input:  Step, Propose, Read, Change, or Tick
//	then, until there is nothing left to do:
//	    b := Take(now)
//	    restore the state machine from b.Restore
//	    write and sync b.Update, then call Saved(b)
//	    send b.Messages
//	    apply b.Committed to the state machine
//	    if b.Capture is set, serialize the state and pass it to Captured
//	    reply to the requests in b.Outcomes
//
// The caller may leave the state machine's share of that work to an ordered queue (backlog.go).
//
// All methods are safe for concurrent use. Each holds the node's mutex only to update memory, and
// no user code runs under it. The parameter now is monotonic time since an arbitrary origin.
type Node struct {
	mu     sync.Mutex
	r      *replica
	failed error // if set, the node sends no more messages, and requests fail with this error
	idle   bool  // no input since the last batch; skipping Take saves a tenth of a commit's cost
}

// Batch is the work that a node hands to its caller. The caller does it in the order of the fields,
// and before it takes the next batch.
type Batch struct {
	// Restore, if set, replaces the state of the state machine. It comes first, so that a snapshot
	// which the state machine rejects never reaches the disk.
	Restore   *Snapshot
	Update              // make it durable, then call Saved
	Messages  []Message // send them
	Committed []Entry   // apply the commands among them
	// Capture, if set, requests a snapshot of the current state. The caller fills in State and
	// passes the snapshot to Captured.
	Capture  *Snapshot
	Outcomes []Outcome // report them to the waiting clients
	// Transfers is nil unless snapshots are stored. Its work may finish after later batches.
	Transfers *Transfers
	// Offer, if set, is a snapshot from the leader. The caller restores the state machine from it,
	// now or later, and then calls Restored. It is set only after OfferSnapshots. The batch's
	// Committed and Outcomes come before the restore, and those of later batches after it.
	Offer *Snapshot
	// SendFirst says that the messages may go out before the update is durable.
	SendFirst bool
}

// Empty reports whether there is nothing to do.
func (b *Batch) Empty() bool {
	return b.Update.Empty() && len(b.Messages) == 0 && b.Restore == nil && len(b.Committed) == 0 &&
		b.Capture == nil && b.Transfers == nil && len(b.Outcomes) == 0 && b.Offer == nil
}

// New returns a node that resumes from the state in its storage. The caller initializes the state
// machine from the saved snapshot.
func New(settings Settings, saved Saved, now time.Duration) (*Node, error) {
	if err := cmp.Or(settings.Validate(), saved.check()); err != nil {
		return nil, err
	}
	n := &Node{r: newReplica(settings.withDefaults(), saved, now)}
	n.mu.Lock()
	defer n.unlock() // logs the initial role
	return n, nil
}

// Step handles a message. If no correct node can have sent it, Step returns an error and changes
// nothing. A message for another incarnation of the node's name is dropped without an error.
// After a [ConflictError] the node has failed, as after Fail.
func (n *Node) Step(now time.Duration, m Message) error {
	n.lockAt(now)
	defer n.unlock()
	if n.failed != nil {
		return nil
	}
	if n.r.isForOtherIncarnation(&m) {
		return nil
	}
	if far := n.r.Term + maxJump; m.Term > far { // only raise the term, by at most maxJump
		m = Message{From: m.From, To: m.To, Term: far, Body: core.StaleReply{}}
	}
	if err := n.r.check(&m); err != nil {
		return err
	}
	if err := n.r.committed.check(m.Message); err != nil {
		n.failed = ErrUnknown
		n.r.endAll(ErrUnknown)
		return err
	}
	n.r.step(&m)
	return nil
}

// Tick fires the expired timers, and returns the time of the next call if no input comes first.
// Take and Saved do not bring that time forward.
func (n *Node) Tick(now time.Duration) time.Duration {
	n.lockAt(now)
	defer n.unlock()
	if n.failed != nil {
		return math.MaxInt64 // never
	}
	n.r.tick()
	return n.r.next()
}

// Take returns the work that has accumulated since the last call.
func (n *Node) Take(now time.Duration) (b Batch) {
	n.mu.Lock()
	defer n.unlock()
	if n.failed == nil && !n.idle {
		n.r.Now = max(n.r.Now, now)
		n.idle = true
		n.r.take(&b)
	}
	b.Outcomes, n.r.outcomes = n.r.outcomes, nil
	return b
}

// Saved tells the node that the update of a batch is durable. Its own copy of the entries now
// counts toward a majority.
func (n *Node) Saved(b Batch) {
	n.mu.Lock()
	defer n.unlock()
	commit := n.r.Commit
	told := n.r.earlyCommit.reportedSynced()
	n.r.saved(&b.Update)
	n.idle = n.idle && n.r.Commit == commit && n.r.earlyCommit.reportedSynced() == told &&
		b.Update.Snapshot == nil
}

// Fail takes the node out of the cluster after a batch could not be processed, because the storage
// may lack state on which its messages would depend. The node stops sending messages. Pending and
// future requests fail with ErrUnknown.
func (n *Node) Fail() { n.end(ErrUnknown) }

// Close fails all pending requests, and refuses new ones.
func (n *Node) Close() { n.end(ErrUnavailable) }

func (n *Node) end(err error) {
	n.mu.Lock()
	defer n.unlock()
	n.failed = err
	n.r.endAll(err)
}

// lockAt takes the mutex for an input, and sets the clock, which never goes back.
func (n *Node) lockAt(now time.Duration) {
	n.mu.Lock()
	n.r.Now = max(n.r.Now, now)
	n.idle = false
}

// submit assigns a ticket to a request and accepts it, or fails it at once if it cannot be served.
func (n *Node) submit(now time.Duration, size int, invalid error, accept func(Ticket)) Ticket {
	n.lockAt(now)
	defer n.unlock()
	r := n.r
	r.lastTicket++
	if r.lastTicket%ticketsPerRun == 0 {
		// The tickets have run out. The next batch stores a new run before it sends any.
		r.run = uint64(r.lastTicket / ticketsPerRun)
	}
	if err := cmp.Or(n.failed, invalid, r.refusal(size)); err != nil {
		r.outcomes = append(r.outcomes, Outcome{Ticket: r.lastTicket, Err: err})
	} else {
		r.requests++
		r.bytes += size
		accept(r.lastTicket)
	}
	return r.lastTicket
}

// end reports the outcome of a request that submit has accepted.
func (r *replica) end(o Outcome, size int) {
	r.requests--
	r.bytes -= size
	r.outcomes = append(r.outcomes, o)
}
