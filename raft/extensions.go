package raft

import (
	"cmp"
	"slices"
	"time"

	"maelraft/raft/core"
)

// This file connects the extensions to the Raft of package core, and fixes the order in which they
// act. When one extension depends on the state of another, it calls a function of this file.

// replica is the Raft of the paper with all extensions. Nothing in it takes a lock.
type replica struct {
	*core.Core
	settings   Settings
	lastTicket Ticket
	requests   int              // how many are pending at this node
	bytes      int              // their total size
	changes    []acceptedChange // at the leader: accepted and not started

	// For the next batch:
	lives    uint64   // zero if it has not changed
	members  []NodeID // the initial voters; nil if the storage has them
	outcomes []Outcome

	logLines []logLine // for the log handler, after the mutex is released

	proposals   proposals
	reads       reads
	membership  membership
	snapshots   snapshots
	preVote     preVote
	timing      timing
	lag         lag
	transfer    transfer
	lease       lease
	earlyCommit earlyCommit
}

// Message is what nodes send to each other.
type Message struct {
	core.Message
	Stamp       Stamp
	Promise     Promise
	EarlyCommit bool  // the leader wants it: earlycommit.go
	Told        Index // how far the leader has synced the entries that it sent early
	Wanted      bool  // the leader wants this election: transfer.go
	Quiet       bool  // if it succeeds, it need not be answered: thrifty.go
}

func newReplica(settings Settings, saved Saved, now time.Duration) *replica {
	r := &replica{settings: settings, lives: saved.Lives + 1}
	initial := Configuration{Voters: r.initialVoters(saved)}
	r.Core = core.New(settings.ID, initial, saved.HardState, settings.Seed)
	r.Now = now
	r.lastTicket = Ticket(r.lives * ticketsPerLife)
	r.Extension = r
	r.timing.Mean, r.timing.newest = unmeasured, map[NodeID]arrival{}
	r.reads.last = uint64(r.lastTicket) // late replies to an earlier incarnation match no round
	r.lease.restore(saved, now)

	// The snapshot comes first, because the entries continue from it.
	if s := saved.Snapshot; s.Index > 0 {
		r.snapshots.newest = s
		r.skipTo(s)
	}
	r.Load(saved.Entries)

	// The timer is drawn from the timeouts, and beginElections adjusts it in a new cluster.
	r.setTimeouts()
	r.ResetElectionTimer()
	r.beginElections()

	r.RoleChanged() // initializes the state of the first role, which needs the log
	return r
}

// initialVoters returns the voters that precede the log. The stored ones take precedence: a node
// that restarted with other voters could form a second cluster with the same log. If the storage
// has none, the first batch records Settings.Members.
func (r *replica) initialVoters(saved Saved) []NodeID {
	if len(saved.Members) == 0 {
		r.members = r.settings.Members
		return r.settings.Members
	}
	stored := slices.Clone(saved.Members)
	r.logIgnoredMembers(r.settings.Members, stored)
	return stored
}

// step handles a message.
func (r *replica) step(m Message) {
	// These act on messages of any term, even ignored ones: each measures a round trip, and a
	// removed node sends nothing but vote requests, possibly of an old term.
	r.measure(m)
	r.recordResponse(m.From)
	r.handleNotMember(m.Message)
	r.notifyNonMember(m.Message)

	// This precedes the core, which would adopt the candidate's term. A candidate that cannot win
	// would then still depose the leader (thesis §4.2.3).
	if _, ok := m.Body.(core.VoteRequest); ok && r.ignoresCandidates() && !m.Wanted {
		return
	}

	// The core settles the term, so the extensions handle only messages of the current one.
	r.Core.Step(m.Message)
	if m.Term == r.Term {
		r.handle(m.Message)
	}

	// keepQuiet withdraws the last message in the outbox, so nothing else may be sent before it.
	r.keepQuiet(m)
	if !m.Quiet {
		r.acknowledgeToProposers(m.Message)
	}

	// These need the log and the leader as the message has left them. A change of role would also
	// reset what they record.
	r.noteAcknowledgement(m)
	r.handlePromise(m)
}

