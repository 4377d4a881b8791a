package scenario

// In these scenarios, a leader is deposed and its successor replaces its entries.

var oldAcknowledgement = Scenario{
	Name: "old-acknowledgement", Rule: "commit-by-majority", Section: "§5.3, §5.1", Clients: true,
	Nodes: 5, // in a smaller cluster, no node can win against a leader and one follower
	Play: func(s *Script) {
		leader, term := s.Leader()
		followers := s.Others(leader)
		slow, few := followers[0], followers[1:s.Majority()-1]
		s.Cast("leader", leader)
		s.Cast("slow follower", slow)

		first, last := s.End(leader)+1, s.End(leader)+extraEntries
		s.Drop(From(leader), Not(To(slow)), AppendEntries, InTerm(term), Covers(first))
		late := s.Hold(From(slow), AppendReply, InTerm(term), Covers(last))
		s.fillLog(leader, last)
		s.awaitAcknowledgements([]string{slow}, term, last)
		s.Step("held", "%s gets entries %d to %d to %s alone, whose acknowledgement is delayed.",
			leader, first, last, slow)

		s.Drop(From(slow), Campaign)
		second := s.replaceEntries(leader, term)

		s.Drop(Campaign)
		third := s.Elect(leader).Term
		s.Commit(leader) // a leader may defer further writes until it has committed an entry
		s.Drop(From(leader), Not(To(few...)), Leading)
		last = max(last, s.End(leader)+1)
		s.fillLog(leader, last)
		s.awaitAcknowledgements(few, third, last)
		s.Cast("minority", few...)
		s.Step("minority", "%s succeeds %s in term %d, and gets another entry %d to %s, one node "+
			"short of a majority.", leader, second, third, last, few)

		late.Release()
		s.Step("late", "The acknowledgement of term %d arrives, and must not count.", term)
		s.Reached()
		s.watchCommitIndex(leader, third)
	},
}

var restartAfterConflict = Scenario{
	Name: "restart-after-conflict", Rule: "acknowledged-entries-stay", Section: "§5.3, Figure 2",
	Kills: true, Clients: true,
	Play: func(s *Script) {
		old, term := s.Leader()
		first := s.End(old) + 1
		s.Cast("old leader", old)
		s.Drop(From(old), AppendEntries, InTerm(term), Covers(first))
		s.fillLog(old, first+extraEntries-1)
		s.Await(old+" to send a new entry", From(old), AppendEntries, InTerm(term), Covers(first))
		s.Step("uncommitted", "%s appends entries from index %d on, which no other node gets.",
			old, first)

		s.replaceEntries(old, term)
		s.Kill(old)
		since := s.Mark()
		s.Restart(old)
		s.Step("restarted", "%s is killed, and restarts with what it has stored.", old)

		// A reply shows whether the new entries are there, and a campaign whether the old are gone.
		s.Await(old+" to answer the leader", After(since), From(old), AppendReply,
			Any(Rejection, Covers(first)))
		s.Step("answered", "%s answers the leader, and must still have its entries.", old)
		s.Reached()
		s.Isolate(old)
		s.Await(old+" to time out", After(s.Mark()), From(old), Campaign)
		s.Step("candidate",
			"%s is cut off and campaigns. Its log must end with the new entries.", old)
	},
}

// fillLog starts as many writes at a leader as extend its log to an index.
func (s *Script) fillLog(leader string, index int64) {
	for range index - s.End(leader) {
		s.Write(leader)
	}
}

// replaceEntries deposes the leader of a term, whose last entries are not on a majority. It returns
// the successor, once the old leader has acknowledged the successor's whole log.
func (s *Script) replaceEntries(old string, term int64) (successor string) {
	s.Drop(From(old), Leading, InTerm(term))
	// The old leader's lost writes stay lost. If it forwarded them, even after this step, the other
	// logs could grow beyond its own.
	s.Drop(From(old), Not(Any(Leading, AppendReply, Voting)))
	// For now it may only reply. Otherwise it could win.
	defer s.Drop(From(old), Not(Any(AppendReply, VoteReply, Rejection))).Lift()
	s.awaitLeaderAfter(term, old)
	successor, next := s.commitAtLeader("a write at the new leader to succeed")
	s.Await(old+" to catch up", From(old), AppendReply, AfterTerm(next-1), Covers(s.End(successor)))
	s.Cast("successor", successor)
	s.Step("replaced", "%s is elected in term %d, and its entries replace those of %s.",
		successor, next, old)
	return successor
}
