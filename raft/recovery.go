package raft

import (
	"fmt"
	"log/slog"
	"slices"
	"strings"

	"maelraft/raft/core"
)

// A node that starts on an empty storage may be new, or may have forgotten its votes and the
// entries that it acknowledged. Unless Settings.Start says that it is new, it recovers in two steps
// before it votes. DIVERGENCE.md has the argument, under "A node with an empty storage".
//
//  1. It asks the other voters for their terms and logs (recovery_poll.go), and ignores all other
//     messages. It then moves to a term in which nothing that it has forgotten counts.
//  2. It follows a leader, but takes no part in elections or reads, until its log has an entry of
//     that term or a later one. If instead all voters have empty logs at one time, the cluster is
//     new, and it stops waiting.
//
// In a new cluster, no node campaigns until all voters have stopped waiting (awaitsInitialVoters).

// recoveringVote is the format of the vote that a recovering node stores, with recovery.index.
// Every storage keeps the vote, so a restart does not end the wait.
const recoveringVote = "(recovering to %d)"

// IsRecovering reports whether a vote is that of a node which has started on an empty storage, and
// may not vote yet.
func IsRecovering(vote NodeID) bool { return strings.HasPrefix(string(vote), "(recovering ") }

type recovery struct {
	waits bool
	term  Term  // the term that the first step has chosen; zero until then
	index Index // a node without a vote also needs the log up to here, which shows that it has none
	poll  poll
	// unreadyVoters are the other voters of a new cluster that may still be recovering.
	unreadyVoters []NodeID
}

// startRecovery makes a node wait if its storage is empty, or shows an unfinished recovery.
func (r *replica) startRecovery(saved Saved) {
	isEmpty := saved.Lives == 0 && saved.Term == 0
	if !isEmpty && !IsRecovering(saved.VotedFor) {
		if r.settings.Start == UnknownStart && saved.Term > 0 {
			r.awaitInitialVoters() // in case it has found the cluster new in an earlier run
		}
		return
	}
	r.VotedFor = ""
	if saved.Term == 0 && r.hasNothingToForget() {
		return
	}
	r.recovery = recovery{waits: true, term: saved.Term, poll: newPoll(r.Config)}
	_, _ = fmt.Sscanf(string(saved.VotedFor), recoveringVote, &r.recovery.index) // zero if empty
	r.markRecovery()
	r.ElectionAt = max(r.Now, 1) // the timer starts each round of the poll
	r.log(slog.LevelInfo, "this node has started without data, and does not vote yet")
}

// hasNothingToForget reports whether a node with an empty storage may take itself for a new one. A
// sole initial voter has no node to ask.
func (r *replica) hasNothingToForget() bool {
	if r.settings.Start == UnknownStart {
		return slices.Equal(r.Config.Voters, []NodeID{r.ID})
	}
	return r.settings.Start == FirstStart
}

// isRecovering reports whether the node may have forgotten a vote or an entry.
func (r *replica) isRecovering() bool { return r.recovery.waits }

// hasRecoveryTerm reports whether the node has taken the first step in this run, or has resumed
// the second. That stays so after the recovery has ended.
func (r *replica) hasRecoveryTerm() bool { return r.recovery.term > 0 }

// markRecovery must follow each change of the term, which clears the vote.
func (r *replica) markRecovery() {
	if r.recovery.waits {
		r.VotedFor = NodeID(fmt.Sprintf(recoveringVote, r.recovery.index))
	}
}

// screenForRecovery lets the recovery act on a message before the core does. It reports whether the
// node may go on to handle the message.
func (r *replica) screenForRecovery(m core.Message) (proceeds bool) {
	r.finishIfCaughtUp()
	switch body := m.Body.(type) {
	case RecoveryRequest:
		r.handleRecoveryRequest(m, body)
		return false
	case RecoveryReply:
		r.handleRecoveryReply(m, body)
		return false
	case core.VoteRequest, PreVoteRequest, PreVoteReply:
		r.recordReadyVoter(m.From)
		r.askSender(m.From)
		return !r.recovery.waits
	case ReadRequest:
		if r.recovery.waits && body.Round > maxPing {
			r.askSender(m.From)
			return false // the end of its log may omit what it has helped to commit
		}
	}
	r.askSender(m.From)
	// Before the first step ends, the sender may be a leader that the node has helped to depose.
	return !r.recovery.waits || r.hasRecoveryTerm()
}

