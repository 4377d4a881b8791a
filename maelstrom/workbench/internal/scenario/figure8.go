package scenario

// figure8 follows the panels of Figure 8, with partitions in place of crashes. As in the paper, s1
// is the first leader and s5 its rival.
var figure8 = Scenario{
	Name: "figure-8", Rule: "commit-in-current-term", Section: "§5.4.2", Clients: true,
	Play: func(s *Script) {
		s1, term := s.Leader()
		followers := s.Others(s1)
		s5, voters, few := followers[0], followers[1:s.Majority()], followers[s.Majority():]
		s.Cast("leader", s1)
		s.Cast("rival", s5)
		s.Cast("voters", voters...)

		s.Drop(Not(Leading))
		index, _ := s.Append(s1, few...)
		s.Drop()
		s.Step("a", "(a) %s appends entry %d in term %d, and gets it to %s.", s1, index, term, few)

		second := s.Elect(s5, voters...)
		if second.End() < index {
			s.Write(s5)
		}
		s.Await(s5+" to send a new entry", From(s5), AppendEntries, AfterTerm(term), Covers(index))
		s.Step("b", "(b) %s is elected in term %d, and appends another entry %d, which no node gets.",
			s5, second.Term, index)

		// The followers are just enough for a majority.
		holders := followers[len(followers)-len(voters):]
		s.Pass(Between(s1, holders...), Any(Leading, AppendReply), AfterTerm(second.Term))
		third := s.Elect(s1, followers[1:]...).Term
		s.awaitAcknowledgements(holders, third, index)
		s.Step("c", "(c) %s is elected in term %d, and gets its entry of term %d to a majority. "+
			"That alone does not commit it.", s1, third, term)
		s.Reached()
		s.watchCommitIndex(s1, third)

		s.Drop()
		if s.End(s1) > index {
			refuseRival(s, s1, s5, index)
		} else {
			electRival(s, s1, s5, index)
		}
	},
}

// electRival is panel (d): the rival wins, because its last entry has the higher term.
func electRival(s *Script, s1, s5 string, index int64) {
	voters := s.Others(s1, s5)
	s.Pass(Between(s5, voters...), Any(Leading, AppendReply), AfterTerm(s.Term(s1)))
	term := s.Elect(s5, voters...).Term
	s.awaitAcknowledgements(voters, term, index)
	s.Step("d", "(d) %s is elected in term %d, and replaces entry %d, although a majority had it.",
		s5, term, index)
}

// refuseRival is panel (e): the leader has also replicated an entry of its own term, such as a
// no-op, so the rival cannot win.
func refuseRival(s *Script, s1, s5 string, index int64) {
	s.Step("e", "(e) %s has also sent entry %d, of its own term. On a majority, that commits both.",
		s1, index+1)
	since := s.Mark()
	s.OnlyCampaign(s5, s.Others(s1, s5)...)
	var refusal *Message
	s.require("a node to refuse "+s5, electionTimeouts, s.finder(&refusal, []Match{
		After(since), To(s5), Not(Granted),
		func(m *Message) bool { return m.Request != nil && m.Request.Open },
	}))
	s.Step("refused", "%s campaigns, but %s refuses it, because its log is no longer up to date.",
		s5, refusal.From)
}
