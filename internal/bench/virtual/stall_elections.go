package virtual

import (
	"cmp"
	"fmt"
	"slices"

	"maelraft/internal/bench/raft/raftmsg"
)

// This file describes the stalls in which elections fail, or never end.

const (
	adviceRefusedVotes = "A node restarts its election timer only when it grants a vote, hears " +
		"from the current leader, or campaigns (Figure 2). If it does so when it refuses a vote, " +
		"nodes that cannot win keep the others from campaigning."
	adviceStaleAppends = "A node restarts its election timer for an AppendEntries only if that " +
		"is from the current leader (Figure 2). Check the term first."
	adviceSplitVotes = "Nodes that campaign at the same time split the vote. Choose a new random " +
		"election timeout each time (§5.2), and wake up when it expires."
	adviceMajority = "A candidate has got enough votes, but does not lead. It must handle each " +
		"reply, win with more than half of all nodes, its own vote included, and then send " +
		"heartbeats at once (§5.2)."
	adviceNoCampaign = "Each node that is not the leader needs a running election timer: also a " +
		"candidate whose election has failed, a leader that has stepped down, and a node that " +
		"has restarted (§5.2)."
	adviceTerms = "A node adopts a later term from any message, also from a reply or a request " +
		"that it refuses. Each campaign then starts the next term (Figure 2)."
	adviceGrant = "A node refuses a vote only if the request has an earlier term, the node has " +
		"voted for another in this term, or its log is more up to date. Compare the last terms, " +
		"and the lengths only if those are equal (§5.4.1)."
	adviceStaleLeader = "A leader must step down as soon as any message has a later term, also a " +
		"reply (Figure 2)."
	adviceHeartbeats = "Each request of the current leader must restart the follower's election " +
		"timer: also a heartbeat, a snapshot, and one that the follower rejects (§5.2)."
	adviceRareHeartbeats = "A leader must send each follower an AppendEntries several times in " +
		"the shortest election timeout, also when it has no entries for it (§5.2)."
	adviceLeaderCampaigns = "A leader must not campaign when its election timer fires, nor step " +
		"down while a majority answers it."
)

// candidacy is what one node has recently done in elections.
type candidacy struct {
	term                    int64
	hasCampaigned           bool                      // before the time that is counted
	campaigns               map[int64]bool            // by time
	asked, granted, refused int                       // requests for a vote or a pre-vote
	led, ledTerm            int64                     // the requests that it has sent as a leader
	voters                  map[int64]map[string]bool // that have voted for it in time, by term
	heardTerm               int64                     // the latest in a message to it
}

func (s *settler) candidacyOf(node string) candidacy {
	c := candidacy{
		term: s.terms[node], campaigns: map[int64]bool{}, voters: map[int64]map[string]bool{},
	}
	c.hasCampaigned = slices.ContainsFunc(s.cluster.messages, func(m *Message) bool {
		return m.Raft.From == node && m.IsCampaign()
	})
	for _, m := range s.recent() {
		if m.Raft.From == node {
			c.addSent(m)
		} else if m.Raft.To == node && m.Delivered() {
			c.addReceived(m)
		}
	}
	return c
}

func (c *candidacy) addSent(m *Message) {
	r := &m.Raft
	isReply := r.Kind == raftmsg.VoteReply || r.Kind == raftmsg.PreVoteReply
	switch {
	case m.IsCampaign():
		c.campaigns[m.Time] = true
	case isReply && r.Granted:
		c.granted++
	case isReply:
		c.refused++
	case r.Kind.IsFromLeader():
		c.led, c.ledTerm = c.led+1, r.Term
	}
}

func (c *candidacy) addReceived(m *Message) {
	r := &m.Raft
	if !r.Kind.IsPreVote() {
		c.heardTerm = max(c.heardTerm, r.Term)
	}
	switch {
	case m.IsCampaign():
		c.asked++
	case r.Kind == raftmsg.VoteReply && r.Granted && r.Term == c.heardTerm:
		if c.voters[r.Term] == nil {
			c.voters[r.Term] = map[string]bool{}
		}
		c.voters[r.Term][r.From] = true
	}
}

// isStaleLeader reports whether the node keeps acting as the leader of a term that is over.
func (c *candidacy) isStaleLeader() bool {
	const lateRequests = 30 // more than a leader sends until it hears of a later term
	return c.led > lateRequests && c.ledTerm == c.term
}

// mostVotes returns the most votes that the node has had in one term, its own included.
func (c *candidacy) mostVotes() (most int) {
	for _, voters := range c.voters {
		most = max(most, len(voters))
	}
	return most + 1
}

