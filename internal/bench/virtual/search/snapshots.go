package search

import (
	"slices"

	"maelraft/internal/bench/raft/raftmsg"
	"maelraft/internal/bench/virtual"
)

// Random moves commit too few entries for a snapshot. So some clusters begin with a script in which
// a follower misses a burst of writes. If it then gets a snapshot, the script disturbs it, makes it
// the leader, and reads its state. The script knows neither the nodes' threshold nor their timers.

// writesPerKey is small, so that later writes do not hide the loss of earlier ones.
const writesPerKey = 4

// bursts has the numbers of writes in a burst. Most are close to a threshold of 10 entries, so that
// the last write often leaves the log empty. The long ones are for nodes that keep some of the
// entries that a snapshot covers.
var bursts = []int{8, 9, 9, 10, 10, 10, 11, 11, 12, 14, 20, 26}

// playSnapshots reports whether the cluster should go on with random moves. Only while the laggard
// catches up are there faults besides the script's own.
func (s *script) playSnapshots() bool {
	hasConflict := s.prepare()
	s.fallBehind()
	switch s.random.IntN(5) {
	case 0:
		return false // the leader must bring the laggard up to date in the calm phase
	case 1, 2:
		s.challenge()
	}
	s.catchUp(s.drawn)
	if len(s.snapshots()) == 0 {
		return true
	}
	// A further write would repair the log of a laggard that has kept its conflicting entries.
	if !hasConflict || s.chance(0.5) {
		s.disturb()
	}
	s.inspect()
	return true
}

// prepare gives the laggard an empty log, a few committed entries, or entries that conflict with
// the snapshot and mostly reach beyond it.
func (s *script) prepare() (hasConflict bool) {
	switch s.random.IntN(4) {
	case 0:
		s.commit(s.write, 1+s.random.IntN(2))
	case 1:
		s.promote(s.laggard)
		s.network.minority = []string{s.laggard}
		s.write(s.laggard, s.burst()+s.random.IntN(s.burst()))
		s.settle()
		return true
	}
	return false
}

// fallBehind commits a burst without the laggard.
func (s *script) fallBehind() {
	s.network.minority = []string{s.laggard}
	s.commit(s.write, s.burst())
}

// challenge holds an election while the others may just have compacted their logs. The candidate is
// usually the laggard, which they must refuse.
func (s *script) challenge() {
	s.network.heal()
	candidate := s.laggard
	if s.chance(0.3) {
		candidate = s.pick(anyNode)
	}
	s.wake(candidate)
	s.settle()
}

// catchUp heals the network, and lets the leader work until it has nothing more for the laggard.
func (s *script) catchUp(faults profile) {
	s.network.heal()
	for range maxRounds {
		leader, before := s.leader(), len(s.cluster.Messages())
		s.wake(leader)
		s.rates = faults
		s.settle()
		s.rates = profile{}
		if s.showsLaggardLevel(s.cluster.Messages()[before:]) {
			return
		}
	}
}

// showsLaggardLevel reports whether the laggard has accepted heartbeats, and done nothing else.
func (s *script) showsLaggardLevel(messages []*virtual.Message) (isLevel bool) {
	for _, m := range messages {
		switch {
		case m.Src != s.laggard && m.Dest != s.laggard:
		case m.Raft.Kind == raftmsg.AppendEntries && len(m.Raft.Entries) == 0:
		case m.Raft.Kind == raftmsg.AppendReply && m.Raft.Success:
			isLevel = true
		default:
			return false
		}
	}
	return isLevel
}

// disturb tests whether the laggard keeps what it has installed, and what it has added since.
func (s *script) disturb() {
	switch s.random.IntN(6) {
	case 0, 1:
		s.commit(s.write, 1+s.random.IntN(3))
	case 2: // the laggard takes a newer snapshot of its own
		s.commit(s.write, s.burst())
	case 3: // it installs a newer one
		s.fallBehind()
		s.catchUp(s.drawn)
	}
	if s.chance(0.75) {
		s.deliverLate()
	}
	if s.chance(0.4) {
		s.restart(s.laggard)
	}
	if s.chance(0.3) {
		s.catchUp(s.drawn)
	}
}

// deliverLate delivers the first snapshot to the laggard, with all its chunks, whether or not it
// has arrived before. Sometimes an AppendEntries follows whose entries may have been compacted.
func (s *script) deliverLate() {
	late := s.snapshots()
	first := late[0].Raft.LastLogIndex
	late = slices.DeleteFunc(late, func(m *virtual.Message) bool {
		return m.Raft.LastLogIndex != first
	})
	appends := s.sentToLaggard(raftmsg.AppendEntries)
	if len(appends) > 0 && s.chance(0.5) {
		late = append(late, appends[s.random.IntN(len(appends))])
	}
	s.deliverAll(late)
	s.settle()
}

// inspect reads every key from the laggard as the leader, when no other node's state can stand in.
func (s *script) inspect() {
	if s.hasLeader() && s.leaders.latest != s.laggard { // pre-votes fail while a leader is heard
		s.network.minority = []string{s.leaders.latest}
	}
	s.promote(s.laggard)
	answered := s.answers + s.keys
	for key := range s.keys {
		s.act(newRead(s.laggard, key+1))
	}
	s.await(s.laggard, answered)
}

// snapshots returns the snapshots that were sent to the laggard. If there are none, a message that
// the bench cannot read may be one.
func (s *script) snapshots() []*virtual.Message {
	if all := s.sentToLaggard(raftmsg.InstallSnapshot); len(all) > 0 {
		return all
	}
	return s.sentToLaggard(0)
}

func (s *script) sentToLaggard(kind raftmsg.Kind) []*virtual.Message {
	return s.sentSince(0, func(m *virtual.Message) bool {
		return m.Dest == s.laggard && m.Raft.Kind == kind && slices.Contains(s.nodes, m.Src)
	})
}

func (s *script) burst() int { return bursts[s.random.IntN(len(bursts))] }

// commit has the leader commit the requests that send makes, and tell its followers so.
func (s *script) commit(send func(node string, count int), count int) {
	leader := s.leader()
	answered := s.answers + count
	send(leader, count)
	s.await(leader, answered)
	for range 2 { // one of the timers may concern only the laggard
		s.heartbeat(leader)
	}
}

// write sends a node writes with no delivery in between, so that few messages can carry them.
func (s *script) write(node string, count int) {
	for i := range count {
		if i%writesPerKey == 0 {
			s.keys++
		}
		s.act(s.newWrite(node, s.keys))
	}
}
