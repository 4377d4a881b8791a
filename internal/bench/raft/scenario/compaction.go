package scenario

import "time"

// CompactionEntries is the number of entries after which the nodes of Compaction take a snapshot.
const CompactionEntries = 6

// statusDelay is the time in which a heartbeat announces a commit, and the bench then polls the
// nodes' status. Only a status reply shows that a node has compacted its log.
const statusDelay = time.Second

// Compaction lets a follower fall behind the leader's snapshot, and catch up. Only a lesson plays
// it, because it must know when the nodes compact their logs.
var Compaction = Scenario{
	Name: "compaction", Rule: "state-machine-safety", Section: "§7", Clients: true,
	Play: func(s *Script) {
		leader, term := s.Leader()
		behind := s.Others(leader)[0]
		s.Cast("leader", leader)
		s.Cast("follower", behind)
		// The next snapshot with room for two more entries before it. A retry has a longer log.
		index := ((s.End(leader)+1)/CompactionEntries + 1) * CompactionEntries
		end := max(s.End(leader), index-CompactionEntries)
		s.commitUpTo(leader, end)
		s.Isolate(behind)
		s.Step("cut", "The bench cuts %s off. Its log ends at index %d.", behind, end)

		s.commitUpTo(leader, index-1)
		s.Step("behind", "%s commits up to index %d without %s.", leader, index-1, behind)
		s.commitUpTo(leader, index)
		s.Step("compacted", "%s and its connected followers each take a snapshot up to index %d.",
			leader, index)
		s.commitUpTo(leader, index+2)

		snapshot := All(After(s.Mark()), InstallSnapshot, To(behind))
		s.pauseAt(snapshot)
		s.Heal()
		if got := s.Await(leader+" to send a snapshot", snapshot).LastLogIndex.N; got != index {
			s.Stop("the snapshot ends at index %d, not %d", got, index)
		}
		s.Step("sent", "%s is connected again and needs entry %d, which %s has discarded.",
			behind, end+1, leader)

		installed := All(From(behind), AppendReply, Covers(index))
		s.pauseAt(installed)
		s.Await(behind+" to install the snapshot", installed)
		s.Step("installed", "%s installs the snapshot up to index %d.", behind, index)

		s.Await(behind+" to catch up", From(behind), AppendReply, Covers(index+2))
		s.forbidInLesson("another term has begun", AfterTerm(term))
		s.Step("caught-up", "%s has caught up to index %d.", behind, index+2)
		s.Reached()
		s.cancelPause()
		s.wasLate = false // no scenario follows, so the lesson need not wait for restoreTimeouts
	},
}

// commitUpTo writes until a leader's log ends at an index, and waits for the nodes to report that.
func (s *Script) commitUpTo(leader string, index int64) {
	for range index - s.End(leader) {
		s.Commit(leader)
	}
	if end := s.End(leader); end != index {
		s.Stop("the log of %s ends at index %d, not %d", leader, end, index)
	}
	s.wait(func() time.Duration { return statusDelay }, func() bool { return false })
}