func (c *candidacy) describe(node string) string {
	does := "never campaigns"
	switch {
	case c.isStaleLeader():
		does = fmt.Sprintf("sends %d AppendEntries", c.led)
	case len(c.campaigns) > 0:
		does = "campaigns " + times(len(c.campaigns))
	case c.hasCampaigned:
		does = "never campaigns again"
	}
	votes := fmt.Sprintf("grants %d, refuses %d", c.granted, c.refused)
	if ignored := c.asked - c.granted - c.refused; ignored > 0 {
		votes += fmt.Sprint(", ignores ", ignored)
	}
	return fmt.Sprintf("%s, in term %d, %s. Votes: %s.", node, c.term, does, votes)
}

// elections sums up the candidacies of the running nodes.
type elections struct {
	rounds, splits int // the moments at which one node campaigns, and at which several do
	mostVotes      int
	refused        int
	hasIdleNode    bool // that hardly ever campaigns
	hasStaleLeader bool
}

func sumUp(candidacies []candidacy) (e elections) {
	const fewCampaigns = 2
	rivals := map[int64]int{} // by time
	for _, c := range candidacies {
		for at := range c.campaigns {
			if rivals[at]++; rivals[at] == 2 {
				e.splits++
			}
		}
		e.mostVotes, e.refused = max(e.mostVotes, c.mostVotes()), e.refused+c.refused
		e.hasIdleNode = e.hasIdleNode || len(c.campaigns) <= fewCampaigns
		e.hasStaleLeader = e.hasStaleLeader || c.isStaleLeader()
	}
	e.rounds = len(rivals)
	return e
}

func (e elections) areSplit() bool { return e.rounds > 2 && 2*e.splits > e.rounds }

func (s *settler) noLeader(wait string) Finding {
	f := Finding{Rule: RuleNoLeader, Text: wait + ", there is no leader."}
	var candidacies []candidacy
	for _, node := range s.Running {
		c := s.candidacyOf(node)
		candidacies, f.Proof = append(candidacies, c), append(f.Proof, c.describe(node))
	}
	e, majority := sumUp(candidacies), len(s.cluster.nodes)/2+1
	if e.hasStaleLeader {
		f.Text, f.Advice = wait+", there is no leader that all nodes follow.", adviceStaleLeader
		return f
	}
	if e.areSplit() {
		f.Proof = append(f.Proof, fmt.Sprintf(
			"In %d of %d rounds, several nodes campaign at the same moment.", e.splits, e.rounds))
	}
	if e.rounds > 0 {
		f.Proof = append(f.Proof, fmt.Sprintf(
			"With its own, the best candidate gets %d of the %d votes that it needs.",
			e.mostVotes, majority))
	}
	if r := s.current(s.Running, -1); r != nil {
		f.Proof = append(f.Proof,
			fmt.Sprintf("%s has led term %d, and sends no more heartbeats.", r.leader, r.term))
	}
	f.Proof = append(f.Proof, s.describeLogs()...)
	f.Advice = s.adviseElections(e, majority)
	for _, node := range s.Running {
		if line := s.describeTerms(node); line != "" {
			f.Proof, f.Advice = append(f.Proof, line), adviceTerms
			break
		}
	}
	return f
}

// describeTerms says how a node campaigns in terms that are already in use, or returns "".
func (s *settler) describeTerms(node string) string {
	campaigns := slices.DeleteFunc(slices.Clone(s.recent()), func(m *Message) bool {
		return m.Raft.From != node || m.Raft.Kind != raftmsg.RequestVote
	})
	if len(campaigns) == 0 {
		return ""
	}
	first, last := campaigns[0], campaigns[len(campaigns)-1]
	for _, m := range slices.Backward(s.recent()) {
		r := &m.Raft
		isKnown := r.To == node && m.Delivered() && m.DeliveredAt[0] < last.SentAt
		if isKnown && !r.Kind.IsPreVote() && r.Term > last.Raft.Term {
			return fmt.Sprintf("%s campaigns in term %d after it has heard of term %d.",
				node, last.Raft.Term, r.Term)
		}
	}
	// A candidate may repeat its requests until its election timeout.
	if first.Raft.Term == last.Raft.Term && last.Time-first.Time > hastyBound/2*s.Timeout {
		return fmt.Sprintf("%s campaigns only in term %d.", node, last.Raft.Term)
	}
	return ""
}

func (s *settler) adviseElections(e elections, majority int) string {
	switch {
	case e.hasIdleNode && s.Repeat == OutdatedVotes:
		return adviceRefusedVotes
	case e.hasIdleNode && s.Repeat == OutdatedAppends:
		return adviceStaleAppends
	case e.mostVotes >= majority:
		return adviceMajority
	case e.hasIdleNode:
		return adviceNoCampaign
	case e.areSplit():
		return adviceSplitVotes
	case e.refused >= e.rounds:
		return adviceGrant
	}
	return ""
}

