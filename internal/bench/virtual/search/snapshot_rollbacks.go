package search

import (
	"slices"

	"maelraft/internal/bench/raft/raftmsg"
	"maelraft/internal/bench/virtual"
)

// A follower recognizes an old snapshot by its commit index, which is in none of its messages. If
// that index is too low, the next heartbeat corrects it. So these scripts deliver an old snapshot
// directly after each event that may leave it too low.
var snapshotRollbacks = []func(*script) bool{
	(*script).playRollbackAfterAppend, (*script).playRollbackAfterRestart,
}

// rollbackRounds is how often each of the snapshotRollbacks is played.
const rollbackRounds = 2

// playRollbackAfterAppend delivers the first heartbeat and the first entries late, with their old
// commit index. A node may handle the two in different places.
func (s *script) playRollbackAfterAppend() bool {
	old := s.outgrowSnapshot()
	appends := s.sentToLaggard(raftmsg.AppendEntries)
	for _, isEmpty := range []bool{true, false} {
		fits := func(m *virtual.Message) bool { return (len(m.Raft.Entries) == 0) == isEmpty }
		if i := slices.IndexFunc(appends, fits); i >= 0 {
			s.deliverAll(slices.Concat(appends[i:i+1], old))
		}
	}
	s.inspect()
	return false
}

// playRollbackAfterRestart tests that the commit index starts at the index of the stored snapshot.
func (s *script) playRollbackAfterRestart() bool {
	old := s.outgrowSnapshot()
	s.restart(s.laggard)
	s.deliverAll(old)
	s.inspect()
	return false
}

// outgrowSnapshot lets the laggard install a snapshot, and then take a newer one of its own. It
// returns the messages that have brought the first.
func (s *script) outgrowSnapshot() []*virtual.Message {
	s.network.minority = []string{s.laggard}
	s.commit(s.write, minCompacting)
	s.catchUp(profile{})
	old := slices.DeleteFunc(s.snapshots(), func(m *virtual.Message) bool { return !m.Delivered() })
	s.commit(s.write, minCompacting)
	return old
}
