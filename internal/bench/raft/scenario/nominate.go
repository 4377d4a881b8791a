package scenario

import (
	"fmt"
	"slices"
	"time"
)

// headStart is how many terms candidates get ahead before the voters lose their leader. From then
// on, the voters' terms rise as fast as theirs, and by chance faster.
const headStart = 3

// Nominate makes followers of the current leader candidates of a later term, and returns that term
// and the rule that holds their RequestVotes. The other nodes have not learned of the term, are
// ready to vote, and cannot campaign until the cluster is healed.
func (s *Script) Nominate(candidates ...string) (term int64, requests *Rule) {
	leader, current := s.Leader()
	term = current + 1
	since := s.Mark()
	s.Drop(Campaign)
	s.Drop(To(candidates...), Leading)
	s.Drop(From(candidates...), Rejection, AfterTerm(current))
	requests = s.Hold(From(candidates...), RequestVote, InTerm(term))
	// A candidate with pre-vote needs voters that have lost the leader too. Other voters keep it,
	// because they would otherwise use their votes for themselves.
	if PreVote(s.Await("a follower to time out", After(since), From(candidates...), Campaign)) {
		s.Drop(Leading, InTerm(current))
		s.awaitLeaderless(s.Others(candidates...), candidates[0], 2)
		defer s.Pass(From(candidates...), Not(To(candidates...)), PreVote,
			Sometimes(func(m *Message) bool { return s.Term(m.From) < term })).Lift()
	} else if s.needsHeadStart {
		s.outrunVoters(leader, candidates, current)
		term = s.HighestTerm() + 1
		requests = s.Hold(From(candidates...), RequestVote, InTerm(term))
		s.awaitCampaigns(candidates, current, term)
	}
	for _, id := range candidates {
		for _, voter := range s.Others(id) {
			s.Await(fmt.Sprintf("%s to campaign in term %d", id, term),
				From(id), To(voter), RequestVote, InTerm(term))
		}
	}
	return term, requests
}

// awaitLeaderless waits until voters with pre-vote, who get no more heartbeats, have timed out a
// number of times and so no longer ignore a candidate. Once is not enough: a node may adapt its
// timeout to the delay of a held request, and then trust its old leader again.
func (s *Script) awaitLeaderless(voters []string, candidate string, times int) {
	start := s.Mark()
	leader, _ := s.Leader()
	for _, id := range voters {
		if id == leader && s.Watch(2*awaitTimeouts, After(start), From(id), PreVote) == nil {
			continue // a leader need not step down without a majority
		}
		since := start
		for range times {
			since = s.Await(id+" to time out", After(since), From(id), To(candidate), PreVote).Seq
		}
	}
}

// outrunVoters is for voters without pre-vote that ignore candidates while they have a leader (§6).
// It deposes the leader of the current term once the candidates have their head start. It then
// waits for the voters to time out, because some forget their leader only then.
func (s *Script) outrunVoters(leader string, candidates []string, current int64) {
	since, first := s.Mark(), candidates[0]
	s.Await(first+" to campaign", From(first), RequestVote, AfterTerm(current))
	heartbeats := s.Pass(From(leader), To(first), Leading)
	rejection := s.Watch(0.5, After(since), From(first), Rejection, AfterTerm(current))
	heartbeats.Lift()
	s.awaitCampaigns(candidates, current, current+headStart)
	s.Drop(From(leader), Leading, InTerm(current))
	if rejection != nil {
		s.Deliver(rejection)
	}
	s.wait(func() time.Duration { return awaitTimeouts * s.Timeout() }, func() bool {
		return !slices.ContainsFunc(s.cfg.Nodes, func(id string) bool { return s.of(id).led })
	})
}

// awaitCampaigns waits until the candidates have got from one term to another. Each term has its
// own time limit.
func (s *Script) awaitCampaigns(candidates []string, from, to int64) {
	for term := from; term < to; term++ {
		s.AwaitEach("another campaign", candidates, RequestVote, AfterTerm(term))
	}
}

// awaitVotes waits until each of the voters has voted for a candidate of Nominate. If one does not,
// and the nodes have no pre-vote, later candidates get a head start.
func (s *Script) awaitVotes(voters []string, term int64) {
	before := s.needsHeadStart
	s.needsHeadStart = len(s.Seen(PreVote)) == 0
	for _, id := range voters {
		m := s.Await("a vote from "+id,
			From(id), InTerm(term), Any(All(VoteReply, Granted), RequestVote))
		if RequestVote(m) {
			s.Stop("%s timed out and campaigned itself before it was asked", id)
		}
	}
	s.needsHeadStart = before
}
