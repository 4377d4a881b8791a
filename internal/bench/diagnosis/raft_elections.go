package diagnosis

import (
	"fmt"
	"slices"
	"time"

	"maelraft/internal/bench/history"
	"maelraft/internal/bench/raft/raftmsg"
)

// This file explains scenarios that stop because of the nodes' elections and timers.

const (
	// repeated is how often something must happen before it counts as a habit of the nodes.
	repeated = 3
	// handling is more than the time that a node needs for a message, and less than any election
	// timeout.
	handling = 100 * time.Millisecond
)

// votesNotAnswered finds nodes that have never replied to a candidate.
func votesNotAnswered(i impasse) explanation {
	asked := where(i.all.of(raftmsg.RequestVote), func(m *raftMessage) bool {
		return m.delivered() && m.End < i.to-time.Second
	})
	isAnswered := func(m *raftMessage) bool { return m.reply != nil }
	if len(asked) < repeated || len(i.all.of(raftmsg.VoteReply)) > 0 ||
		slices.ContainsFunc(asked, isAnswered) || len(i.stalls) > 0 {
		return explanation{}
	}
	return explanation{
		evidence: []string{fmt.Sprintf("the nodes received %d %s, and answered none",
			len(asked), asked[0].kind())},
		advice:     "Reply to each request_vote, with your term and with vote_granted.",
		atAnySpeed: true,
	}
}

// winnerSilent finds that no node has ever led, although one had the votes.
func winnerSilent(i impasse) explanation {
	if len(i.all.of(raftmsg.AppendEntries)) > 0 {
		return explanation{}
	}
	votes := i.all.of(raftmsg.VoteReply).agreeing()
	for _, campaign := range sample(i.all.of(raftmsg.RequestVote)) {
		node, term := campaign.Src, campaign.raft.Term
		got := votes.inTerm(term).received(node, campaign.Sent, campaign.Sent+handling)
		if i.t.isMajority(got.senders()) {
			return explanation{
				evidence: []string{fmt.Sprintf("%s had %d of %d votes in term %d, with its own, "+
					"but no node ever sent append_entries",
					node, got.senders()+1, len(i.t.nodes), term)},
				advice: "A candidate with a majority must become the leader and send heartbeats " +
					"at once: the bench recognizes a leader by its append_entries.",
				atAnySpeed: true,
			}
		}
	}
	return explanation{}
}

// campaignsInStep finds nodes that all time out together, term after term.
func campaignsInStep(i impasse) explanation {
	campaigns := i.during.of(raftmsg.RequestVote)
	if len(campaigns) == 0 || len(i.all.of(raftmsg.AppendEntries)) > 0 {
		return explanation{}
	}
	terms := map[int64]bool{}
	for _, m := range campaigns {
		terms[m.raft.Term] = true
	}
	for term := range terms {
		if voters := len(i.t.nodes) - campaigns.inTerm(term).senders(); i.t.isMajority(voters) {
			delete(terms, term)
		}
	}
	passed := last(campaigns).raft.Term - campaigns[0].raft.Term
	if len(terms) < max(repeated, int(passed)) {
		return explanation{}
	}
	return explanation{
		evidence: []string{fmt.Sprintf("in %d terms, so many nodes campaigned that none could win",
			len(terms))},
		advice: "The nodes time out together. Choose a new random timeout for each election, from " +
			"a wide range such as 300 to 600 ms.",
	}
}

// voteNeverFreed finds voters that refuse every candidate of a new term, although they have no
// leader, have not voted in that term, and have nothing in their logs.
func voteNeverFreed(i impasse) explanation {
	if len(i.all.withEntries()) > 0 {
		return explanation{}
	}
	var refusals raftMessages
	for _, m := range sample(i.during.of(raftmsg.VoteReply)) {
		own := i.all.from(m.Src).inTerm(m.raft.Term)
		isFree := len(own.of(raftmsg.RequestVote)) == 0 && len(own.agreeing()) == 0
		hasLeader := len(i.during.of(raftmsg.AppendEntries).received(m.Src, i.from, m.Sent)) > 0
		if isFree && !hasLeader && m.request != nil && i.hasVotedBefore(m) &&
			m.request.field("term").Int() == m.raft.Term {
			refusals = append(refusals, m)
		}
	}
	if len(refusals) < repeated || len(i.during.of(raftmsg.VoteReply).agreeing()) > len(refusals) {
		return explanation{}
	}
	m := last(refusals)
	return explanation{
		evidence: append([]string{fmt.Sprintf("%s refused %s although it had not voted in term %d",
			m.Src, m.Dest, m.raft.Term)}, lines(m.request, m.message)...),
		advice: "The voter keeps the vote of an earlier term. " +
			"Clear it when the term increases.",
		atAnySpeed: true,
	}
}

