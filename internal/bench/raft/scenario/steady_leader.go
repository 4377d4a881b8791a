package scenario

const (
	// steadyCampaigns is how often a follower without heartbeats times out while the others must not.
	steadyCampaigns = 4
	// steadyTries is how many leaders an attempt watches. On a busy machine, a correct follower may
	// time out too.
	steadyTries = 3
)

var steadyLeader = Scenario{
	Name: "steady-leader", Rule: "one-leader-per-term", Section: "§5.1, §5.2",
	Play: func(s *Script) {
		follower, steady := s.watchLeader()
		for try := 1; !steady; try++ {
			if try == steadyTries {
				s.Stop("followers campaigned against %d leaders in a row, although the bench "+
					"delivered their heartbeats", steadyTries)
			}
			s.Settle()
			follower, steady = s.watchLeader()
		}
		leader, term := s.Leader()
		s.Step("steady", "%s has timed out %d times, and the others still follow %s.",
			follower, steadyCampaigns, leader)
		if s.Term(follower) <= term { // with pre-vote, its term has not increased
			s.Reached()
			return
		}

		since := s.Mark()
		s.Drop(Campaign)
		s.Pass(Between(leader, follower), Not(Campaign))
		if s.watchAnswer(After(since), From(follower), To(leader), Not(Campaign)) == nil {
			s.Step("ignored", "%s ignores the heartbeats of the earlier term.", follower)
			s.Reached()
			return
		}
		s.Await(follower+" to reject an old heartbeat",
			After(since), From(follower), To(leader), Rejection, AfterTerm(term))
		s.Step("rejected", "%s rejects a heartbeat. Only its reply tells %s of the later term.",
			follower, leader)
		s.Await(leader+" to step down, and then to campaign or to send a later term",
			After(since), From(leader), Any(Campaign, AfterTerm(term)))
		s.Step("stepped-down", "%s is no longer the leader.", leader)
		s.Reached()
	},
}

// watchLeader cuts a follower off, and reports whether the other nodes keep their term while that
// follower times out several times. The follower serves as the clock because Timeout is measured
// from heartbeats, and so is wrong for nodes that ignore them.
func (s *Script) watchLeader() (follower string, steady bool) {
	leader, term := s.Leader()
	follower = s.Others(leader)[0]
	s.Cast("leader", leader)
	s.Cast("follower", follower)
	s.Isolate(follower)
	s.Step("cut", "The bench cuts %s off. The others still get the heartbeats of %s.",
		follower, leader)
	since, reached := s.Mark(), term
	rival := All(Not(From(follower)), Any(RequestVote, AppendEntries), AfterTerm(term))
	for range steadyCampaigns {
		timeout := All(From(follower), To(leader), Any(PreVote, All(RequestVote, AfterTerm(reached))))
		m := s.Await(follower+" to time out", After(since), Any(rival, timeout))
		if rival(m) {
			return follower, false
		}
		since, reached = m.Seq, m.Term
	}
	return follower, len(s.Seen(rival)) == 0
}
