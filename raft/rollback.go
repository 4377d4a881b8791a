package raft

import (
	"log/slog"
	"math/rand/v2"
)

// A node must not start from an old copy of its storage, such as a snapshot of its virtual machine:
// it has forgotten votes and acknowledgements, and no rule can make up for that. It also reuses a
// range of tickets, and could take the entry of a forgotten request for the result of a new one. So
// each start begins at a random place in its range, and notices the entries from another place.

// beginTickets takes further tickets from the range of a run, which the next batch stores as used.
func (r *replica) beginTickets(run uint64) {
	place := rand.New(rand.NewPCG(r.settings.Seed, run)).Uint64N(ticketsPerRun / 2)
	r.run, r.lastTicket = run, Ticket(run*ticketsPerRun+place)
	r.firstTicket = r.lastTicket + 1
}

// isForgotten reports whether the node has used a ticket according to the log, but neither since it
// started nor in a run that its storage knows of.
func (r *replica) isForgotten(t Ticket) bool {
	isEarlier := t < r.firstTicket && t/ticketsPerRun == r.firstTicket/ticketsPerRun
	return isEarlier || t > r.lastTicket && t < maxNumber
}

// skipForgottenTickets moves to tickets beyond a forgotten one, because the leader ignores lower
// ones. It ends the pending proposals for the same reason.
func (r *replica) skipForgottenTickets(forgotten Ticket) {
	r.log(slog.LevelWarn, "this node has started from an old copy of its data, and may have "+
		"forgotten votes and acknowledgements: remove it from the cluster, and add an empty node")
	r.endProposals(ErrUnavailable, func(proposal) bool { return true })
	r.beginTickets(uint64(max(forgotten, r.lastTicket)/ticketsPerRun) + 1)
}