// tick does what is due at some time, whatever else happens.
func (r *replica) tick() {
	// This precedes the core and resets the timer, so the core never starts an election itself.
	if r.ElectionIsDue() {
		r.handleElectionTimeout()
	}
	r.Tick()
	r.checkQuorum() // before the leader's duties, which a leader that steps down no longer has

	r.sampleLogEnd() // before dropRemovedPeers, which reads the sample
	r.dropRemovedPeers()
	r.probeWitness()

	// Deadlines depend on nothing above.
	r.endProposals(ErrUnavailable, func(q proposal) bool { return r.Now >= q.deadline })
	r.endReads(ErrUnavailable, func(_ *readRound, q read) bool { return r.Now >= q.deadline })
}

// handleElectionTimeout starts a pre-vote in place of the election, or waits for another timeout.
func (r *replica) handleElectionTimeout() {
	switch {
	case r.lease.binds(r.Now):
		r.ResetElectionTimer() // it has promised not to vote, even for itself
	case !r.Config.Member(r.ID) && !r.electable():
		r.ResetElectionTimer() // it has not been added yet, or its removal is committed
	default:
		// A learner or witness cannot win, but the replies tell it if it has been removed.
		r.startPreVote()
	}
}

// take lets each extension do what follows from the latest inputs, and returns what is to be done.
func (r *replica) take() Batch {
	// Applied advances first, because most rules below depend on it. Requests that have succeeded
	// finish before a removed node fails the rest.
	committed := r.TakeCommitted()
	r.finishProposals(committed)
	r.dismiss()

	r.forgetSentSnapshots() // before sendSnapshots, which may start over with a newer one

	// A round starts before it is checked, so a leader with a lease serves a read in this batch.
	// Both precede new entries, for which the reads would otherwise wait.
	r.sendReadRequests()
	r.endReads(nil, func(round *readRound, _ read) bool { return r.readable(round) })

	// Each of these may give the next one work: the leader accepts its own change, starts it, takes
	// a step, and transfers its leadership if it has been removed.
	r.sendProposals()
	r.startNextChange()
	r.continueMembershipChange()
	r.continueTransfer()

	// The log and the peers are final now. These tell the core what to send to whom.
	r.holdWitnessesBack()
	r.holdEntriesBack()
	r.sendSnapshots()

	// The core builds its AppendRequests. Nothing has been committed since TakeCommitted, because
	// only messages and disk writes commit. Stripping comes last, so that no repeated entry brings
	// a command to a witness.
	b := r.Core.TakeBatch()
	r.repeatUnacknowledged(b.Messages)
	r.stripForWitnesses(b.Messages)

	// The lease marker shares a batch with the promises that it covers.
	batch := Batch{
		Update: Update{
			HardState: b.HardState, Entries: b.Entries,
			Lives: r.lives, Members: r.members, LeaseFree: r.takeLeaseFree(),
		},
		Messages: r.envelopes(b.Messages), Committed: committed,
	}
	r.lives, r.members, r.Outbox = 0, nil, b.Messages[:0] // they have been copied

	batch.SendFirst = r.needNotWait(&batch) // needs the final messages and update
	r.takeSnapshots(&batch)
	r.logBatch(&batch) // after takeSnapshots, which sets Restore
	return batch
}

// envelopes adds to messages what extensions say with each.
func (r *replica) envelopes(messages []core.Message) []Message {
	out := make([]Message, len(messages))
	for i, m := range messages {
		out[i].Message = m
		out[i].Stamp = r.stamp(m)
		out[i].Promise = r.promise(m)
		out[i].EarlyCommit, out[i].Told = r.followersCommit(), r.earlyCommit.told
		out[i].Quiet = r.waivesAnswer(m)
		out[i].Wanted = r.transfer.wanted
	}
	return out
}

