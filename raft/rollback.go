package raft

import (
	"log/slog"
	"math/rand/v2"

	"maelraft/raft/core"
)

// A node must not start from an old copy of its storage, such as a snapshot of its virtual machine:
// it has forgotten votes and acknowledgements, and cannot know that. Like a node that has lost its
// storage (recovery.go), it also reuses a range of tickets, and could take the entry of a forgotten
// request for the result of a new one.
//
// So each start begins at a random place in its range, and notices the entries from another place.
// A driver.Driver draws that place anew, whatever the seed. A node without one is deterministic,
// and the same seed gives it the same place. It still notices the entries that a leader has shown
// to exist before the node sent its first command. No deterministic node can notice all, because a
// network that repeats old messages can give it the same inputs as in the forgotten run.

type rollback struct {
	*base

	nonce    uint64 // chooses the place together with the seed
	wasEmpty bool   // the storage had nothing when the node started
	// The leader of the term earlierTerm had the entries up to earlierIndex before the node sent a
	// command. Both stay as they are once hasSent is set.
	earlierTerm  Term
	earlierIndex Index
	hasSent      bool
}

func (b *rollback) restore(saved Saved) { b.wasEmpty = saved.Term == 0 }

// SetNonce moves the tickets of a node that has had no input yet to another place in their range.
// With a new nonce at each start, a node does not repeat the tickets of a run that it has forgotten.
func (n *Node) SetNonce(nonce uint64) {
	n.mu.Lock()
	defer n.unlock()
	n.r.rollback.nonce = nonce
	n.r.beginRun(n.r.run)
}

// beginTickets takes further tickets from the range of a run, which the next batch stores as used.
func (r *replica) beginTickets(run uint64) {
	seed := r.settings.Seed ^ r.rollback.nonce
	place := rand.New(rand.NewPCG(seed, run)).Uint64N(ticketsPerRun / 2)
	r.run = run
	r.lastTicket = Ticket(run*ticketsPerRun + place)
	r.firstTicket = r.lastTicket + 1
}

// recordLeadersLog records how far a message of the current term shows the leader's log to reach.
func (b *rollback) recordLeadersLog(m core.Message) {
	request, ok := m.Body.(core.AppendRequest)
	if !ok || b.hasSent {
		return
	}
	if b.earlierTerm < b.Term {
		b.earlierTerm, b.earlierIndex = b.Term, 0
	}
	last := request.PrevIndex + Index(len(request.Entries))
	b.earlierIndex = max(b.earlierIndex, last, request.Commit)
}

// recordSend must be called when the node sends a command to the leader.
func (b *rollback) recordSend() { b.hasSent = true }

// precedesCommands reports whether an entry existed before the node sent its first command.
func (b *rollback) precedesCommands(e *Entry) bool {
	if !b.hasSent || e.Term < b.earlierTerm {
		return true
	}
	return e.Term == b.earlierTerm && e.Index <= b.earlierIndex
}

// isForgotten reports whether the node has used the ticket of one of its entries, but neither since
// it started nor in a run that its storage knows of.
func (r *replica) isForgotten(e *Entry) bool {
	switch t := Ticket(e.Request.Seq); {
	case t < r.firstTicket:
		return t/ticketsPerRun == r.firstTicket/ticketsPerRun
	case t > r.lastTicket:
		return t < maxNumber
	}
	return r.rollback.precedesCommands(e)
}

// skipForgottenTickets moves to tickets beyond a forgotten one, because the leader ignores lower
// ones. It ends the pending proposals for the same reason.
func (r *replica) skipForgottenTickets(forgotten Ticket) {
	start := "started from an old copy of its data"
	if r.rollback.wasEmpty {
		start = "restarted without its data" // and its caller has claimed a first start
	}
	if !r.hasRecoveryTerm() { // a recovery makes up for what the node has forgotten
		r.log(slog.LevelWarn, "this node has "+start+", and may have forgotten votes and "+
			"acknowledgements: remove it from the cluster, and add an empty node")
	}
	r.endProposals(ErrUnavailable, func(proposal) bool { return true })
	r.beginTickets(uint64(max(forgotten, r.lastTicket)/ticketsPerRun) + 1)
}
