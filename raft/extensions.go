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
	lives      uint64    // for the next batch; zero if it has not changed
	members    []NodeID  // the initial voters, for the next batch; nil if the storage has them
	logLines   []logLine // for the log handler, after the mutex is released
	lastTicket Ticket
	requests   int           // that wait here
	bytes      int           // that they take
	outcomes   []Outcome     // for the next batch
	changes    []takenChange // that have not begun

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
	Told        Index // up to where the leader has on disk what it sent first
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
	r.reads.last = uint64(r.lastTicket) // late answers to an earlier life count for nothing
	r.lease.restore(saved, now)
	if s := saved.Snapshot; s.Index > 0 {
		r.snapshots.newest = s
		r.skipTo(s)
	}
	r.Load(saved.Entries)
	r.setTimeouts()
	r.ResetElectionTimer()
	r.beginElections()
	r.RoleChanged()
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

// step handles a message. If the node ignores a candidate, it ignores even its term. Otherwise the
// candidate could not win, and yet it would depose the leader.
func (r *replica) step(m Message) {
	r.measure(m)
	r.meetStranger(m.Message)
	if _, ok := m.Body.(core.VoteRequest); ok && r.ignoresCandidates() && !m.Wanted {
		return
	}
	r.Core.Step(m.Message)
	if m.Term == r.Term {
		r.handle(m.Message)
	}
	r.keepQuiet(m)
	if !m.Quiet {
		r.acknowledgeToProposers(m.Message)
	}
	r.noteAcknowledgement(m)
	r.notePromise(m)
}

// tick does what is due at some time, whatever else happens.
func (r *replica) tick() {
	if r.ElectionIsDue() && !r.mayStand() && (r.lease.binds(r.Now) || !r.Config.Member(r.ID)) {
		r.ResetElectionTimer()
	}
	if r.ElectionIsDue() {
		r.startPreVote() // in place of the election; a learner may hear that it is no member
	}
	r.Tick()
	r.checkQuorum()
	r.markLog()
	r.forgetDeparted()
	r.greetWitness()
	r.endProposals(ErrUnavailable, func(q proposal) bool { return r.Now >= q.deadline })
	r.endReads(ErrUnavailable, func(_ *readRound, q read) bool { return r.Now >= q.deadline })
}

// take lets each extension do what follows from the latest inputs, and returns what is to be done.
func (r *replica) take() Batch {
	committed := r.TakeCommitted() // which ends some requests
	r.finishProposals(committed)
	r.dismiss()

	// What there is to do next:
	r.forgetSentSnapshots()
	r.askForReads()
	r.endReads(nil, func(round *readRound, _ read) bool { return r.readable(round) })
	r.sendProposals()
	r.beginChange()
	r.continueChange()
	r.continueTransfer()
	r.holdWitnessesBack()
	r.holdEntriesBack()
	r.sendSnapshots()

	// What the node wants done, with some changes to its messages. Nothing has been committed since
	// TakeCommitted, for only messages and disks bring that about.
	b := r.Core.TakeBatch()
	r.repeatUnacknowledged(b.Messages)
	r.stripForWitnesses(b.Messages)
	batch := Batch{
		Update: Update{
			HardState: b.HardState, Entries: b.Entries,
			Lives: r.lives, Members: r.members, LeaseFree: r.takeLeaseMarker(),
		},
		Messages: r.envelopes(b.Messages), Committed: committed,
	}
	r.lives, r.members, r.Outbox = 0, nil, b.Messages[:0] // they have been copied
	batch.SendFirst = r.needNotWait(&batch)
	r.takeSnapshots(&batch)
	r.logBatch(&batch)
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
	r.EntriesSaved(u.Entries)
	r.commitEarly()
	r.tellProposers(u.Entries)
	if u.Snapshot != nil {
		r.compact(*u.Snapshot)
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

// RoleChanged implements core.Extension.
func (r *replica) RoleChanged() {
	r.changes = nil
	r.proposals.sent, r.proposals.underWay, r.proposals.taken = 0, 0, map[NodeID]uint64{}
	r.membership.change = nil
	r.snapshots.incoming, r.snapshots.outgoing = nil, map[NodeID]*outgoing{}
	r.preVote.granted = nil
	r.startMarks()
	r.transfer = transfer{}
	r.lease.given, r.lease.until = Promise{}, map[NodeID]time.Duration{}
	r.startEarlyCommit()
	r.logRole()
}

// handle takes in a message of the present term that is an extension's.
func (r *replica) handle(m core.Message) {
	r.handleProposal(m)
	r.handleRead(m)
	r.handleSnapshot(m)
	r.handlePreVote(m)
	r.handleTransfer(m)
}

// What one extension needs to know from the others:

// mayStand reports whether the node may start an election that the leader has not asked for.
func (r *replica) mayStand() bool { return r.electable() && !r.lease.binds(r.Now) }

// ignoresCandidates reports whether the node will not vote for anybody at present.
func (r *replica) ignoresCandidates() bool { return r.LeaderID() != "" || r.lease.binds(r.Now) }

// mayAppend reports whether the leader may append commands and changes: not during a transfer.
func (r *replica) mayAppend() bool { return !r.transfer.underWay() }

// leadsForSure reports whether the node knows, without asking, that it is the only leader.
func (r *replica) leadsForSure() bool {
	return r.Leading() != nil && r.settings.Leases && r.Now < r.leasedUntil() && !r.transfer.underWay()
}

// followersCommit reports whether followers commit entries too, and perhaps before the leader does.
func (r *replica) followersCommit() bool { return r.earlyCommit.isOn }

// decidesWith reports whether the leader commits with one other node, and tells it so.
func (r *replica) decidesWith(id NodeID) bool {
	pair := func(voter NodeID) bool { return voter == id || voter == r.ID }
	return !r.earlyCommit.isOn && !r.settings.Leases && r.hasCommittedConfig() &&
		id != r.ID && r.Config.Votes(id) && r.Config.Quorum(pair)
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

// stepAside has a leader that has been removed hand over, or step down if nobody is ready.
func (r *replica) stepAside() {
	if !r.isNewInOffice() && r.handOver("") != "" {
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
	if r.leadsForSure() {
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

// mayBegin reports whether the leader can begin with a change: it has led long enough to know who
// keeps up, and the configuration in force is committed and not joint; or there is nothing to do.
func (r *replica) mayBegin(ch Change) bool {
	return r.hasCommittedConfig() && !r.isNewInOffice() && len(r.Config.Outgoing) == 0 && r.mayAppend() || r.isLed(ch)
}

// hasCommittedConfig reports whether the node leads, and knows its configuration to be committed.
func (r *replica) hasCommittedConfig() bool {
	return r.Leading() != nil && r.AppliedTerm() == r.Term && r.Applied >= r.Config.Index
}

// change begins with what an operator wants, or refuses it.
func (r *replica) change(ch takenChange) {
	if ch.Kind == Lead {
		r.lead(ch.id, ch.Change)
		return
	}
	r.changeMembers(ch)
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
