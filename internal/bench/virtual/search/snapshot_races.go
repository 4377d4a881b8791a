package search

import (
	"slices"

	"maelraft/internal/bench/raft/raftmsg"
	"maelraft/internal/bench/virtual"
)

// In these scripts a snapshot meets something that is still under way at the laggard: an
// AppendEntries, a client's request, or the transfer of an older snapshot.
var snapshotRaces = []func(*script) bool{
	(*script).playLateOverlap, (*script).playEarlyOverlap, (*script).playWaitingClient,
	(*script).playTwoSnapshots,
}

// playLateOverlap delivers an AppendEntries that begins within the laggard's snapshot, and ends
// after it. The laggard must store the rest at the right indexes.
func (s *script) playLateOverlap() bool {
	leader, overlapping := s.proposePastSnapshot()
	s.transferSnapshot(leader)
	s.deliverAll(overlapping)
	s.settle()
	s.network.delays = nil
	s.catchUp(profile{})
	s.inspect()
	return false
}

// playEarlyOverlap delivers that AppendEntries before the snapshot, and loses its reply. The
// laggard must keep the entries after the snapshot, which its campaign shows.
func (s *script) playEarlyOverlap() bool {
	leader, overlapping := s.proposePastSnapshot()
	s.network.delays = (*virtual.Message).IsReply
	s.deliverAll(overlapping)
	s.settle()
	s.transferSnapshot(leader)
	s.wake(s.laggard)
	return false
}

// proposePastSnapshot makes a leader compact a part of the entries that it has sent to the laggard.
// It returns those requests, none of which has arrived, with the latest first.
func (s *script) proposePastSnapshot() (leader string, requests []*virtual.Message) {
	leader = s.leader()
	propose := func(count int) {
		s.write(leader, count)
		for range 3 { // a leader may send the later entries only when it retries
			s.heartbeat(leader)
		}
	}
	s.network.minority, s.network.delays = []string{s.laggard}, (*virtual.Message).IsReply
	propose(minCompacting)
	s.network.minority = []string{leader}
	propose(1 + s.random.IntN(3))
	requests = s.sentToLaggard(raftmsg.AppendEntries)
	slices.Reverse(requests)
	s.deliverAll(s.network.takeHeldFor(leader))
	return leader, requests
}

// transferSnapshot lets only snapshots and their replies pass, between a leader and the laggard.
func (s *script) transferSnapshot(leader string) {
	s.network.minority = []string{s.other(s.laggard, leader)}
	s.network.delays = func(m *virtual.Message) bool { return m.Raft.Kind == raftmsg.AppendEntries }
	for range 3 {
		s.heartbeat(leader)
	}
}

// playWaitingClient deposes the laggard while a client waits for a write that its successor
// commits and compacts. The laggard must not tell the client that the write has failed.
func (s *script) playWaitingClient() bool {
	s.promote(s.laggard)
	s.network.delays = (*virtual.Message).IsReply
	s.write(s.laggard, 1)
	s.heartbeat(s.laggard)
	s.network.minority, s.network.delays = []string{s.laggard}, nil
	s.commit(s.write, minCompacting)
	s.catchUp(profile{})
	s.inspect()
	return false
}

// playTwoSnapshots delivers the first chunk of a snapshot, and then has the leader overwrite every
// key and compact again. The laggard must not join the chunks of both snapshots.
func (s *script) playTwoSnapshots() bool {
	s.network.minority = []string{s.laggard}
	s.commit(s.write, minCompacting)
	s.deliverAll(s.deliverSnapshot(s.leaders.latest, false))
	s.keys = 0
	s.commit(s.write, minCompacting)
	s.catchUp(profile{})
	s.inspect()
	return false
}
