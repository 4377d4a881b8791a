package search

import (
	"maelraft/internal/bench/raft/raftmsg"
	"maelraft/internal/bench/virtual"
)

// If a snapshot's data is newer than its index, a node applies some entries twice. Writes hide
// that, because they leave the same state again. So some clusters begin with a script in which the
// entries around a snapshot increment a counter.

// minIncrements is the number of entries that reaches the highest recommended threshold.
const minIncrements = 10

// playCounter reads the counter from a node that has restored it from a snapshot. It reports that
// the cluster should go on with random moves.
func (s *script) playCounter() bool {
	s.network.minority = []string{s.laggard}
	s.commit(s.write, 1+s.random.IntN(2)) // so that a snapshot may end at either half of a pair
	s.commit(s.increment, max(minIncrements, s.burst()/2*2))
	s.outrunSnapshot()
	s.catchUp(profile{})
	if s.cluster.HasDisks() && s.chance(0.67) { // it restores the installed snapshot, or its own
		s.commit(s.increment, []int{2, minIncrements}[s.random.IntN(2)])
		s.restart(s.laggard)
	}
	s.inspect()
	return true
}

// playRestoredCounter has a leader send a snapshot that it has loaded from its disk. That shows a
// store which shares its memory with the snapshot after a restart.
func (s *script) playRestoredCounter() bool {
	s.network.minority = []string{s.laggard}
	s.commit(s.write, 1)
	s.commit(s.increment, minCompacting)
	for _, node := range s.nodes {
		s.restart(node)
	}
	s.outrunSnapshot()
	s.catchUp(profile{})
	s.inspect()
	return false
}

// playRelayedCounter does the same for a snapshot that the leader has installed as a follower. It
// needs five nodes, so that two can fall behind.
func (s *script) playRelayedCounter() bool {
	relay := s.other(s.laggard)
	s.promote(s.other(s.laggard, relay))
	s.network.minority = []string{s.laggard, relay}
	s.commit(s.write, 1)
	s.commit(s.increment, minCompacting)
	s.network.minority = []string{s.laggard}
	s.commit(s.increment, 2)
	s.network.minority = []string{s.laggard, s.leaders.latest}
	s.promote(relay)
	s.commit(s.increment, 2)
	s.catchUp(profile{})
	s.inspect()
	return false
}

// increment sends a node an even number of cas requests for the latest key. The first of each pair
// fails, because it expects the value that the second stores. If it is applied again, it stores a
// value that no client may see, and that no later pair replaces.
func (s *script) increment(node string, count int) {
	cas := func(from, to int) {
		s.act(virtual.Action{Do: virtual.CAS, Node: node, Key: s.keys, From: from, Value: to})
	}
	for range count / 2 {
		current, forbidden, next := s.written, s.written+1, s.written+2
		s.written = next
		cas(next, forbidden)
		cas(current, next)
	}
}

// outrunSnapshot commits an increment that the leader's snapshot does not cover, so that the
// laggard must apply it to the snapshot's data. With a low threshold, that takes several attempts.
func (s *script) outrunSnapshot() {
	for range 3 {
		before := s.snapshotIndex()
		s.commit(s.increment, 2)
		if s.snapshotIndex() == before {
			return
		}
	}
}

// snapshotIndex returns the highest index of the snapshots that were sent to the laggard, or 0.
func (s *script) snapshotIndex() (index int64) {
	for _, m := range s.sentToLaggard(raftmsg.InstallSnapshot) {
		index = max(index, m.Raft.LastLogIndex.N)
	}
	return index
}
