package search

import (
	"slices"

	"maelraft/internal/bench/raft/raftmsg"
	"maelraft/internal/bench/virtual"
)

// Random moves seldom hit the moments at which Raft's rules matter. This file aims at them: just
// after an election, after a promise that must survive a restart, and after a commit.

// observe hands new messages to the network, and plans the reactions to them.
func (s *scheduler) observe() {
	sent := s.cluster.Messages()
	for _, m := range sent[s.seen:] {
		if m.Delivered() { // it is from or to a client
			s.onAnswer(m.Src)
			continue
		}
		s.network.send(m)
		if s.leaders.observe(m.Src, &m.Raft) {
			s.onElected(m.Src)
		}
		if s.needsPersistence(m) && s.chance(s.rates.forget) {
			s.plan(func() { s.restart(m.Src) })
		}
	}
	s.seen = len(sent)
}

// needsPersistence reports whether a message may rest on a change to its sender's persistent state.
func (s *scheduler) needsPersistence(m *virtual.Message) bool {
	if m.Raft.Kind == raftmsg.AppendReply && m.Raft.Success && m.SentAt > 0 {
		request := s.cluster.Message(s.cluster.Actions()[m.SentAt-1].Message)
		return request != nil &&
			(len(request.Raft.Entries) > 0 || request.Raft.Kind == raftmsg.InstallSnapshot)
	}
	isVote := m.Raft.Kind == raftmsg.VoteReply && m.Raft.Granted
	return m.Raft.Kind == raftmsg.SnapshotReply || isVote
}

// onElected tests a new leader before it has replicated anything.
func (s *scheduler) onElected(leader string) {
	s.sequel = nil // it was meant for an earlier leader
	if s.chance(s.rates.isolate) {
		s.plan(func() { s.cutOff(leader) })
		if s.chance(s.rates.linger) {
			s.occupy(leader)
		}
	} else if s.leaders.hasPredecessor() && s.chance(s.rates.comeback) {
		s.sequel = append(s.sequel, func() { s.request(leader) }, s.bringBack)
	}
	if s.chance(s.rates.ambush) {
		s.plan(func() { s.ambush(leader) })
	}
	if s.chance(s.rates.rush) {
		for range 1 + s.random.IntN(3) {
			s.plan(func() { s.request(leader) })
		}
	}
	if s.chance(s.rates.echo) {
		s.sequel = append(s.sequel, s.network.releaseRequests)
	}
}

// ambush delivers the messages of earlier terms that were held back from a leader. They have been
// in flight for long, so the current partition does not stop them.
func (s *scheduler) ambush(leader string) { s.deliverAll(s.network.takeHeldFor(leader)) }

// occupy keeps a leader at work for a while, so that a minority stores entries that cannot commit.
func (s *scheduler) occupy(leader string) {
	for range 1 + s.random.IntN(3) {
		s.sequel = append(s.sequel, func() { s.request(leader) }, func() { s.wake(leader) })
	}
}

// onAnswer replaces a leader that has answered a client, before its followers learn of the commit.
func (s *scheduler) onAnswer(node string) {
	if slices.Contains(s.nodes, node) {
		s.answers++
	}
	if node == s.leaders.latest && s.leaders.leads(node) && s.chance(s.rates.depose) {
		s.plan(func() {
			s.cutOff(node)
			s.elect()
		})
	}
}

func (s *scheduler) plan(reaction func()) { s.reactions = append(s.reactions, reaction) }

// react plays the oldest planned reaction.
func (s *scheduler) react() {
	reaction := s.reactions[0]
	s.reactions = s.reactions[1:]
	reaction()
}