// saved notes that an update is durable.
func (r *replica) saved(u Update) {
	r.EntriesSaved(u.Entries) // first: the next two count the node's own copy as durable
	r.commitEarly()
	r.tellProposers(u.Entries)
	if u.Snapshot != nil {
		r.compact(*u.Snapshot) // only now may the entries that it replaces go (§7)
	}
}

// endAll ends every request, because the node will do nothing more for it.
func (r *replica) endAll(err error) {
	r.endProposals(err, func(proposal) bool { return true })
	r.endReads(err, func(*readRound, read) bool { return true })
}

// next returns when there may be something to do that no input brings about.
func (r *replica) next() time.Duration {
	if r.Leading() != nil || r.requests > 0 {
		return r.Now + min(r.Heartbeat/8, 10*time.Millisecond) // no deadline is noticed later than that
	}
	return r.ElectionAt
}

// RoleChanged implements core.Extension. It resets all that is valid in one role only, in any
// order. The node's own promises stay: they bind it in every role and term.
func (r *replica) RoleChanged() {
	r.changes = nil
	r.proposals.sent, r.proposals.underWay, r.proposals.taken = 0, 0, map[NodeID]uint64{}
	r.membership.change = nil
	r.snapshots.incoming, r.snapshots.outgoing = nil, map[NodeID]*outgoing{}
	r.preVote.granted = nil
	r.resetLag()
	r.transfer = transfer{}
	r.lease.given, r.lease.until = Promise{}, map[NodeID]time.Duration{}
	r.startEarlyCommit()
	r.logRole()
}

// handle passes a message of the current term to the extensions. Each has message types of its own.
// handlePreVote follows handleSnapshot, because it ends a pre-vote if the node has found a leader.
func (r *replica) handle(m core.Message) {
	r.handleProposal(m)
	r.handleRead(m)
	r.handleSnapshot(m)
	r.handlePreVote(m)
	r.handleTransfer(m)
}

// What one extension needs to know from the others:

// mayCampaign reports whether the node may start an election that the leader has not asked for.
func (r *replica) mayCampaign() bool { return r.electable() && !r.lease.binds(r.Now) }

// ignoresCandidates reports whether the node refuses to vote for any candidate at present.
func (r *replica) ignoresCandidates() bool { return r.LeaderID() != "" || r.lease.binds(r.Now) }

// mayAppend reports whether the leader may append commands and changes: not during a transfer.
func (r *replica) mayAppend() bool { return !r.transfer.inProgress() }

// holdsLease reports whether the node knows, without asking, that it is the only leader.
func (r *replica) holdsLease() bool {
	if r.Leading() == nil || !r.settings.Leases {
		return false
	}
	if r.transfer.inProgress() {
		return false // nodes vote for the target in spite of their promises
	}
	return r.Now < r.leasedUntil()
}

// followersCommit reports whether followers commit entries too, and perhaps before the leader does.
func (r *replica) followersCommit() bool { return r.earlyCommit.isOn }

// decidesWith reports whether the leader commits with one other node, and tells it so.
func (r *replica) decidesWith(id NodeID) bool {
	if r.earlyCommit.isOn {
		return false // followers commit without being told
	}
	if r.settings.Leases {
		return false // reads under the lease would have to wait for what the other node commits
	}
	if !r.hasCommittedConfig() || id == r.ID || !r.Config.Votes(id) {
		return false
	}
	return r.Config.Quorum(func(voter NodeID) bool { return voter == id || voter == r.ID })
}

// toldOthers returns up to where others may have committed what the leader has not.
func (r *replica) toldOthers() Index { return r.earlyCommit.told }

// noteEnd notes that a node has the leader's log up to an index.
func (r *replica) noteEnd(id NodeID, i Index) { r.noteMatch(id, i) }