// advanceRecovery takes the steps that the replies so far allow.
func (r *replica) advanceRecovery() {
	v := &r.recovery
	if !r.hasRecoveryTerm() {
		v.term, v.index = v.poll.target(r.ID, r.mayFound())
		if !r.hasRecoveryTerm() {
			r.askVoters()
			return
		}
		r.causes.recordDecision("start of this node without data")
		r.adoptTerm(r.ID, v.term)
		v.poll.startPass()
		if used := Ticket(v.poll.leader.Seq); used >= r.firstTicket {
			r.skipForgottenTickets(used) // this leader stays, and ignores the lower ones
		}
	}
	if r.mayFound() && v.poll.showsEmptyLogs(r.ID, v.term) {
		if v.poll.confirmsEarlierPass(r.ID) {
			r.found()
			return
		}
		v.poll.startPass()
	}
	r.askVoters()
}

// adoptTerm makes the node a follower in a term, if that is later than its own.
func (r *replica) adoptTerm(from NodeID, term Term) {
	if term > r.Term {
		r.Core.Step(core.Message{From: from, To: r.ID, Term: term, Body: core.StaleReply{}})
		r.markRecovery()
	}
}

// mayFound reports whether the cluster of a recovering node may still turn out to be new.
func (r *replica) mayFound() bool {
	if r.settings.Start == Restart {
		return false // all nodes may have lost their data
	}
	return r.Log.Last() == 0 && r.Config.Votes(r.ID)
}

// found ends the recovery in a new cluster.
func (r *replica) found() {
	r.finishRecovery("the cluster is new, so this node votes")
	r.awaitInitialVoters()
	r.ResetElectionTimer()
	r.scheduleFirstPreVote()
}

// finishIfCaughtUp ends the recovery once the storage has an entry of its term, or of a later one.
func (r *replica) finishIfCaughtUp() {
	if !r.recovery.waits || !r.hasRecoveryTerm() {
		return
	}
	if r.Log.Base > r.snapshots.newestIndex() {
		return // the log starts from a leader's snapshot that is not stored yet
	}
	term, _ := r.Log.Term(r.Log.Durable)
	if term >= r.recovery.term && r.Log.Durable >= r.recovery.index {
		r.finishRecovery("this node has the leader's log, so it votes")
	}
}

func (r *replica) finishRecovery(message string) {
	r.recovery.waits = false
	r.recovery.poll = poll{}
	r.VotedFor = ""
	r.log(slog.LevelInfo, message, "term", r.Term)
}

// awaitInitialVoters keeps the node from campaigning until all other voters have recovered.
func (r *replica) awaitInitialVoters() {
	r.recovery.unreadyVoters = except(r.Config.Voters, []NodeID{r.ID})
}

// recordReadyVoter records that a node takes part in elections, and so is not recovering.
func (r *replica) recordReadyVoter(id NodeID) {
	r.recovery.unreadyVoters = except(r.recovery.unreadyVoters, []NodeID{id})
}

// awaitsInitialVoters reports whether the first election of a new cluster must wait. A voter that
// is still recovering would then find entries, and would have to wait for a second election.
func (r *replica) awaitsInitialVoters() bool {
	return len(r.recovery.unreadyVoters) > 0 && r.Log.Last() == 0
}

// fillRecovery sets the fields of a Status that describe the recovery.
func (r *replica) fillRecovery(s *Status) {
	v := &r.recovery
	if r.awaitsInitialVoters() {
		s.Awaited = slices.Clone(v.unreadyVoters)
	}
	if !r.needsRecoveryReplies() {
		return
	}
	if !r.hasRecoveryTerm() || !v.poll.hasSeenEntries() {
		s.Awaited = v.poll.missing(r.ID, v.term)
	}
	s.Configuration.Addresses = v.poll.newest.Config.Addresses // the network needs them for the poll
}
