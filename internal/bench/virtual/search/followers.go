package search

import (
	"maelraft/internal/bench/raft/raftmsg"
	"maelraft/internal/bench/virtual"
)

// A follower may answer from its own store once it has applied a read index that the leader has
// confirmed (thesis §6.4). A mistake in that shows only while the follower lags. So some clusters
// begin with a script in which the laggard gets requests before it has heard of a confirmed write.

// followerScripts has the scripts that those clusters take in turn. Each reports that the cluster
// should go on with random moves.
var followerScripts = []func(*script) bool{
	(*script).playLaggingFollower, (*script).playWaitingRead, (*script).playNewLeader,
}

// playLaggingFollower withholds either the entry of the write, or only the news of its commit.
func (s *script) playLaggingFollower() bool {
	leader, stale := s.storeValue()
	if s.chance(0.5) {
		s.network.delays = s.feedsLaggard
	}
	u := s.replaceUnannounced(leader, stale)
	s.askLaggard(u)
	s.answerLaggard(leader)
	return true
}

// playWaitingRead withholds the leader's reply for an earlier read. That reply predates the write,
// so the laggard must not use it for the later requests.
func (s *script) playWaitingRead() bool {
	leader, stale := s.storeValue()
	s.network.delays = func(m *virtual.Message) bool { return m.Dest == s.laggard }
	s.act(newRead(s.laggard, 0))
	s.settle()
	s.heartbeat(leader) // a leader may confirm its term only with heartbeats
	s.askLaggard(s.replace(leader, stale))
	s.network.release(func(m *virtual.Message) bool { return !s.feedsLaggard(m) })
	s.answerLaggard(leader)
	return true
}

// playNewLeader elects a node that has not heard of the commit either. Its commit index is no read
// index until it has committed an entry of its own term (§8), so its followers' replies are late.
func (s *script) playNewLeader() bool {
	old, stale := s.storeValue()
	u := s.replaceUnannounced(old, stale)
	successor := s.other(old, s.laggard)
	s.network.delays = func(m *virtual.Message) bool {
		isFromOldLeader := m.Src == old && m.Raft.Kind.IsFromLeader()
		return isFromOldLeader || m.Raft.Kind.IsFromFollower()
	}
	s.promote(successor)
	s.askLaggard(u)
	s.settle()
	s.network.release((*virtual.Message).IsReply)
	s.answerLaggard(successor)
	return true
}

// replaceUnannounced is replace, except that no follower hears of the commit.
func (s *script) replaceUnannounced(leader string, stale int) update {
	var known int64
	for _, m := range s.cluster.Messages() {
		known = max(known, m.Raft.LeaderCommit.N)
	}
	isHeld := s.network.delays
	s.network.delays = func(m *virtual.Message) bool {
		if m.Raft.LeaderCommit.N > known {
			return true // it announces the commit
		}
		return isHeld != nil && isHeld(m)
	}
	return s.replace(leader, stale)
}

// feedsLaggard reports whether a message can give the laggard an entry or a commit index.
func (s *script) feedsLaggard(m *virtual.Message) bool {
	return m.Dest == s.laggard && m.Raft.Kind == raftmsg.AppendEntries
}

// askLaggard sends every probe, in any order. Their right answers do not depend on each other's.
func (s *script) askLaggard(u update) {
	for _, p := range s.random.Perm(int(probeRefused) + 1) {
		s.ask(s.laggard, probe(p), u)
	}
}

// answerLaggard lets the leader reply to the laggard, and only then bring it up to date.
func (s *script) answerLaggard(leader string) {
	s.network.delays = s.feedsLaggard
	s.settle()
	s.heartbeat(leader)
	s.network.delays = nil
	s.network.release(s.feedsLaggard)
	s.settle()
}