// heardAt returns when a node was last heard: zero if never, or not since its silence.
func (r *replica) heardAt(id NodeID) time.Duration { return max(0, r.timing.newest[id].at) }

// noteSilence notes that a node has not answered in time.
func (r *replica) noteSilence(id NodeID) { delete(r.timing.newest, id) }

// isAskedFirst reports whether a node is asked at once when a majority has to answer.
func (r *replica) isAskedFirst(id NodeID) bool { return !r.isSpared(id) }

// replyTime returns how long nearly all answers take at most, as far as the node knows.
func (r *replica) replyTime() time.Duration { return min(r.ElectionTimeout, r.timing.most()) }

// delaysAreSteady reports whether all answers take about the same time.
func (r *replica) delaysAreSteady() bool {
	return r.timing.Deviation <= max(r.timing.Mean/8, time.Millisecond)
}

// resignLeadership has a removed leader transfer its leadership, or step down if no node is ready.
func (r *replica) resignLeadership() {
	if r.isNewLeader() {
		return // it does not know yet which nodes are caught up
	}
	if refused := r.startTransfer(""); refused != "" {
		r.StepDown()
	}
}

// checkBody refuses messages that no correct node can have sent.
func (r *replica) checkBody(m core.Message) error {
	return cmp.Or(r.checkCore(m), r.checkProposal(m), r.checkChunk(m))
}

// describe adds to a status what extensions know.
func (r *replica) describe(s *Status) {
	s.Snapshot = r.snapshots.newest.Index
	s.RoundTrip, s.MeasuredAt = r.timing.RoundTrip, r.timing.measuredAt
}

// reveal does the same for tests.
func (r *replica) reveal(v *View) {
	v.Newest = r.snapshots.newest
	if r.holdsLease() {
		v.LeasedUntil = r.leasedUntil()
	}
}

// refusal returns why the node rejects a request of the given size, or nil. The causes that no
// retry at this node can overcome come first.
func (r *replica) refusal(size int) error {
	if size > min(r.settings.MaxRequestBytes-perRequest, maxCommandBytes) {
		return ErrTooLarge
	}
	if !r.serves() {
		return ErrNotServing
	}
	pending := r.bytes + r.requests*perRequest
	if pending+size+perRequest > r.settings.MaxRequestBytes || r.logIsFull() {
		return ErrOverloaded
	}
	return nil
}

// serves reports whether the node takes requests from clients, as a member that has the state.
func (r *replica) serves() bool {
	return r.Config.Member(r.ID) && !r.Config.Witness(r.ID) && !r.membership.outside
}

// isRemoved reports whether the node is no member, and knows that this is committed.
func (r *replica) isRemoved() bool { return r.Applied >= r.Config.Index && !r.Config.Member(r.ID) }

// dismiss ends all requests of a node that has been removed, or has become a witness.
func (r *replica) dismiss() {
	if r.isRemoved() || r.Config.Witness(r.ID) {
		r.endAll(ErrNotServing)
	}
}

// hasCommittedConfig reports whether the node leads, and knows its configuration to be committed.
// It must have committed an entry of its own term: until then, an uncommitted configuration of an
// earlier leader could still win.
func (r *replica) hasCommittedConfig() bool {
	return r.Leading() != nil && r.AppliedTerm() == r.Term && r.Applied >= r.Config.Index
}

// insteadOfLog returns a message that stands for everything committed, and has no state.
func (r *replica) insteadOfLog() any {
	return InstallSnapshot{Index: r.Applied, Term: r.AppliedTerm(), Config: *r.ConfigAt(r.Applied)}
}

// skipTo replaces the log by a snapshot.
func (r *replica) skipTo(s Snapshot) {
	r.endProposals(ErrUnavailable, r.mayBeInLog) // a snapshot does not show which commands have led to it
	r.Restore(s.Index, s.Term, &s.Config)
}