// logEnd is the last entry of a log.
type logEnd struct{ term, index int64 }

func (a logEnd) compare(b logEnd) int {
	return cmp.Or(cmp.Compare(a.term, b.term), cmp.Compare(a.index, b.index))
}

// describeLogs says whose log is the newest, if the logs differ. Only that node may be able to win.
func (s *settler) describeLogs() []string {
	ends := map[string]logEnd{}
	for _, m := range s.cluster.messages {
		r, entries := &m.Raft, &m.Raft
		asked := s.cluster.inputOf(m)
		if r.Kind == raftmsg.AppendReply && r.Success && asked != nil {
			entries = &asked.Raft
		}
		if n := len(entries.Entries); n > 0 {
			end := logEnd{entries.Entries[n-1].Term.N, endOf(entries)}
			ends[r.From] = slices.MaxFunc([]logEnd{end, ends[r.From]}, logEnd.compare)
		} else if m.IsCampaign() && r.LastLogTerm.N > 0 {
			ends[r.From] = logEnd{r.LastLogTerm.N, r.LastLogIndex.N}
		}
	}
	byEnd := func(a, b string) int { return ends[a].compare(ends[b]) }
	newest := slices.MaxFunc(s.Running, byEnd)
	if byEnd(newest, slices.MinFunc(s.Running, byEnd)) == 0 {
		return nil
	}
	return []string{fmt.Sprintf("%s has shown the newest log, which ends at index %d in term %d.",
		newest, ends[newest].index, ends[newest].term)}
}

func (s *settler) noSteadyLeader() Finding {
	f := Finding{Rule: RuleNoSteadyLeader, Text: fmt.Sprintf(
		"A leader is elected %d times, in the terms %d to %d, on a sound network.",
		len(s.leaders), s.leaders[0].term, s.leaders[len(s.leaders)-1].term)}
	const shown = 3
	var advice []string
	for _, t := range s.leaders[len(s.leaders)-1-shown : len(s.leaders)-1] {
		line, cause := s.describeEnd(t.reign)
		f.Proof, advice = append(f.Proof, line), append(advice, cause)
	}
	if advice = slices.Compact(advice); len(advice) == 1 {
		f.Advice = advice[0]
	}
	return f
}

// describeEnd says which campaign has ended a reign, and returns the advice that fits it, or "".
func (s *settler) describeEnd(r *reign) (line, advice string) {
	all := s.cluster.messages
	isOfReign := func(m *Message) bool {
		return m.Raft.Term == r.term && m.Raft.Kind.IsFromLeader()
	}
	begin := slices.IndexFunc(all, isOfReign)
	end := begin + slices.IndexFunc(all[begin:], func(m *Message) bool {
		return m.Raft.Kind == raftmsg.RequestVote && m.Raft.Term > r.term && m.SentAt > s.from
	})
	if end < begin {
		return fmt.Sprintf("%s loses term %d without an election.", r.leader, r.term), ""
	}
	rival, at := all[end].Raft.From, all[end].Time
	line = fmt.Sprintf("%s leads term %d for %s. Then ",
		r.leader, r.term, seconds(at-all[begin].Time))
	if rival == r.leader {
		return line + "it campaigns itself.", adviceLeaderCampaigns
	}
	requests := slices.DeleteFunc(slices.Clone(all[begin:end]), func(m *Message) bool {
		return !isOfReign(m)
	})
	more, advice := s.describeSilence(requests, rival, at)
	return line + more, advice
}

// describeSilence says what a follower had last got of a leader's requests when it campaigned.
func (s *settler) describeSilence(
	requests []*Message, rival string, at int64,
) (line, advice string) {
	var last *Message
	for _, m := range requests {
		if m.Raft.To == rival && m.Delivered() {
			last = m
		}
	}
	if last == nil {
		return rival + " campaigns, which has got no request in that term.", ""
	}
	silence := at - last.Time
	line = fmt.Sprintf("%s campaigns, %s after the last %v.",
		rival, seconds(silence), last.Raft.Kind)
	// The shortest election timeout is not known. It is seldom less than half of the longest.
	switch timeout := s.cluster.calm.plan.Timeout; {
	case !s.isAnswered(last):
		line += " It has not answered that."
	case silence < timeout/4:
		advice = adviceHeartbeats
	case at-requests[len(requests)-1].Time > timeout/3: // or else it leaves out only this follower
		advice = adviceRareHeartbeats
	}
	return line, advice
}

// isAnswered reports whether any message of the cluster is a reply to a request.
func (s *settler) isAnswered(request *Message) bool {
	return slices.ContainsFunc(s.cluster.messages[request.ID:], func(m *Message) bool {
		return m.IsReply() && s.requestOf(m) == request
	})
}
