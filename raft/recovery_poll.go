package raft

import (
	"errors"
	"maps"
	"slices"

	"maelraft/raft/core"
)

// The questions of a recovering node, and what follows from the replies (recovery.go). Every node
// replies, in any term, even if it is recovering itself.

// RecoveryRequest asks for the receiver's term and log, because the sender has an empty storage.
type RecoveryRequest struct {
	Nonce uint64 // differs for each start of the sender, and for each pass of its poll
}

// RecoveryReply is the reply to a RecoveryRequest. Its Message.Term is a part of it.
type RecoveryReply struct {
	Nonce     uint64 // as in the request
	Run       uint64 // differs for each start of the sender
	LastIndex Index
	LastTerm  Term
	Config    Configuration // the latest in the log
	// Recovering says that the sender may have forgotten terms and entries too.
	Recovering bool
	// NonVoter says that the sender leads, has committed Config and an entry of its term, and that
	// the receiver has no vote in Config.
	NonVoter bool
	// Seq is the last sequence number that the sender has accepted from the receiver as the leader.
	Seq uint64
}

// poll is what a recovering node has learned since it started.
type poll struct {
	// These have the highest term that each node has reported: in any reply, and in one without
	// Recovering.
	terms, intactTerms map[NodeID]Term

	// mayHaveEntries are the nodes whose logs must be empty in a new cluster: the initial voters,
	// each node that has reported entries, and the voters in its log. The voters of the newest log
	// are not enough, because it may be outdated, and name only the recovering node.
	mayHaveEntries []NodeID
	// A pass collects one report of an empty log from each of them, in as many rounds as that takes.
	// Its requests have their own nonce, so its replies are newer than all earlier ones.
	pass uint64
	// These have the term and the run of each node that has reported an empty log in this pass.
	emptyTerms       map[NodeID]Term
	emptyRuns        map[NodeID]uint64
	earlierEmptyRuns map[NodeID]uint64 // of the previous pass

	newest RecoveryReply // the one with the most up-to-date log
	// leader is the reply with NonVoter that has the highest term, which is leaderTerm.
	leader     RecoveryReply
	leaderTerm Term

	// A round asks each voter once, and once more if a message shows that the node is up.
	asked, prompted []NodeID
}

func newPoll(own *Configuration) poll {
	return poll{
		terms: map[NodeID]Term{}, intactTerms: map[NodeID]Term{},
		emptyTerms: map[NodeID]Term{}, emptyRuns: map[NodeID]uint64{},
		newest: RecoveryReply{Config: *own}, mayHaveEntries: own.Voters,
	}
}

func (p *poll) startRound() { p.asked, p.prompted = nil, nil }

// startPass discards the reports of empty logs, so that all voters must repeat them.
func (p *poll) startPass() {
	p.pass++
	p.earlierEmptyRuns = p.emptyRuns
	p.emptyRuns = map[NodeID]uint64{}
	p.emptyTerms = map[NodeID]Term{}
	p.startRound()
}

// record adds a reply to this pass's request.
func (p *poll) record(m core.Message, reply RecoveryReply) {
	p.terms[m.From] = max(p.terms[m.From], m.Term)
	if !reply.Recovering {
		p.intactTerms[m.From] = max(p.intactTerms[m.From], m.Term)
	}
	if reply.LastIndex > 0 {
		voters := with(reply.Config.Voters, reply.Config.Outgoing)
		p.mayHaveEntries = with(with(p.mayHaveEntries, voters), []NodeID{m.From})
	}
	if reply.LastIndex == 0 && m.Term >= p.emptyTerms[m.From] {
		p.emptyTerms[m.From] = m.Term
		p.emptyRuns[m.From] = reply.Run
	}
	isLonger := reply.LastTerm == p.newest.LastTerm && reply.LastIndex > p.newest.LastIndex
	if reply.LastTerm > p.newest.LastTerm || isLonger {
		p.newest = reply
	}
	if reply.NonVoter && m.Term > p.leaderTerm {
		p.leader, p.leaderTerm = reply, m.Term
	}
}

// otherVoters returns the voters of the newest configuration, except for the recovering node.
func (p *poll) otherVoters(self NodeID) []NodeID {
	g := &p.newest.Config
	return except(with(g.Voters, g.Outgoing), []NodeID{self})
}

// missing returns the other voters that have not reported the given term or a later one.
func (p *poll) missing(self NodeID, least Term) []NodeID {
	return slices.DeleteFunc(p.otherVoters(self), func(id NodeID) bool {
		term, hasReplied := p.terms[id]
		return hasReplied && term >= least
	})
}

// hasIntactQuorum reports whether nodes that have forgotten nothing, and have reported no later
// term than the given one, are a quorum. It knows of every leader and every change of voters.
func (p *poll) hasIntactQuorum(g *Configuration, most Term) bool {
	return g.Quorum(func(id NodeID) bool {
		term, hasReplied := p.intactTerms[id]
		return hasReplied && term <= most
	})
}

