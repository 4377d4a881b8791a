package scenario

import "fmt"

// In these scenarios, nodes restart just after a commit.

var restartLeader = Scenario{
	Name: "restart-leader", Rule: "acknowledged-entries-stay", Section: "§5.3, Figure 2",
	Kills: true, Clients: true,
	Play: func(s *Script) {
		leader, term := s.Leader()
		few := s.Others(leader)[:s.Majority()-1]
		s.Cast("leader", leader)
		s.Cast("majority", few...)
		s.Drop(Campaign) // a deposed leader may store its whole log with the new term
		index, _ := s.Append(leader, few...)
		s.Await(fmt.Sprintf("%s to commit entry %d", leader, index),
			From(leader), AppendEntries, InTerm(term), Commits(index))
		s.Kill(leader)
		s.Step("committed", "%s commits entry %d with its own copy and those of %s, and is killed.",
			leader, index, few)

		since := s.Mark()
		s.Restart(leader)
		s.Await(leader+" to time out", After(since), From(leader), Campaign)
		s.Step("candidate", "%s restarts and campaigns. Its log must still have the entry.", leader)
		s.Reached()
	},
}

var restartAll = Scenario{
	Name: "restart-all", Rule: "leader-completeness", Section: "§5.4, Figure 2",
	Kills: true, Clients: true,
	Play: func(s *Script) {
		old, _ := s.Leader()
		followers := s.Others(old)
		s.Cast("old leader", old)
		s.Lag(followers...)
		write := s.Commit(old)
		s.Step("committed", "%s commits a write of %d.", old, write.Value)

		term := s.HighestTerm()
		s.Kill(followers...)
		s.Kill(old)
		s.Step("killed", "All nodes are killed.")

		// The old leader stays down, so the write survives only if the followers have stored it.
		s.Restart(followers...)
		s.Step("restarted", "%s restart with what they have stored.", followers)

		leader, next := s.awaitLeaderAfter(term, old)
		s.Cast("leader", leader)
		s.Step("elected", "%s is the leader of term %d, and must have the write in its log.", leader, next)
		s.require("a read after the restart", electionTimeouts, func() bool {
			leader, _ = s.AwaitLeader()
			return s.serves(leader) || s.backOff()
		})
		s.Step("read", "%s serves a read, which must return %d.", leader, write.Value)
		s.Reached()
	},
}
