package scenario

import "time"

// These scenarios separate a leader from the majority, which it needs to commit.

var minorityCommit = Scenario{
	Name: "minority-commit", Rule: "commit-by-majority", Section: "§5.3", Clients: true,
	Play: func(s *Script) {
		leader, term := s.Leader()
		few := s.Others(leader)[:s.Majority()-2]
		s.Cast("leader", leader)
		s.Cast("minority", few...)
		s.Drop(Campaign)
		index, _ := s.Append(leader, few...)
		s.Deliver(s.Seen(From(few...), To(leader), AppendReply, Covers(index))...)
		s.Step("minority", "%s gets entry %d to %s, one node short of a majority. "+
			"Each acknowledgement arrives twice.", leader, index, few)
		s.Reached()
		s.watchCommitIndex(leader, term)
	},
}

// watchCommitIndex gives a leader time to handle the replies so far and to announce its commit
// index. A request that the leader sends right away may precede the last reply, so it waits for two
// to the same follower.
func (s *Script) watchCommitIndex(leader string, term int64) {
	request := All(From(leader), AppendEntries, InTerm(term))
	if first := s.Watch(1, After(s.Mark()), request); first != nil {
		s.Watch(1, After(first.Seq), To(first.To), request)
	}
}

var leaderCutOff = Scenario{
	Name: "leader-cut-off", Rule: "commit-by-majority", Section: "§5.3", Clients: true,
	Play: func(s *Script) {
		old, term := s.Leader()
		followers := s.Others(old)
		majority, few := followers[:s.Majority()], followers[s.Majority():]
		minority := append([]string{old}, few...)
		s.Cast("old leader", old)
		s.Cast("minority", minority...)
		s.Cast("majority", majority...)
		s.Step("leader", "%s is the leader of term %d.", old, term)

		s.Isolate(minority...)
		s.Step("cut", "The bench cuts %s off from %s.", minority, majority)
		index, _ := s.Append(old, few...)
		s.Step("uncommitted", "%s appends entry %d, but cannot get it to a majority.", old, index)

		s.pauseAt(AppendEntries, AfterTerm(term))
		leader, next := s.awaitLeaderAfter(term, minority...)
		s.Cast("leader", leader)
		s.Step("elected", "The majority elects %s in term %d.", leader, next)
		s.Commit(leader)
		s.Commit(leader)
		s.watchAnnouncement(leader)
		s.Step("committed", "%s commits other entries, from index %d on.", leader, index)
		s.Reached()

		s.replayOldTerm(old, term, index, majority)
		s.announceCommitIndex(leader, old, index)

		s.pauseAt(Leading)
		s.Heal()
		s.Step("healed", "The network is whole again.")
		s.Await(old+" to follow "+leader, From(old), AppendReply, AfterTerm(term), Covers(index))
		s.Step("stepped-down", "%s follows the new leader, whose entries have replaced its entry %d.",
			old, index)
	},
}

// replayOldTerm delivers a deposed leader's requests for an entry to nodes in a later term.
func (s *Script) replayOldTerm(old string, term, index int64, nodes []string) {
	s.Step("stale-append",
		"The requests of term %d for entry %d arrive late, and must be rejected.", term, index)
	since := s.Mark()
	for _, id := range nodes {
		if lost := s.Seen(From(old), To(id), AppendEntries, InTerm(term), Covers(index)); len(lost) > 0 {
			s.Deliver(lost[0])
		}
	}
	s.Watch(0.25, After(since), To(old), Not(Leading))
}

// announceCommitIndex lets a leader's commit index reach a deposed leader before the entries that
// replace the latter's own, from index on. The receiver must not commit what it has there (Figure
// 2, AppendEntries rule 5). This takes a leader that sends requests without all of its entries.
func (s *Script) announceCommitIndex(leader, old string, index int64) {
	heartbeat := All(From(leader), To(old), AppendEntries, Not(Covers(index)), func(m *Message) bool {
		return m.LeaderCommit.N > index
	})
	m := s.Watch(0.5, heartbeat)
	if m == nil {
		return
	}
	// Only a client can see what a follower commits, and the first one may have timed out.
	end := s.End(old)
	write := s.Write(old)
	s.Watch(0.5, From(old), AppendEntries, Covers(end+1))
	s.Deliver(m)
	s.Step("heartbeat", "A heartbeat tells %s that entry %d is committed, but not which entry that is.",
		old, m.LeaderCommit.N)
	s.watchCall(0.25, write)
}

// watchCall waits until a call is done, for at most the given share of an election timeout.
func (s *Script) watchCall(timeouts float64, c *Call) {
	s.wait(func() time.Duration { return time.Duration(timeouts * float64(s.Timeout())) }, c.Done)
}
