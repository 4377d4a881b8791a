package scenario

// These scenarios aim at the two precautions that §8 requires for reads without a log entry.

var staleRead = Scenario{
	Name: "stale-read", Rule: "linearizable-reads", Section: "§8", Clients: true,
	Play: func(s *Script) {
		old, term := s.Leader()
		s.Cast("old leader", old)
		first := s.Commit(old)
		s.watchCommitIndex(old, term)
		s.Step("first-write", "%s, the leader of term %d, commits the value %d.",
			old, term, first.Value)

		s.Isolate(old)
		s.Step("cut", "The bench cuts %s off from the other nodes, but not from its clients.", old)
		leader, next := s.awaitLeaderAfter(term, old)
		s.Cast("leader", leader)
		s.Step("elected", "The others elect %s in term %d.", leader, next)
		second := s.Commit(leader)
		s.watchAnnouncement(leader)
		s.Step("second-write", "%s commits the value %d.", leader, second.Value)

		read := s.Read(old)
		s.Step("read",
			"A client reads at %s, which must not answer with the value that it has.", old)
		s.Reached()
		s.watchCall(1, read)

		s.Heal()
		s.Step("healed", "%s is connected again.", old)
		s.Await(old+" to learn of the new term", From(old), AfterTerm(term))
		s.Step("stepped-down", "%s has seen a later term, and can get the new value.", old)
	},
}

var earlyRead = Scenario{
	Name: "early-read", Rule: "linearizable-reads", Section: "§8", Clients: true,
	Play: func(s *Script) {
		old, term := s.Leader()
		s.Cast("old leader", old)
		s.Drop(From(old), AppendEntries, announcesCommit(s.End(old)+1))
		write := s.Commit(old)
		s.Isolate(old)
		index := s.End(old)
		firstAcks := s.Hold(AppendReply, AfterTerm(term))
		acks := s.Hold(AppendReply, AfterTerm(term), Covers(index+1))
		s.Step("committed", "%s commits the value %d, and is cut off before it can say so.",
			old, write.Value)

		leader, next := s.awaitLeaderAfter(term, old)
		s.Cast("leader", leader)
		s.Step("elected", "%s is elected in term %d. It has entry %d, but does not know that it "+
			"is committed.", leader, next, index)

		read := s.Read(leader)
		s.Step("read", "A client reads at %s, which must not answer without that entry.", leader)
		s.Reached()

		// The leader counts the copies of the old entry when it has one of its own term, but no
		// acknowledgement of that. It must not commit yet (§5.4.2).
		s.write(leader, spareKey)
		s.Watch(0.25, From(leader), AppendEntries, InTerm(next), Covers(index+1))
		firstAcks.Lift()
		firstAcks.Release()
		s.watchCall(0.25, read)
		s.watchCommitIndex(leader, next)
		acks.Lift()
		acks.Release()
		s.watchCall(1, read)
	},
}

// announcesCommit matches a leader's requests once their leaderCommit has risen since the first
// one with an entry. It does not compare with the index, because leaderCommit may be a length.
func announcesCommit(index int64) Match {
	var first *Message
	return Sometimes(func(m *Message) bool {
		if first == nil && m.End() >= index {
			first = m
		}
		return first != nil && m.LeaderCommit.N > first.LeaderCommit.N
	})
}
