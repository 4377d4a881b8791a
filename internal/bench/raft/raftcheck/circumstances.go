package raftcheck

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"maelraft/internal/bench/raft/raftmsg"
)

// Circumstance is what the messages around a violation show about its cause. Package diagnosis
// turns it into advice.
type Circumstance = int

// The circumstances. If a rule is broken in several of them, the earliest in this list is the most
// basic: a node that votes twice at any time also does so after a restart.
const (
	// Undecided means that no single cause fits.
	Undecided Circumstance = iota

	// StaleTermAccepted: a node granted or accepted a request of an earlier term.
	StaleTermAccepted
	// StaleTermRepeated: a node's term fell to that of the request that it answered.
	StaleTermRepeated

	// SecondVote: nothing that concerns the vote happened between a node's two votes.
	SecondVote
	// OwnVoteIgnored: the first of the two votes was the node's own campaign.
	OwnVoteIgnored
	// VoteLostToLeader: a leader's request arrived between the two votes, and the nodes do refuse
	// a second candidate at other times.
	VoteLostToLeader

	// LedWithoutCampaign: a former leader went on leading in a term in which it had not campaigned.
	LedWithoutCampaign
	// OneVoteShort: a winner lacked one vote, and had got no other replies that could make it up.
	OneVoteShort
	// OldVotesCounted, RefusalsCounted: only these replies make up the winner's majority.
	OldVotesCounted
	RefusalsCounted

	// UnknownEntryAccepted: a follower accepted a request whose previous entry it never had.
	UnknownEntryAccepted
	// TailKept: in a leader's log, an entry follows one of a later term.
	TailKept
	// CutByShortRequest: a follower lacks only entries past the end of its last accepted request.
	CutByShortRequest
	// CandidateRejects: a candidate rejects the first request from the leader of its own term.
	CandidateRejects

	// OlderLogElected: the candidate's log had at least as many entries as the voter's, and ended
	// in an earlier term.
	OlderLogElected

	// ShortAcknowledgementsCounted: only acknowledgements of earlier entries make up the majority.
	ShortAcknowledgementsCounted
	// OldAcknowledgementsCounted: only late replies of an earlier term do.
	OldAcknowledgementsCounted
	// OldMatchesCounted: only the acknowledgements that the leader got in its previous term do.
	OldMatchesCounted
	// OneCopyShort: the entry lacked one copy, and no other reply could make it up.
	OneCopyShort
	// OldEntryCommitted: a majority had the entry, but none of the leader's own term.
	OldEntryCommitted

	// CommandMissing: the entries lack the values that the clients wrote.
	CommandMissing
	// AnsweredEarly: a leader answered a client while the entry was on a minority.
	AnsweredEarly
	// CommittedPastRequest: a deposed leader answered for its own entry after it had accepted a
	// request whose leaderCommit covered that index, but whose entries did not.
	CommittedPastRequest
	// AnsweredByIndex: it answered after it had been sent another entry for that index. No message
	// shows which of the two it has applied.
	AnsweredByIndex

	// TermLost, VoteLost, LogLost: the node restarted between the messages that contradict each
	// other.
	TermLost
	VoteLost
	LogLost
	// OwnEntryLost is LogLost for an entry that the node had counted as the leader.
	OwnEntryLost
	// RepairedLogLost is LogLost for a node whose entries a leader had replaced before.
	RepairedLogLost

	// SnapshotLost: after a restart, a node lacks entries that it had got in a snapshot.
	SnapshotLost
	// OldSnapshotInstalled: a node lacks only entries past the end of a snapshot that came later.
	OldSnapshotInstalled
	// LastTermLost: a candidate's log is as long as before, but ends with term 0.
	LastTermLost
	// SnapshotMislabeled: a snapshot names another term than its last entry has.
	SnapshotMislabeled
)

// only returns the circumstance that fits, if there is exactly one.
func only(fits map[Circumstance]bool) Circumstance {
	found := Undecided
	for how, ok := range fits {
		if ok && found != Undecided {
			return Undecided
		} else if ok {
			found = how
		}
	}
	return found
}

