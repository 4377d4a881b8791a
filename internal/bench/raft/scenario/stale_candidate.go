package scenario

// extraEntries is how many entries a deposed leader gets. It exceeds what the new leader appends: a
// no-op and a write, which may be repeated.
const extraEntries = 5

// staleTimeouts is how many election timeouts the script waits for voters with pre-vote to notice
// that their leader is gone. Maelraft lengthens its timeout up to fivefold after it has received a
// delayed message, so one timeout is not enough.
const staleTimeouts = 5

var staleCandidate = Scenario{
	Name: "stale-candidate", Rule: "election-restriction", Section: "§5.4.1", Clients: true,
	Play: func(s *Script) {
		campaignWithShortLog(s)
		s.Settle()
		campaignWithOldLog(s)
		s.Reached()
	},
}

// campaignWithShortLog delays a candidate's requests until the voters have an entry that it lacks.
// The candidate is up to date when it starts, so a pre-vote does not stop it.
func campaignWithShortLog(s *Script) {
	leader, _ := s.Leader()
	candidate := s.Others(leader)[0]
	voters := s.Others(leader, candidate)
	s.Cast("leader", leader)
	s.Cast("candidate", candidate)
	s.Cast("voters", voters...)

	// The write starts when the candidate times out, so that the client does not time out first.
	since, end := s.Mark(), s.End(leader)
	s.Drop(To(candidate), Leading)
	s.Drop(From(candidate), Rejection) // it would reveal the new term
	s.Hold(From(candidate), Campaign)
	asks := s.Await(candidate+" to time out", After(since), From(candidate), Campaign)
	entries := s.Hold(From(leader), To(voters...), Leading)
	s.Write(leader)
	s.Await("a new entry", After(since), From(leader), AppendEntries, Covers(end+1))
	s.Drop(Campaign, Not(From(candidate)))
	preVotes := s.Pass(From(candidate), PreVote, Sometimes(func(*Message) bool {
		return s.Term(candidate) == s.Term(leader)
	}))
	request := s.Await(candidate+" to campaign", After(since), From(candidate), RequestVote)
	preVotes.Lift()
	s.Step("candidate", "%s is a candidate in term %d, and its requests are delayed.",
		candidate, request.Term)

	entries.Lift()
	entries.Release()
	s.Await("a follower to store the new entry",
		After(since), From(voters...), AppendReply, Covers(end+1))
	s.Step("behind", "Meanwhile %s gets entry %d to its other followers.", leader, end+1)

	if PreVote(asks) { // such voters ignore candidates until they have lost the leader
		s.Drop(From(leader), Leading)
		s.awaitLeaderless(voters, candidate, staleTimeouts)
	} else {
		s.AwaitEach("an acknowledgement", voters, After(since), AppendReply, Covers(end+1))
	}
	for _, voter := range voters {
		s.Deliver(s.Await("a request for "+voter,
			From(candidate), To(voter), RequestVote, InTerm(request.Term)))
	}
	s.watchAnswer(After(since), From(voters...), To(candidate), VoteReply)
	s.Step("short-log", "The requests arrive. The log of %s is shorter, so no node may vote for it.",
		candidate)
	s.Watch(0.1, From(candidate), AppendEntries, InTerm(request.Term))
}

// campaignWithOldLog lets a deposed leader campaign with entries that it never replicated.
func campaignWithOldLog(s *Script) {
	old, term := s.Leader()
	s.Cast("candidate", old)
	s.Cast("voters", s.Others(old)...)
	s.Isolate(old)
	for range extraEntries {
		s.Write(old)
	}
	s.Step("cut", "%s is cut off, and appends %d entries in term %d.", old, extraEntries, term)

	leader, next := s.awaitLeaderAfter(term, old)
	s.Commit(leader)
	s.Cast("leader", leader)
	s.Step("overtaken", "%s commits an entry in term %d, in a shorter log.", leader, next)

	since, end := s.Mark(), s.End(leader)
	s.OnlyCampaign(old, s.Others(old)...)
	if len(s.Seen(PreVote)) > 0 { // no rival starts a term, so only a rejection can depose it
		s.Pass(Any(From(old), To(old)),
			Sometimes(func(m *Message) bool { return s.showsLaterTerm(old, m) }))
	}
	request := s.awaitOpenRequests(old, since, s.Majority()-1)
	if request.LastLogIndex.N < end || request.LastLogTerm.N >= next {
		s.Stop("the log of %s is not longer and older than that of %s", old, leader)
	}
	s.Step("old-log", "%s campaigns. Its log is longer but ends in an older term, so it must lose.",
		old)
	s.Watch(0.5, After(since), From(old), AppendEntries, AfterTerm(next))
}

// ignoredRequests is how many requests a voter must get before its silence counts as a refusal.
const ignoredRequests = 3

// awaitOpenRequests waits until a number of voters have answered or ignored a candidate when only
// its log could decide. It returns one such request.
func (s *Script) awaitOpenRequests(candidate string, since Mark, voters int) (request *Message) {
	asked, decided := map[string]int{}, map[string]bool{}
	s.awaitElection("the voters to answer "+candidate, After(since), func(m *Message) bool {
		if m.From == candidate && m.Open {
			if asked[m.To]++; asked[m.To] > ignoredRequests {
				request, decided[m.To] = m, true
			}
		} else if m.To == candidate && m.Request != nil && m.Request.Open {
			request, decided[m.From] = m.Request, true
		}
		return len(decided) >= voters
	})
	return request
}
