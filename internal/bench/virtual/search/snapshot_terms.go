package search

import (
	"slices"

	"maelraft/internal/bench/raft/raftmsg"
	"maelraft/internal/bench/virtual"
)

// In the other scripts, nearly every snapshot reaches a follower of its own term. This one takes
// the other combinations from two tables, and then makes the nodes show what they have done.

// A receiver is a role and a term in which the laggard gets a snapshot. Its steps come before and
// after the writes that the laggard misses, and either may be nil.
type receiver struct{ before, after func(*script) }

// receivers has no leader of the snapshot's own term, because that is its sender.
var receivers = []receiver{
	{before: (*script).followEarlierLeader},
	{before: (*script).loseEarlierElection},
	{before: (*script).leadEarlierTerm},
	{after: (*script).voteForSender},
	{before: (*script).loseToSender},
	{after: (*script).voteForSuccessor},
	{after: (*script).campaignAlone},
	{after: (*script).succeedSender},
}

// senders has what happens to the sender of a snapshot before it gets the reply. Each reports
// whether the script should go on. Their number has no factor in common with that of the
// receivers, so each meets each.
var senders = []func(s *script, sender string) bool{
	func(*script, string) bool { return true },
	(*script).compactAgain,
	(*script).becomeFollower,
	(*script).becomeCandidate,
	(*script).leadAgain,
}

// minCompacting is a number of writes after which a node with the highest recommended threshold
// has a snapshot.
const minCompacting = 12

// playSnapshotTerms plays the combination of a number. The laggard stays cut off, so only what the
// script delivers reaches it. No random moves follow, because they would hide a stall.
func (s *script) playSnapshotTerms(number int) bool {
	r := inTurn(receivers, number)
	if r.before != nil {
		r.before(s)
	}
	s.network.minority = []string{s.laggard}
	s.commit(s.write, max(minCompacting, s.burst()))
	sender := s.leaders.latest
	if r.after != nil {
		r.after(s)
	}
	s.network.minority, s.network.delays = []string{s.laggard}, nil
	// Timing delays the reply, so it goes with the senders for which that is late in any case.
	replies := s.deliverSnapshot(sender, number%len(senders) >= 3)
	goesOn := inTurn(senders, number)(s, sender)
	s.deliverAll(replies)
	if goesOn {
		s.showSender(sender)
		s.showReceiver()
	}
	return false
}

// The receivers.

func (s *script) followEarlierLeader() {
	earlier := s.leader()
	s.network.minority = []string{s.laggard}
	s.promote(s.other(s.laggard, earlier))
}

func (s *script) loseEarlierElection() {
	s.campaignAlone()
	s.promote(s.other(s.laggard, s.leader()))
}

func (s *script) leadEarlierTerm() { s.promote(s.laggard) }

// voteForSender has the laggard vote in the snapshot's term, while a rival's request is on its way.
func (s *script) voteForSender() {
	sender := s.leaders.latest
	rival := s.other(s.laggard, sender)
	s.restart(sender)
	s.network.minority = []string{sender}
	s.network.delays = func(m *virtual.Message) bool { return m.Raft.Kind == raftmsg.RequestVote }
	s.wake(rival)
	s.settle()
	s.network.minority, s.network.delays = []string{rival}, isSnapshot
	s.promote(sender)
	for round := 0; round < maxRounds && !s.network.holds(isSnapshot); round++ {
		s.heartbeat(sender) // a new leader must first find out that the laggard is behind
	}
}

func (s *script) loseToSender() { s.campaignAlone() }

// voteForSuccessor lets the laggard elect another leader, of which the sender does not hear.
func (s *script) voteForSuccessor() {
	sender := s.leaders.latest
	s.network.minority = []string{sender}
	s.network.delays = func(m *virtual.Message) bool { return m.Raft.Kind.IsFromLeader() }
	s.promote(s.other(s.laggard, sender))
}

// campaignAlone moves the laggard to a later term than any that it has heard of, if that needs no
// pre-vote. After the writes it has heard of none, so it campaigns until it has passed the sender.
func (s *script) campaignAlone() {
	s.network.minority = []string{s.laggard}
	for range min(1+s.leaders.lastLed[s.leaders.latest], maxRounds) {
		s.wake(s.laggard)
		s.settle()
	}
}

func (s *script) succeedSender() {
	s.catchUp(profile{})
	s.network.minority = []string{s.leaders.latest}
	s.promote(s.laggard)
}

// The senders.

// compactAgain makes the reply one to an older snapshot than the sender's. If the sender confuses
// the two, the calm phase shows that, unless an election comes first.
func (s *script) compactAgain(string) bool {
	s.commit(s.write, max(minCompacting, s.burst()))
	return false
}

func (s *script) becomeFollower(sender string) bool {
	s.promote(s.other(s.laggard, sender))
	return true
}

func (s *script) becomeCandidate(sender string) bool {
	s.becomeFollower(sender)
	s.network.minority = []string{s.laggard, sender}
	s.wake(sender)
	s.network.inFlight, s.network.minority = nil, []string{s.laggard}
	return true
}

func (s *script) leadAgain(sender string) bool {
	s.becomeFollower(sender)
	s.promote(sender)
	return true
}

// The deliveries, and what follows them.

// deliverSnapshot delivers the latest snapshot of a sender to the laggard, and returns the replies.
// A timed one arrives an instant before the laggard's timer, which it must restart.
func (s *script) deliverSnapshot(sender string, isTimed bool) []*virtual.Message {
	from := len(s.cluster.Messages())
	isSenders := func(m *virtual.Message) bool {
		return isSnapshot(m) && m.Src == sender && m.Dest == s.laggard
	}
	for round := 0; round < maxRounds && len(s.sentSince(from, isSenders)) == 0; round++ {
		s.wake(sender) // a fresh one, whose reply the sender still awaits
	}
	snapshots := s.sentSince(from, isSenders)
	if len(snapshots) == 0 {
		snapshots = s.sentSince(0, isSenders)
	}
	if len(snapshots) == 0 {
		return nil
	}
	last := snapshots[len(snapshots)-1]
	if last.IsChunk() {
		last = snapshots[0]
	}
	if isTimed && s.timer(s.laggard) <= s.cluster.Now() {
		s.restart(s.laggard) // for a timer that is not overdue
	}
	from = len(s.cluster.Messages())
	if isTimed {
		s.deliverBeforeTimer(last)
	} else {
		s.deliverAll([]*virtual.Message{last})
	}
	return s.sentSince(from, func(m *virtual.Message) bool { return m.Dest == sender && m.IsReply() })
}

// showSender makes the sender show whether it still leads. A new entry tells that from a
// retransmission.
func (s *script) showSender(sender string) {
	s.write(sender, 1)
	for range 3 {
		s.wake(sender)
	}
	s.settle()
}

// showReceiver makes the laggard show its vote, and then its term and its log.
func (s *script) showReceiver() {
	if s.chance(0.5) {
		s.restart(s.laggard)
	}
	requests := s.sentToLaggard(raftmsg.RequestVote)
	s.deliverAll(slices.DeleteFunc(requests, (*virtual.Message).Delivered))
	s.wake(s.laggard)
}

// sentSince returns such messages from a position in the cluster's messages on.
func (s *script) sentSince(from int, is func(*virtual.Message) bool) []*virtual.Message {
	isOther := func(m *virtual.Message) bool { return !is(m) }
	return slices.DeleteFunc(slices.Clone(s.cluster.Messages()[from:]), isOther)
}

func isSnapshot(m *virtual.Message) bool { return m.Raft.Kind == raftmsg.InstallSnapshot }