// hasVotedBefore reports whether the sender of m had voted in an earlier term, and has granted no
// vote since its first.
func (i impasse) hasVotedBefore(m *raftMessage) bool {
	own := i.all.from(m.Src)
	votes := where(own, func(vote *raftMessage) bool {
		return vote.raft.Kind == raftmsg.RequestVote || vote.raft.Granted
	})
	isFreed := func(v *raftMessage) bool { return v.raft.Granted && v.Dest != votes[0].Dest }
	return len(votes) > 0 && votes[0].raft.Term < m.raft.Term &&
		!slices.ContainsFunc(votes, isFreed)
}

// leaderNotDeposed finds a leader that goes on in its term after it has learned of a later one.
func leaderNotDeposed(i impasse) explanation {
	for _, node := range i.t.nodes {
		led := last(i.during.from(node).of(raftmsg.AppendEntries))
		if led == nil {
			continue
		}
		news := find(i.all.received(node, beginning, led.Sent-time.Second), func(m *raftMessage) bool {
			isOfLog := m.raft.Kind == raftmsg.AppendReply || m.raft.Kind == raftmsg.AppendEntries
			return isOfLog && m.raft.Term > led.raft.Term
		})
		if news != nil {
			return explanation{
				evidence: append([]string{fmt.Sprintf("%s learned of term %d, and went on leading "+
					"term %d", node, news.raft.Term, led.raft.Term)},
					lines(news.message, led.message)...),
				advice: fmt.Sprintf("A leader must adopt the later term of any message, also of "+
					"%s, and become a follower.", news.kind()),
				atAnySpeed: true,
			}
		}
	}
	return explanation{}
}

// timerNotRestarted finds followers that campaign in the middle of a steady run of heartbeats.
func timerNotRestarted(i impasse) explanation {
	var hasty raftMessages
	for _, node := range i.t.nodes {
		own := i.during.from(node)
		for k, m := range own {
			if k > 0 && m.raft.Kind == raftmsg.RequestVote && own[k-1].raft.Success &&
				hasFollowedUntil(own[:k], m.Sent) {
				hasty = append(hasty, own[k-1], m)
			}
		}
	}
	if len(hasty) < 2*repeated {
		return explanation{}
	}
	return explanation{
		evidence: append([]string{fmt.Sprintf("%d times, a follower campaigned within %v of "+
			"accepting a leader's request", len(hasty)/2, handling)},
			lines(hasty[0].message, hasty[1].message)...),
		advice:     "Restart the election timer on each append_entries from the current leader.",
		atAnySpeed: true,
	}
}

// hasFollowedUntil reports whether a node has accepted requests just before a time, and also a
// little earlier. A node that was starved until then has only the former.
func hasFollowedUntil(own raftMessages, at time.Duration) bool {
	accepts := func(from, to time.Duration) bool {
		return len(own.sent(from, to).of(raftmsg.AppendReply).agreeing()) > 0
	}
	return accepts(at-handling, at) && accepts(at-2*handling, at-handling)
}

// noCampaign finds awaited nodes that stay quiet without a leader. A wait lasts several election
// timeouts, so its second half has at least one. A node whose replies are late may have campaigned
// too, into a buffer that it does not flush.
func noCampaign(i impasse) explanation {
	nodes := i.scenario.Awaited
	if len(nodes) == 0 {
		nodes = i.t.nodes
	}
	since := (i.from + i.to) / 2
	isKill := func(kill history.Moment) bool { return kill.Time <= i.to }
	isLate := func(m *raftMessage) bool {
		return m.request != nil && m.Sent > m.request.End+time.Second
	}
	isIdle := func(node string) bool {
		return !slices.ContainsFunc(i.all.from(node), isLate) &&
			len(between(i.t.from[node], since, i.to)) == 0 &&
			len(i.t.fromPeers(node, since, i.to)) == 0 &&
			!slices.ContainsFunc(i.Kills(node), isKill)
	}
	if i.scenario.WaitTo == 0 || len(i.stalls) > 0 || !every(nodes, isIdle) {
		return explanation{}
	}
	return explanation{
		evidence: []string{fmt.Sprintf("for the last %s of the wait, %s heard from no leader and "+
			"did not campaign", seconds(i.to-since), listNodes(nodes))},
		advice: "The election timer must run whenever a node is not the leader: restart it when " +
			"a node campaigns, and when a leader steps down.",
	}
}
