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

		second := s.electNext(s5, voters...)
		if second.End() < index {
			s.Write(s5)
		}
		s.Await(s5+" to send a new entry", From(s5), AppendEntries, AfterTerm(term), Covers(index))
		s.Step("b", "(b) %s is elected in term %d, and appends another entry %d, which no node gets.",
			s5, second.Term, index)

		// The voters lack the entry, and are just enough for a majority. A leader that sends them
		// the entry alone gets no later one through, such as its no-op.
		s.Pass(Between(s1, voters...), Any(Leading, AppendReply), AfterTerm(second.Term))
		s.Drop(From(s1), AppendEntries, Covers(index+1), Sometimes(func(m *Message) bool {
			return s.hasAcknowledged(m.To, m.Term, index)
		}))
		if s.isLesson() { // or those nodes time out, and their term deposes the rival in (d)
			s.Pass(From(s1), To(few...), AppendEntries, Not(HasEntries), AfterTerm(second.Term))
		}
		third := s.electNext(s1, followers[1:]...).Term
		acks := s.awaitAcknowledgements(voters, third, index)
		if s.isLesson() {
			s.awaitNextEntry(acks)
		}
		s.Step("c", "(c) %s is elected in term %d, and gets its entry of term %d to a majority. "+
			"That alone does not commit it.", s1, third, term)
		s.Reached()
		if !s.isLesson() { // a lesson has seen it, and the voters could time out meanwhile
			s.watchCommitIndex(s1, third)
		}

		s.Drop()
		if len(s.Seen(To(s1), AppendReply, InTerm(third), Covers(index+1))) > 0 {
			refuseRival(s, s1, s5, index)
		} else {
			electRival(s, s1, s5, index)
		}
	},
}

// awaitNextEntry waits until a leader has followed each acknowledgement with a later entry. That
// request shows that it has counted the acknowledgement, and what it has committed.
func (s *Script) awaitNextEntry(acks []*Message) {
	for _, ack := range acks {
		s.Await(ack.To+" to send its next entry",
			After(ack.Seq), From(ack.To), To(ack.From), AppendEntries, Covers(ack.End()+1))
	}
}

// electNext is Elect for nodes that are cut off from each other. Voters without pre-vote would time
// out as often as the candidate, and use their votes for themselves. So until the candidate
// campaigns, the others get heartbeats, and a candidate that still leads an old term gets the
// rejections of its own.
func (s *Script) electNext(id string, voters ...string) (first *Message) {
	_, term := s.Leader()
	since := s.Mark()
	defer s.OnlyCampaign(id, voters...).Lift()
	calm := Rules{
		s.Pass(Not(To(id)), AppendEntries, Not(HasEntries)),
		s.Pass(From(voters...), To(id), Rejection),
	}
	s.Watch(awaitTimeouts, After(since), From(id), Campaign)
	calm.Lift()
	return s.awaitElection(id+" to win an election", From(id), AppendEntries, AfterTerm(term))
}

// hasAcknowledged reports whether a node's log is known to match that of a term's leader up to an
// index, and no further.
func (s *Script) hasAcknowledged(id string, term, index int64) bool {
	n := s.of(id)
	return n.ackedTerm == term && n.acked == index
}

// electRival is panel (d): the rival wins, because its last entry has the higher term.
func electRival(s *Script, s1, s5 string, index int64) {
	voters := s.Others(s1, s5)
	s.Pass(Between(s5, voters...), Any(Leading, AppendReply), AfterTerm(s.Term(s1)))
	term := s.electNext(s5, voters...).Term
	s.awaitAcknowledgements(voters, term, index)
	s.Step("d", "(d) %s is elected in term %d, and replaces entry %d, although a majority had it.",
		s5, term, index)
}

// refuseRival is panel (e): an entry of the leader's own term, such as a no-op, has traveled with
// the old one, so the rival cannot win.
func refuseRival(s *Script, s1, s5 string, index int64) {
	s.Step("e", "(e) %s has also sent entry %d, of its own term. On a majority, that commits both.",
		s1, index+1)
	since := s.Mark()
	s.OnlyCampaign(s5, s.Others(s1, s5)...)
	refusal := s.awaitElection("a node to refuse "+s5, After(since), To(s5), Not(Granted),
		func(m *Message) bool { return m.Request != nil && m.Request.Open })
	s.Step("refused", "%s campaigns, but %s refuses it, because its log is no longer up to date.",
		s5, refusal.From)
}
