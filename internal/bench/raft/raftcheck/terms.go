package raftcheck

import (
	"sort"

	"maelraft/internal/bench/raft/raftmsg"
)

// checkTerm checks the rules of §5.1 on a message that n sends.
func (c *checker) checkTerm(n *node, m *message) {
	if m.Kind.IsPreVote() || m.Kind == raftmsg.Other {
		return // the term need not be the sender's
	}
	if earlier := lastBefore(n.terms, m); earlier != nil {
		c.compareTerms(n, earlier, m)
	}
	n.terms = appendIfHigher(n.terms, m)
	if m.Granted || m.Success || m.Kind.IsFromLeader() {
		n.promises = appendIfHigher(n.promises, m)
	}
}

// lastBefore returns the last of a node's messages whose state precedes that of m, or nil.
func lastBefore(sent []*message, m *message) *message {
	before := sort.Search(len(sent), func(i int) bool { return sent[i].sentAt >= m.since })
	if before == 0 {
		return nil
	}
	return sent[before-1]
}

// appendIfHigher appends a message that has a higher term than the others.
func appendIfHigher(sent []*message, m *message) []*message {
	if len(sent) > 0 && m.Term <= sent[len(sent)-1].Term {
		return sent
	}
	return append(sent, m)
}

func (c *checker) compareTerms(n *node, earlier, m *message) {
	proof := []*message{m, earlier, m.asked()}
	if m.Term < earlier.Term {
		d := n.doubtOfFall(earlier, m)
		n.tookBackCampaign = n.tookBackCampaign || d == doubtCampaign
		c.violatedUnless(d, termsNeverFall, n.howTermFell(earlier, m), n.name, proof,
			"%s was in term %d, and later in term %d.%s",
			n.name, earlier.Term, m.Term, n.describeRestart(earlier))
	} else if (m.Granted || m.Success) && m.agreedTerm() < earlier.Term {
		c.violated(staleTermsRejected, n.unlessRestarted(earlier, StaleTermAccepted), n.name, proof,
			"%s was already in term %d when %v of term %d arrived from %s, and it accepted "+
				"the request.",
			n.name, earlier.Term, m.request.Kind, m.request.Term, m.To)
	}
}

// noteTerm records the term of a reply to n. A granted pre-vote names a future term.
func (n *node) noteTerm(m *message) {
	isRefusedPreVote := m.Kind == raftmsg.PreVoteReply && !m.Granted
	if m.Kind == raftmsg.VoteReply || m.Kind.IsFromFollower() || isRefusedPreVote {
		n.toldTerm = max(n.toldTerm, m.Term)
	}
}

// mayBePast reports whether n may have been in a later term than its reply says. Some nodes repeat
// the term of the request, so that a refusal of a deposed leader looks like one of its entries.
func (n *node) mayBePast(reply *message) bool {
	highest := max(n.leaderTerm, n.toldTerm)
	if len(n.terms) > 0 {
		highest = max(highest, n.terms[len(n.terms)-1].Term)
	}
	return !reply.Native && highest > reply.Term
}
