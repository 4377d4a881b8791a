package scenario

import "slices"

var election = Scenario{
	Name: "election", Rule: "one-leader-per-term", Section: "§5.2",
	Play: func(s *Script) {
		old, term := s.Leader()
		s.Cast("old leader", old)
		s.watchCommitIndex(old, term) // two heartbeats
		s.pauseAt(AppendEntries)
		s.Step("leader", "%s is the leader of term %d, and sends heartbeats.", old, term)

		cut := s.Isolate(old)
		late := s.Hold(From(old), AppendEntries)
		s.Step("cut", "The bench cuts %s off, so its heartbeats no longer arrive.", old)

		s.pauseAt(RequestVote)
		request := s.Await("a follower to campaign", RequestVote, Not(From(old)), AfterTerm(term))
		s.Cast("candidate", request.From)
		s.Step("candidate", "%s times out, starts term %d and asks for votes.",
			request.From, request.Term)

		s.pauseAt(VoteReply, Granted)
		vote := s.Await("a vote", VoteReply, Granted, AfterTerm(term))
		s.Cast("voter", vote.From)
		s.Step("vote", "%s votes for %s in term %d.", vote.From, vote.To, vote.Term)

		s.pauseAt(AppendEntries, AfterTerm(term))
		leader, next := s.awaitLeaderAfter(term, old)
		s.Cast("leader", leader)
		s.Step("elected", "%s has won the election, and sends heartbeats in term %d.", leader, next)
		if s.isLesson() && (leader != request.From || next != request.Term || vote.To != leader) {
			s.Stop("a second candidate took votes from %s, whom the captions follow", request.From)
		}
		s.Reached()

		for _, id := range s.Others(old, leader) {
			s.Watch(0.25, From(id), To(leader), AppendReply, AfterTerm(term))
		}
		s.pauseAt(To(old))
		cut.Lift() // first, or a prompt rejection would be dropped
		late.Release()
		s.Heal()
		s.Step("healed", "%s is connected again, and its heartbeats of term %d arrive late.",
			old, term)
		s.Await(old+" to learn of the new term", From(old), AfterTerm(term))
		s.Step("stepped-down", "%s has seen a later term and is no longer the leader.", old)
	},
}

// awaitLeaderAfter waits for a leader of a later term, other than the given nodes.
func (s *Script) awaitLeaderAfter(term int64, except ...string) (string, int64) {
	m := s.awaitElection("a new leader", AppendEntries, AfterTerm(term), Not(From(except...)))
	return m.From, m.Term
}

var splitVote = Scenario{
	Name: "split-vote", Rule: "one-vote-per-term", Section: "§5.2",
	Play: func(s *Script) {
		old, _ := s.Leader()
		rivals := s.Others(old)[:2]
		a, b := rivals[0], rivals[1]
		s.Cast("candidates", a, b)
		s.Drop(To(rivals...), Leading)
		s.Step("cut", "The heartbeats of %s no longer reach %s.", old, rivals)
		term, requests := s.Nominate(a, b)
		s.Step("candidates", "%s are both candidates in term %d.", rivals, term)

		// Each gets one vote less than it needs. An odd cluster has a voter left, whose vote is lost.
		voters, share := s.Others(a, b), s.Majority()-2
		forA, forB, spare := voters[:share], voters[share:2*share], voters[2*share:]
		s.Drop(Leading, Not(AfterTerm(term-1)))
		s.Drop(From(spare...), To(a), VoteReply)
		requests.Release(From(a), To(slices.Concat(forA, spare)...))
		requests.Release(From(b), To(forB...))
		s.awaitVotes(voters, term)
		s.Cast("voters", voters...)
		s.Step("split", "%s gets a vote from %s, and %s from %s: neither has a majority.",
			a, forA, b, forB)
		s.toldTerms[term] = true

		since := s.Mark()
		s.pauseAt(VoteReply, Not(Granted))
		requests.Release()
		s.Step("second-request", "Each node now gets the other request, and must not vote again.")
		s.forbidInLesson("a candidate timed out before the tie was complete", AfterTerm(term))
		s.watchAnswer(After(since), From(voters...), VoteReply, InTerm(term))
		s.Reached()
		s.Watch(0.25, AppendEntries, InTerm(term))

		s.pauseAt(AppendEntries, s.inHighestTerm)
		s.Heal()
		leader, next := s.AwaitLeader()
		s.Cast("leader", leader)
		s.Step("elected", "The random timeouts break the tie: %s is the leader of term %d.",
			leader, next)
	},
}

