package raftcheck

import (
	"maps"
	"slices"
	"strings"
)

// vote is a node's vote in one term.
type vote struct {
	candidate string
	by        *message
}

// reign is the leadership of one node in one term.
type reign struct {
	nodeTerm
	first    *message // its first request
	campaign *message // its RequestVote, if that shows the end of its log; else nil
	tip      position // the last entry that its log is known to have
	commit   claim    // the highest entry that it has announced as committed

	match     map[string]acknowledgement // what each follower may have acknowledged
	sentUpTo  map[string]int64           // the last index that was delivered to each follower
	justified int64                      // the highest index that it may commit by counting replicas
	outdated  acknowledgement            // the highest that reached it for one of its earlier terms

	previous       *reign         // of the same node, or nil
	acknowledgedAt map[string]int // when each follower's last acknowledgement was delivered
}

// campaigned handles a RequestVote, which implies the candidate's vote for itself.
func (c *checker) campaigned(n *node, m *message) {
	c.recordVote(n, m.Term, vote{n.name, m})
	n.campaignTerm = m.Term
	if n.campaigns[m.Term] != nil || !m.hasLast() {
		return
	}
	n.campaigns[m.Term] = m
	c.noteEntry(n, m.last())
	if held, ok := n.heldBeforeTerm(m.Term); ok && m.last().isBehind(held.position) {
		loss := n.lossAsCandidate(held, m.last())
		c.violated(acknowledgedEntriesStay, loss.or(n.howLost(held, m.last().index+1)), n.name,
			[]*message{m, held.by, held.by.asked(), loss.snapshot},
			"%s had %v, but as a candidate its log ended with %v. No leader had sent it a "+
				"conflicting entry.%s",
			n.name, held.position, m.last(), n.describeLoss(held)+loss.text)
		n.holds = nil
	}
	if n.leaderTerm < m.Term {
		n.hold(claim{m.last(), m.Term, m})
	}
}

func (c *checker) voted(n *node, m *message) {
	c.noteRefusal(n, m)
	if !m.Granted {
		return
	}
	if m.InReplyTo.Known && m.request == nil && c.met&needWholeJournal != 0 {
		return // a reply to an unknown request may belong to a pre-vote
	}
	c.recordVote(n, m.agreedTerm(), vote{m.To, m})
	request := m.asked()
	if request == nil || !request.hasLast() {
		return
	}
	held, ok := n.heldBeforeTerm(request.Term)
	if !ok || !request.last().isBehind(held.position) {
		return
	}
	proof := []*message{m, request, held.by, held.by.asked()}
	// If n has cut its log after a short request, the vote itself was right.
	if short := n.shortened(held); short != nil && !request.last().isBehind(short.end()) {
		c.violated(acknowledgedEntriesStay, Undecided, n.name, append(proof, short),
			"%s had %v, and then accepted a request that ended at index %d. Afterward it "+
				"voted for %s, whose log ended with %v. The messages do not show whether it "+
				"still had its entry, in which case the vote breaks election-restriction instead.",
			n.name, held.position, short.end().index, m.To, request.last())
		return
	}
	c.violated(electionRestriction, n.howVoted(held, request), n.name, proof,
		"%s voted for %s, whose log ended with %v, although %s had %v, which is more up to "+
			"date.%s",
		n.name, m.To, request.last(), n.name, held.position,
		n.describeLoss(held)+c.describeCompaction(n, held))
}

func (c *checker) recordVote(n *node, term int64, v vote) {
	first, ok := n.votes[term]
	if !ok {
		n.votes[term] = v
	} else if first.candidate != v.candidate {
		name := func(v vote) string {
			if v.candidate == n.name {
				return "itself"
			}
			return v.candidate
		}
		c.violated(oneVotePerTerm, n.howVotedTwice(first, v), n.name, []*message{v.by, first.by},
			"In term %d, %s voted for %s and also for %s.%s",
			term, n.name, name(first), name(v), n.describeRestart(first.by))
	}
}

// countVote records a reply that was delivered to a candidate.
func (n *node) countVote(m *message) {
	n.voteReplies[n.campaignTerm] = append(n.voteReplies[n.campaignTerm], m)
	if !m.Granted {
		return
	}
	term := m.agreedTerm()
	if n.voters[term] == nil {
		n.voters[term] = map[string]*message{}
	}
	n.voters[term][m.From] = m
}

// reignOf returns the reign that a leader's request belongs to. For the first request of a reign,
// it checks the election.
func (c *checker) reignOf(n *node, m *message) *reign {
	key := nodeTerm{n.name, m.Term}
	if r := c.reigns[key]; r != nil {
		return r
	}
	r := &reign{
		nodeTerm: key, first: m, campaign: n.campaigns[m.Term], tip: m.prev(),
		match: map[string]acknowledgement{}, sentUpTo: map[string]int64{},
		acknowledgedAt: map[string]int{},
	}
	// Where the log is empty, prevLogIndex shows its start without any convention.
	showsStart := m.hasPrev() && (len(m.Entries) == 0 || m.entry(0).term > 0)
	if r.campaign != nil && r.campaign.last().index > r.tip.index &&
		(r.campaign.last().term > 0 || !showsStart) {
		r.tip = r.campaign.last()
	}
	if len(c.inOrder) == 0 {
		c.initial = max(r.tip.index, 0) // commitIndex starts at 0 even in a log that counts from -1
	}
	c.reigns[key], c.inOrder = r, append(c.inOrder, r)
	r.previous, n.reign = n.reign, r
	c.checkVotes(n, r)
	if other := c.leaders[m.Term]; other != nil {
		c.violated(oneLeaderPerTerm, Undecided, n.name, []*message{m, other.first},
			"%s and %s both acted as the leader of term %d.", other.node, n.name, m.Term)
	} else {
		c.leaders[m.Term] = r
	}
	committers := c.committers
	if r.term <= c.commitTerm { // it need not have the commits that imply the earlier ones
		committers = c.inOrder
	}
	for _, earlier := range slices.Backward(committers) {
		c.checkCompleteness(r, earlier.commit, m)
	}
	return r
}

func (c *checker) checkVotes(n *node, r *reign) {
	votes := n.voters[r.term]
	if len(votes)+1 >= c.majority() {
		return
	}
	proof, names := []*message{r.first, r.campaign}, []string{"its own"}
	for _, name := range slices.Sorted(maps.Keys(votes)) {
		proof, names = append(proof, votes[name]), append(names, name+"'s")
	}
	_, hasVoted := n.votes[r.term]
	c.violatedUnless(doubtAppointed.when(len(c.inOrder) == 1 && !hasVoted),
		electedByMajority, c.howElected(n, r), n.name, proof,
		"%s acted as the leader of term %d with %d of %d votes in that term (%s). A majority "+
			"is %d.",
		n.name, r.term, len(names), c.voters, strings.Join(names, ", "), c.majority())
}

// checkCompleteness checks that a leader was elected with an entry that is committed.
func (c *checker) checkCompleteness(r *reign, commit claim, now *message) {
	if r.campaign == nil || commit.by == nil || commit.inTerm >= r.term {
		return
	}
	last := r.campaign.last()
	if last.index < commit.index || c.tree.conflict(last, commit.position) {
		c.violated(leaderCompleteness, Undecided, r.node,
			[]*message{now, r.first, r.campaign, commit.by},
			"%s committed %v in term %d. %s became the leader of term %d without it: its log "+
				"ended with %v.",
			commit.by.From, commit.position, commit.inTerm, r.node, r.term, last)
	}
}