func (n *node) restartedSince(m *message) bool { return m.sentAt <= n.startedAt }

// describeRestart returns a sentence if n has restarted since a message.
func (n *node) describeRestart(earlier *message) string {
	if n.restartedSince(earlier) {
		return " It restarted in between."
	}
	return ""
}

// describeLoss returns sentences about what else bears on an entry that n lacks.
func (n *node) describeLoss(held claim) string {
	text := n.describeRestart(held.by)
	if held == n.counted {
		text += " As the leader, it had counted its own copy to commit that entry."
	}
	if held.isByHeartbeat() {
		text += " It had shown that it has the entry only by accepting a heartbeat."
	}
	return text
}

// isByHeartbeat reports whether a claim is wrong if its node does not check prevLogTerm.
func (h claim) isByHeartbeat() bool {
	request := h.by.asked()
	return request != nil && len(request.Entries) == 0
}

func (n *node) unlessRestarted(earlier *message, how Circumstance) Circumstance {
	if n.restartedSince(earlier) {
		return TermLost
	}
	return how
}

func (n *node) howTermFell(earlier, m *message) Circumstance {
	if m.Kind == raftmsg.SnapshotReply {
		return Undecided // it may repeat the term of its request, which shows only after a restart
	}
	if request := m.asked(); request != nil && request.Term == m.Term {
		return n.unlessRestarted(earlier, StaleTermRepeated)
	}
	return n.unlessRestarted(earlier, Undecided)
}

// howRejected explains that n has rejected a request in a term, although it had the entry at from.
func (n *node) howRejected(held claim, from, term int64) Circumstance {
	// The campaign has shown the log, and nothing can have changed that since.
	if asked := n.campaigns[term]; asked != nil && n.grewAt < asked.sentAt &&
		!n.restartedSince(asked) {
		return CandidateRejects
	}
	return n.howLost(held, from)
}

func (n *node) howVotedTwice(first, second vote) Circumstance {
	switch {
	case n.restartedSince(first.by):
		return VoteLost
	case second.candidate == n.name:
		return Undecided
	case n.heardLeaderAt > first.by.sentAt:
		return VoteLostToLeader
	case first.candidate == n.name:
		return OwnVoteIgnored
	}
	return SecondVote
}

// noteRefusal records whether a reply shows that the nodes remember their votes.
func (c *checker) noteRefusal(n *node, reply *message) {
	if earlier, ok := n.votes[reply.Term]; ok && !reply.Granted && earlier.candidate != reply.To {
		c.refusesRivals = c.refusesRivals || reply.agreedTerm() == reply.Term
	}
}

// noteEntry records whether an entry that n has shows that the nodes store their logs.
func (c *checker) noteEntry(n *node, p position) {
	lastGrewBeforeRestart := 0 < n.grewAt && n.grewAt < n.startedAt
	if p.term > 0 && lastGrewBeforeRestart {
		c.keepsLogs = true
	}
}

// reviseCircumstances withdraws those that the rest of the run does not support, or contradicts.
func (c *checker) reviseCircumstances() {
	for i, f := range c.findings {
		switch how := f.Circumstance; {
		case !c.refusesRivals && (how == VoteLostToLeader || how == OwnVoteIgnored):
			c.findings[i].Circumstance = SecondVote
		case c.keepsLogs && how == LogLost:
			c.findings[i].Circumstance = Undecided
		}
	}
}

func (c *checker) howElected(n *node, r *reign) Circumstance {
	if n.campaignTerm != r.term {
		return only(map[Circumstance]bool{LedWithoutCampaign: r.previous != nil})
	}
	lacking := c.majority() - 1 - len(n.voters[r.term])
	old, refused := 0, 0
	for _, reply := range n.voteReplies[r.term] {
		if !reply.Granted {
			refused++
		} else if reply.agreedTerm() < r.term {
			old++
		}
	}
	return only(map[Circumstance]bool{
		OneVoteShort:    lacking == 1,
		OldVotesCounted: old >= lacking,
		RefusalsCounted: refused >= lacking,
	})
}

