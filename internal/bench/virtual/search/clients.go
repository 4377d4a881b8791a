package search

import "maelraft/internal/bench/virtual"

// Some bugs break none of Raft's rules, and a client sees them only if its requests fall at the
// right nodes and moments. So some clusters begin with a script in which a follower gets no reply
// to a write that it has forwarded, and a deposed leader that has not noticed gets requests.

const (
	// forwardedKey is not key 0, whose later writes would hide a write that is applied twice.
	forwardedKey = 1
	// maxHeartbeats limits the wait for a follower's timer, so that the script fits in a cluster.
	maxHeartbeats = 16
)

// playClients takes the first request for the deposed leader. It reports that the cluster should go
// on with random moves.
func (s *script) playClients(first probe) bool {
	old, stale := s.storeValue() // a leader serves no read before it has committed an entry
	if len(s.nodes) == 3 {       // with more, the heartbeats would use up the cluster's actions
		s.provokeRetry(old)
	}
	s.depose(old)
	if successor := s.leaders.latest; successor != old && s.hasLeader() {
		s.askDeposed(old, first, s.replace(successor, stale))
		s.serve(newRead(successor, forwardedKey)) // a new leader is a cause for a retry too
	}
	s.network.heal()
	return true
}

// provokeRetry writes at a follower, and withholds the leader's reply. Clients see the value and
// replace it, so it returns if the follower forwards the write again (§8).
func (s *script) provokeRetry(leader string) {
	follower, answers := s.other(leader), s.answers
	isResult := func(m *virtual.Message) bool { return !m.MayRepeat() && m.Dest == follower }
	isRetry := func(m *virtual.Message) bool { return !m.MayRepeat() && m.Src == follower }
	defer func() { s.network.delays = nil }()

	s.network.delays = isResult
	s.act(s.newWrite(follower, forwardedKey))
	s.settle()
	if s.answers > answers {
		return // it has refused the write, or needs no reply
	}
	s.network.delays = func(m *virtual.Message) bool { return isResult(m) || isRetry(m) }
	s.heartbeat(leader) // some leaders send entries only then
	s.serve(newRead(leader, forwardedKey))
	s.serve(s.newWrite(leader, forwardedKey))
	for i := 0; i < maxHeartbeats && !s.network.holds(isRetry); i++ {
		s.heartbeat(leader)
	}
	s.network.release(isRetry)
	s.heartbeat(leader)
	s.serve(newRead(leader, forwardedKey))
}

// depose elects the laggard at a moment when the leader has just been confirmed by the others, and
// more of their replies are on the way. A lease is then safe only if they refuse to vote.
func (s *script) depose(leader string) {
	isCampaign := func(m *virtual.Message) bool { return m.Src == s.laggard && m.IsCampaign() }
	s.network.minority, s.network.delays = []string{s.laggard}, isCampaign
	// The clock advances by heartbeats, so that no other node has a cause to time out.
	for i := 0; i < maxHeartbeats && !s.network.holds(isCampaign); i++ {
		s.heartbeat(leader)
		if s.timer(s.laggard) <= s.cluster.Now() {
			s.act(virtual.Action{Do: virtual.Wake, Node: s.laggard})
			s.settle()
		}
	}
	if !s.network.holds(isCampaign) {
		s.wake(s.laggard)
		s.settle()
	}

	s.network.delays = func(m *virtual.Message) bool { return m.Dest == leader }
	s.confirm(leader)
	s.network.delays = nil
	if s.chance(0.75) { // otherwise the held replies are the newest, and only those may count
		s.confirm(leader)
	}

	s.network.minority = []string{leader}
	if len(s.nodes) == 5 {
		s.network.minority = append(s.network.minority, s.other(leader, s.laggard))
	}
	if s.chance(0.25) { // a promise not to vote must outlast a restart
		s.restart(s.other(leader, s.laggard))
	}
	s.network.release(isCampaign)
	s.settle()
	s.promote(s.laggard)
}

// confirm makes a leader ask its followers whether it still leads. It seldom uses a read for that,
// because the laggard cannot be elected once it has missed a read that goes through the log.
func (s *script) confirm(leader string) {
	if s.chance(0.15) {
		s.act(newRead(leader, 0))
		s.settle()
	} else {
		s.heartbeat(leader)
	}
}

// askDeposed sends requests to the minority before and after its leader gets the replies from
// before the election. Those must neither confirm a waiting read nor start a lease (thesis §6.4).
func (s *script) askDeposed(leader string, first probe, u update) {
	s.ask(leader, first, u)
	if s.chance(0.3) { // a read may wait for the next round of heartbeats
		s.wake(leader)
	}
	s.ambush(leader)
	for _, node := range s.network.minority {
		s.act(newRead(node, 0))
	}
	s.settle()
}

// serve sends a leader a request, and lets it work until it has answered.
func (s *script) serve(request virtual.Action) {
	answered := s.answers + 1
	s.act(request)
	s.await(request.Node, answered)
}
