package raft

import (
	"cmp"
	"math"
	"sync"
	"time"

	"maelraft/raft/core"
)

// Node is one member of a cluster, without goroutine, clock, disk or network. Its owner, which is
// package driver, gives it inputs, each with the time, and carries out what follows from them:
//
//	for every input:  Step, Propose, Read, Change, or Tick
//	then, until there is nothing left to do:
//	    b := Take(now)
//	    restore the state machine from b.Restore
//	    write and sync b.Update, then call Saved(b)
//	    send b.Messages
//	    apply b.Committed to the state machine
//	    note the state for b.Capture, and give it to Captured when it is written
//	    answer b.Outcomes
//
// All methods may be called by any goroutine. Each takes the one mutex, changes memory, and
// releases it. No user code runs under the mutex. now is the time since some fixed moment of this process.
type Node struct {
	mu     sync.Mutex
	r      *replica
	failed error // nothing leaves the node any more; requests end with this
	idle   bool  // nothing has happened since the last batch, which saves a tenth of a commit
}

// Batch is what the owner has to do, in the order of the fields, before it takes the next one.
type Batch struct {
	// Restore, if it is not nil, has a state for the state machine, in place of its own. It comes
	// first: what the state machine cannot read must not get to the disk.
	Restore   *Snapshot
	Update              // make them durable, and say so with Saved
	Messages  []Message // send them
	Committed []Entry   // apply the commands among them
	// Capture, if it is not nil, asks for the present state. When written, it goes to Captured.
	Capture  *Snapshot
	Outcomes []Outcome // tell those who wait
	// SendFirst says that the messages may go out before the update is durable.
	SendFirst bool
}

// Empty reports whether there is nothing to do.
func (b *Batch) Empty() bool {
	return b.Update.Empty() && len(b.Messages) == 0 && b.Restore == nil && len(b.Committed) == 0 &&
		b.Capture == nil && len(b.Outcomes) == 0
}

// New returns a node that goes on from its storage. Its state machine begins with the saved state.
func New(settings Settings, saved Saved, now time.Duration) (*Node, error) {
	if err := cmp.Or(settings.Validate(), saved.check()); err != nil {
		return nil, err
	}
	n := &Node{r: newReplica(settings.withDefaults(), saved, now)}
	n.mu.Lock()
	defer n.unlock() // logs the initial role
	return n, nil
}

// Step takes in a message. One that no correct node can have sent is refused, and changes nothing.
func (n *Node) Step(now time.Duration, m Message) error {
	n.lockAt(now)
	defer n.unlock()
	if n.failed != nil {
		return nil
	}
	if far := n.r.Term + maxJump; m.Term > far { // it says no more than that its sender is ahead
		m = Message{Message: core.Message{From: m.From, To: m.To, Term: far, Body: core.StaleReply{}}}
	}
	if err := n.r.check(m); err != nil {
		return err
	}
	n.r.step(m)
	return nil
}

// Tick does what is due, and returns when it wants to be called again if nothing else happens.
func (n *Node) Tick(now time.Duration) time.Duration {
	n.lockAt(now)
	defer n.unlock()
	if n.failed != nil {
		return math.MaxInt64 // never
	}
	n.r.tick()
	return n.r.next()
}

// Take returns what is to be done since the last call.
func (n *Node) Take(now time.Duration) Batch {
	n.mu.Lock()
	defer n.unlock()
	var b Batch
	if n.failed == nil && !n.idle {
		n.r.Now, n.idle = max(n.r.Now, now), true
		b = n.r.take()
	}
	b.Outcomes, n.r.outcomes = n.r.outcomes, nil
	return b
}

// Saved notes that the update of a batch is durable. Now the node counts among those that have it.
func (n *Node) Saved(b Batch) {
	n.mu.Lock()
	defer n.unlock()
	commit, told := n.r.Commit, n.r.toldOthers()
	n.r.saved(b.Update)
	n.idle = n.idle && n.r.Commit == commit && n.r.toldOthers() == told && b.Update.Snapshot == nil
}

// Fail takes the node out of the cluster, because a batch could not be carried out: it might not
// keep its promises any more. The node stops sending messages. Pending and future requests fail
// with ErrUnknown.
func (n *Node) Fail() { n.end(ErrUnknown) }

// Close ends all requests, and refuses new ones.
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
	n.r.Now, n.idle = max(n.r.Now, now), false
}

// ask gives a request a ticket, and takes it in, or ends it at once if it cannot be served.
func (n *Node) ask(now time.Duration, size int, wrong error, take func(Ticket)) Ticket {
	n.lockAt(now)
	defer n.unlock()
	r := n.r
	r.lastTicket++
	if r.lastTicket%ticketsPerLife == 0 { // then a life is written down before anybody hears of the number
		r.lives = uint64(r.lastTicket / ticketsPerLife)
	}
	if err := cmp.Or(n.failed, wrong, r.refusal(size)); err != nil {
		r.outcomes = append(r.outcomes, Outcome{Ticket: r.lastTicket, Err: err})
	} else {
		r.requests, r.bytes = r.requests+1, r.bytes+size
		take(r.lastTicket)
	}
	return r.lastTicket
}

// end ends a request that ask has taken in.
func (r *replica) end(o Outcome, size int) {
	r.requests, r.bytes = r.requests-1, r.bytes-size
	r.outcomes = append(r.outcomes, o)
}