// howLost explains that n lacks the entries from an index on, although it held a later one.
func (n *node) howLost(held claim, from int64) Circumstance {
	short := n.shortened(held)
	lost := LogLost
	if held == n.counted {
		lost = OwnEntryLost
	}
	if n.replacedAt > 0 && n.replacedAt < n.startedAt {
		lost = RepairedLogLost
	}
	return only(map[Circumstance]bool{
		lost:              n.restartedSince(held.by),
		CutByShortRequest: short != nil && from > short.end().index,
	})
}

func (n *node) howVoted(held claim, request *message) Circumstance {
	switch {
	case n.restartedSince(held.by):
		return Undecided // the vote is right if the node has lost its log
	case request.last().index < held.index:
		return Undecided // or if any other mistake has shortened it
	}
	return OlderLogElected
}

// howMisplaced explains that an entry has two predecessors, the second of prevTerm.
func howMisplaced(p position, prevTerm int64) Circumstance {
	return only(map[Circumstance]bool{TailKept: prevTerm > p.term})
}

// oldMatches returns the followers that have acknowledged an index only in the leader's previous
// term.
func (r *reign) oldMatches(index int64) (followers []string) {
	if r.previous == nil {
		return nil
	}
	for _, name := range slices.Sorted(maps.Keys(r.previous.match)) {
		if r.previous.match[name].index >= index && r.match[name].index < index {
			followers = append(followers, name)
		}
	}
	return followers
}

// describeOldMatches returns a sentence if there are oldMatches.
func (r *reign) describeOldMatches(index int64) string {
	followers := r.oldMatches(index)
	if len(followers) == 0 {
		return ""
	}
	return fmt.Sprintf(" %s had acknowledged that index only when it led term %d.",
		strings.Join(followers, ", "), r.previous.term)
}

// howCommitted explains that a leader has committed an index that is on a minority.
func (c *checker) howCommitted(r *reign, index int64) Circumstance {
	term, _ := c.tree.termAt(r.tip, index)
	lacking, short, old := c.majority()-1, 0, len(r.oldMatches(index))
	for name := range c.nodes {
		if r.match[name].index >= index {
			lacking--
			continue
		}
		// A leader that takes each reply for its whole log needs one that comes after the entry.
		if e := c.tree.entries[position{index, term}]; e.by != nil {
			if r.acknowledgedAt[name] > e.by.sentAt {
				short++
			}
		}
	}
	isLate := r.outdated.index >= index
	return only(map[Circumstance]bool{
		OneCopyShort:                 lacking == 1,
		ShortAcknowledgementsCounted: short >= lacking,
		OldAcknowledgementsCounted:   isLate,
		OldMatchesCounted:            !isLate && old >= lacking,
	})
}

// repliesSince counts the followers that have answered a leader since it sent a request.
func (c *checker) repliesSince(request *message) (followers int) {
	if r := c.reigns[nodeTerm{request.From, request.Term}]; r != nil {
		for _, at := range r.acknowledgedAt {
			if at > request.sentAt {
				followers++
			}
		}
	}
	return followers
}

// howAnswered explains that a client was answered for an entry that is not committed.
func (c *checker) howAnswered(p position) Circumstance {
	sent := c.tree.entries[p].by
	n := c.nodes[sent.From]
	if n.leaderTerm <= p.term {
		// After enough replies, the leader may have waited rightly, and only miscounted those.
		return only(map[Circumstance]bool{AnsweredEarly: c.repliesSince(sent)+1 < c.majority()})
	}
	if p.index <= n.seenUpTo {
		return Undecided // it may have answered when it installed a snapshot
	}
	isPast := slices.ContainsFunc(n.aheadOfLog, func(reply *message) bool {
		request := reply.asked()
		return reply.sentAt > sent.sentAt &&
			request.end().index < p.index && p.index <= request.LeaderCommit.N
	})
	term, _ := c.tree.termAt(c.commit.position, p.index)
	hasOther := term != p.term && n.seen[position{p.index, term}]
	return only(map[Circumstance]bool{CommittedPastRequest: isPast, AnsweredByIndex: hasOther})
}