var lateRival = Scenario{
	Name: "late-rival", Rule: "one-vote-per-term", Section: "§5.2",
	Play: func(s *Script) {
		old, _ := s.Leader()
		candidates := s.Others(old)[:2]
		voters := s.Others(candidates...)
		s.Cast("candidates", candidates...)
		s.Cast("voters", voters...)
		term, requests := s.Nominate(candidates...)
		s.Step("candidates", "%s are both candidates in term %d.", candidates, term)

		rival, winner := s.inOrderOfCampaign(candidates, term)
		requests.Release(From(winner), To(voters...))
		s.awaitVotes(voters, term)
		for _, id := range voters {
			s.Await("a heartbeat of "+winner, From(winner), To(id), AppendEntries, InTerm(term))
		}
		for _, id := range voters {
			s.Watch(0.25, From(id), To(winner), AppendReply, InTerm(term))
		}
		s.Cast("leader", winner)
		s.Cast("rival", rival)
		s.Step("elected", "%s wins term %d, and the voters have its heartbeat.", winner, term)

		since := s.Mark()
		requests.Release(From(rival), To(voters...))
		s.Step("late-request", "The requests of %s arrive late. The voters must not vote again.",
			rival)
		s.Reached()
		s.Watch(0.25, After(since), To(rival), VoteReply) // a node with a leader need not answer
	},
}

// inOrderOfCampaign returns two candidates of a term in the order in which they started it. The
// later one stays in the term for longer.
func (s *Script) inOrderOfCampaign(candidates []string, term int64) (earlier, later string) {
	earlier = s.Seen(RequestVote, InTerm(term), From(candidates...))[0].From
	return earlier, candidates[1-slices.Index(candidates, earlier)]
}

var minorityElection = Scenario{
	Name: "minority-election", Rule: "elected-by-majority", Section: "§5.2",
	Play: func(s *Script) {
		old, _ := s.Leader()
		candidate := s.Others(old)[0]
		s.Cast("candidate", candidate)
		term, requests := s.Nominate(candidate)
		s.Step("candidate", "%s is a candidate in term %d.", candidate, term)

		voters := s.Others(candidate)
		few, rest := voters[:s.Majority()-2], voters[s.Majority()-2:]
		s.Cast("voters", few...)
		s.Cast("late voters", rest...)
		s.Drop(Leading)
		late := s.Hold(From(rest...), VoteReply)
		requests.Release()
		s.awaitVotes(voters, term)
		s.Deliver(s.Seen(From(few...), VoteReply, InTerm(term))...)
		s.Step("minority", "%s has %d of %d votes with its own, and each arrives twice. "+
			"The others are held.", candidate, len(few)+1, len(voters)+1)

		s.Pass(From(candidate), PreVote)
		next := s.Await(candidate+" to campaign again or to lead", From(candidate),
			Any(All(RequestVote, AfterTerm(term)), All(AppendEntries, InTerm(term))))
		if AppendEntries(next) {
			s.Step("elected", "%s acts as the leader of term %d.", candidate, term)
			s.Reached()
			return
		}
		s.Step("next-term", "%s starts term %d, and its requests are lost.", candidate, next.Term)
		late.Release()
		s.Step("late-votes", "The held votes of term %d arrive, and must not count in this term.",
			term)
		s.Reached()
		s.Watch(0.5, From(candidate), AppendEntries, AfterTerm(term))
	},
}

var restartAfterVote = Scenario{
	Name: "restart-after-vote", Rule: "one-vote-per-term", Section: "§5.2, Figure 2", Kills: true,
	Play: func(s *Script) {
		old, _ := s.Leader()
		followers := s.Others(old)
		s.Cast("candidates", followers[:2]...)
		term, requests := s.Nominate(followers[:2]...)
		s.Step("candidates", "%s are both candidates in term %d.", followers[:2], term)

		second, first := s.inOrderOfCampaign(followers[:2], term)
		s.Drop(VoteReply)
		var voters []string
		voteAndDie := func(voter string) {
			s.Lag(voter)
			requests.Release(From(first), To(voter))
			s.awaitVotes([]string{voter}, term)
			s.Kill(voter)
			voters = append(voters, voter)
			s.Cast("voters", voters...)
		}

		// A node may store its vote together with a new term, or alone. A follower learns of the
		// term from the request. The old leader learns of it earlier, from a rejection.
		if len(followers) > 2 {
			voteAndDie(followers[2])
			s.Step("vote", "%s votes for %s, and is killed at once.", followers[2], first)
		}
		// With a head start, it is no longer the leader and sends nothing to reject.
		if !s.needsHeadStart {
			s.inform(old, first, term)
		}
		voteAndDie(old)
		s.Step("vote-in-known-term", "%s learns of term %d, then votes for %s, and is killed.",
			old, term, first)

		for _, voter := range voters {
			s.Restart(voter)
			request := requests.Release(From(second), To(voter))
			if len(request) > 0 {
				s.watchAnswer(From(voter), To(second), VoteReply)
			}
		}
		s.Step("second-request", "After the restart, %s asks %s for a vote in the same term.",
			second, voters)
		s.Reached()
	},
}

// inform lets an old leader learn of a term from a candidate's rejection.
func (s *Script) inform(old, candidate string, term int64) {
	since := s.Mark()
	link := s.Pass(Between(old, candidate), Any(From(old), Not(Campaign)))
	s.watchAnswer(After(since), From(candidate), To(old), Not(Campaign))
	link.Lift()
	s.Watch(0.1, After(since), From(old), InTerm(term))
}