// target returns the term and the index that a node's log must reach. No forgotten vote or
// acknowledgement counts in that term. The term is zero if the replies do not show one yet.
func (p *poll) target(self NodeID, mayFound bool) (Term, Index) {
	if p.hasIntactQuorum(&p.leader.Config, p.leaderTerm) {
		return p.leaderTerm, p.leader.Config.Index // without a vote, it need not depose the leader
	}
	// Any voter may be a candidate that holds a forgotten vote, so a quorum is not enough.
	if !p.newest.Config.Votes(self) || len(p.missing(self, 0)) > 0 {
		return 0, 0
	}
	var highest Term
	for _, term := range p.terms {
		highest = max(highest, term)
	}
	seemsNew := mayFound && !p.hasSeenEntries()
	if !seemsNew && !p.hasIntactQuorum(&p.newest.Config, highest) {
		return 0, 0
	}
	return highest + 1, 0
}

func (p *poll) hasSeenEntries() bool { return p.newest.LastIndex > 0 }

// showsEmptyLogs reports whether each node has reported an empty log in this pass, and can get no
// older entry. The recovering node may have been their leader, and its entries may be in flight. So
// they must have reached its new term, unless all were in term 0 and so had elected no leader.
func (p *poll) showsEmptyLogs(self NodeID, recoveryTerm Term) bool {
	for _, id := range except(p.mayHaveEntries, []NodeID{self}) {
		term, isEmpty := p.emptyTerms[id]
		if !isEmpty {
			return false
		}
		if recoveryTerm > 1 && term < recoveryTerm {
			return false
		}
	}
	return true
}

// confirmsEarlierPass reports whether the same runs have reported empty logs in two passes. A log
// does not become empty during a run, so all were empty at once, when the second pass began. One
// pass does not show that: the voters may be wiped in turn, and recover from each other.
func (p *poll) confirmsEarlierPass(self NodeID) bool {
	for _, id := range except(p.mayHaveEntries, []NodeID{self}) {
		run, wasEmpty := p.earlierEmptyRuns[id]
		if !wasEmpty || run != p.emptyRuns[id] {
			return false
		}
	}
	return true
}

// needsRecoveryReplies reports whether a recovering node needs further replies.
func (r *replica) needsRecoveryReplies() bool {
	return r.isRecovering() && (!r.hasRecoveryTerm() || r.mayFound())
}

// startPollRound asks all voters again, because replies may have been lost or be out of date. A
// node that knows of no vote of its own stays silent until it has been contacted.
func (r *replica) startPollRound() {
	r.ResetElectionTimer()
	r.recovery.poll.startRound()
	if r.Config.Votes(r.ID) || len(r.recovery.poll.terms) > 0 {
		r.advanceRecovery()
	}
}

// askMembers takes the place of a pre-vote at a node that waits for a leader. The members learn its
// term, and tell it if it has been removed.
func (r *replica) askMembers() {
	r.ResetElectionTimer()
	r.Broadcast(RecoveryRequest{r.recoveryNonce()})
}

// askVoters asks the voters that this round has not asked yet. It also asks the nodes that have
// replied before, because they may have learned of other voters since.
func (r *replica) askVoters() {
	p := &r.recovery.poll
	known := with(p.otherVoters(r.ID), slices.Sorted(maps.Keys(p.terms)))
	for _, id := range except(known, p.asked) {
		p.asked = append(p.asked, id)
		r.Send(id, RecoveryRequest{r.recoveryNonce()})
	}
}

// askSender asks the sender of a message. It may have started since it was asked, or be a member
// that the node does not know, such as a leader that is adding it.
func (r *replica) askSender(id NodeID) {
	p := &r.recovery.poll
	if r.needsRecoveryReplies() && !slices.Contains(p.prompted, id) {
		p.prompted = append(p.prompted, id)
		r.Send(id, RecoveryRequest{r.recoveryNonce()})
	}
}

// runNonce is random, and differs for each run (rollback.go).
func (r *replica) runNonce() uint64 { return uint64(r.firstTicket) }

// recoveryNonce identifies the current pass of the poll.
func (r *replica) recoveryNonce() uint64 { return r.runNonce() + r.recovery.poll.pass }

func (r *replica) handleRecoveryRequest(m core.Message, request RecoveryRequest) {
	if !r.isRecovering() || r.hasRecoveryTerm() {
		r.adoptTerm(m.From, m.Term)
	}
	// The question precedes the reply, so that nodes which start together all report term 0.
	r.askSender(m.From)
	r.Send(m.From, RecoveryReply{
		Nonce: request.Nonce, Run: r.runNonce(),
		LastIndex: r.Log.Last(), LastTerm: r.Log.LastTerm(), Config: *r.Config,
		Recovering: r.isRecovering(), Seq: r.lastAccepted(m.From),
		NonVoter: r.hasCommittedConfig() && !r.Config.Votes(m.From),
	})
}

func (r *replica) handleRecoveryReply(m core.Message, reply RecoveryReply) {
	if !r.needsRecoveryReplies() || reply.Nonce != r.recoveryNonce() {
		return
	}
	r.recovery.poll.record(m, reply)
	r.advanceRecovery()
}

// checkRecoveryReply refuses a reply that describes no log of a correct node.
func checkRecoveryReply(reply RecoveryReply, term Term) error {
	if (reply.LastIndex == 0) != (reply.LastTerm == 0) || reply.LastTerm > term {
		return errors.New("invalid end of the log")
	}
	if reply.Seq > maxNumber {
		return errors.New("invalid sequence number")
	}
	return validate(&reply.Config)
}
