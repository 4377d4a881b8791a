package scenario

import (
	"bytes"
	"fmt"
)

// These scenarios aim at the follower's rules for AppendEntries in Figure 2.

var divergingLogs = Scenario{
	Name: "diverging-logs", Rule: "log-matching", Section: "§5.3", Clients: true,
	Play: func(s *Script) {
		old, term := s.Leader()
		common := s.End(old)
		s.Cast("old leader", old)
		s.Step("leader", "%s is the leader of term %d, and the logs end at %d.", old, term, common)

		s.Isolate(old)
		for range extraEntries {
			s.Write(old)
		}
		s.Await(old+" to send a new entry", From(old), AppendEntries, InTerm(term), Covers(common+1))
		s.Step("cut", "%s is cut off, and appends entries that no other node gets.", old)

		second, next := s.awaitLeaderAfter(term, old)
		s.Commit(second)
		s.watchAnnouncement(second)
		s.Cast("second leader", second)
		s.Step("diverged", "%s is elected in term %d, and commits other entries from index %d on.",
			second, next, common+1)

		// The second leader's nextIndex for the old one may still be where the logs agree. That of a
		// third leader starts at the end of its log.
		leader := s.Await("a follower with the entries of "+second,
			To(second), AppendReply, InTerm(next), Covers(s.End(second))).From
		s.pauseAt(From(leader), AppendEntries, AfterTerm(next))
		last := s.Elect(leader, s.Others(old, leader)...).Term
		s.Cast("leader", leader)
		s.Step("elected", "%s is elected in term %d, and assumes that all logs match its own.",
			leader, last)
		s.forbidInLesson("a heartbeat has advanced nextIndex",
			AppendEntries, InTerm(last), Not(HasEntries))

		// If the old leader has campaigned meanwhile, its term deposes this leader too.
		since := s.Mark()
		mismatch := All(After(since), From(old), AppendReply, func(m *Message) bool {
			return m.Request != nil && m.Request.Term == m.Term && m.Request.PrevLogIndex.N > common
		})
		s.pauseAt(mismatch)
		s.Heal()
		s.Drop(From(old), Campaign)
		reply := s.Await(old+" to answer a request that does not fit its log", mismatch)
		s.Step("mismatch", "%s is connected again. It lacks entry %d of term %d, so it must reject "+
			"the request.", old, reply.Request.PrevLogIndex.N, reply.Request.PrevLogTerm.N)
		s.Reached()

		s.Commit(reply.To)
		s.Await(old+" to catch up", After(since), From(old), AppendReply, Covers(s.End(reply.To)))
		s.Step("repaired", "%s has gone back to where the logs agree, and replaced the rest of %s's log.",
			reply.To, old)
	},
}

var lateAppend = Scenario{
	Name: "late-append", Rule: "acknowledged-entries-stay", Section: "§5.3, Figure 2", Clients: true,
	Play: func(s *Script) {
		leader, term := s.Leader()
		followers := s.Others(leader)
		s.Cast("leader", leader)
		s.Cast("followers", followers...)
		s.Drop(Campaign)
		first := s.End(leader) + 1
		late := s.Hold(From(leader), AppendEntries, HasEntries, Covers(first), firstToEach())
		s.Write(leader)
		s.awaitAcknowledgements(followers, term, first)
		late.Lift()
		s.Step("first", "The requests of %s for entry %d are delayed, but its retries arrive.",
			leader, first)

		// The acknowledgements wait, so that no follower learns that the entry is committed. A node
		// may have a separate guard for entries that it knows to be committed.
		acks := s.Hold(AppendReply, Covers(first+1))
		write := s.Write(leader)
		s.awaitAcknowledgements(followers, term, first+1)
		s.Step("second", "All followers acknowledge entry %d.", first+1)

		s.Isolate(leader)
		late.Release()
		s.Step("late", "The delayed requests for entry %d arrive, and must not remove entry %d.",
			first, first+1)
		s.Reached()

		// A request that follows the entry shows whether a follower still has it.
		s.Pass(From(leader), AppendEntries, func(m *Message) bool { return m.PrevLogIndex.N > first })
		acks.Release()
		s.watchCall(1, write)
		s.Step("committed", "The acknowledgements arrive, so %s may commit entry %d.", leader, first+1)
		s.watchCommitIndex(leader, term)

		s.Heal()
		s.Isolate(leader)
		successor, next := s.awaitLeaderAfter(term, leader)
		s.Cast("new leader", successor)
		s.Step("elected", "%s is cut off. %s is elected in term %d, and must have entry %d.",
			leader, successor, next, first+1)
	},
}

// firstToEach matches the first message to each node, and exact copies of it. If a copy arrived
// early, a node that ignores duplicates would never handle the original.
func firstToEach() Match {
	first := map[string][]byte{}
	return Sometimes(func(m *Message) bool {
		if first[m.To] == nil {
			first[m.To] = m.packet.Body
		}
		return bytes.Equal(first[m.To], m.packet.Body)
	})
}

// awaitAcknowledgements waits until each of the nodes has acknowledged an entry in a term.
func (s *Script) awaitAcknowledgements(nodes []string, term, index int64) []*Message {
	return s.AwaitEach(fmt.Sprintf("an acknowledgement of entry %d", index), nodes,
		AppendReply, InTerm(term), Covers(index))
}
