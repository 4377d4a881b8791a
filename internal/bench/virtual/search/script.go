package search

import (
	"maelraft/internal/bench/cluster/members"
	"maelraft/internal/bench/virtual"
)

// maxRounds limits the timers that a script fires while it waits for one result.
const maxRounds = 8

// A script steers the beginning of a cluster to a state that random moves seldom reach. This file
// has the steps that the scripts share.
type script struct {
	*scheduler
	drawn   profile // the rates of the cluster
	laggard string  // the follower that loses touch with the leader, and later succeeds it
}

// steer plays a script without random faults, and reports whether random moves should follow.
func (s *scheduler) steer(play func(*script) bool) bool {
	sc := &script{scheduler: s, drawn: s.rates, laggard: s.pick(anyNode)}
	s.rates = profile{}
	defer func() { s.rates = sc.drawn }()
	return play(sc)
}

// heartbeat fires a leader's timer, and delivers all that follows from it.
func (s *script) heartbeat(leader string) {
	s.wake(leader)
	s.settle()
}

// other returns a random node that is not one of the given ones.
func (s *script) other(nodes ...string) string {
	others := members.Without(s.nodes, nodes)
	return others[s.random.IntN(len(others))]
}

// await lets a leader work until the clients have a number of answers.
func (s *script) await(leader string, answers int) {
	s.settle()
	for round := 0; round < maxRounds && s.answers < answers && s.leaders.leads(leader); round++ {
		s.heartbeat(leader)
	}
}

// leader returns a leader other than the laggard, which it elects if there is none.
func (s *script) leader() string {
	if s.hasLeader() && s.leaders.latest != s.laggard {
		return s.leaders.latest
	}
	candidate := s.other(s.laggard)
	s.promote(candidate)
	return candidate
}

// promote lets a node campaign until it leads. It gives up soon, as the node's log may be behind.
func (s *script) promote(node string) {
	for attempt := 0; attempt < 3 && !s.leaders.leads(node); attempt++ {
		s.wake(node)
		s.settle()
	}
}

// settle delivers messages, and reacts to them, until none is in flight.
func (s *script) settle() {
	for s.observe(); !s.isOver(); s.observe() {
		switch {
		case len(s.reactions) > 0:
			s.react()
		case s.network.isBusy():
			s.deliver()
		default:
			return
		}
	}
}

func (s *script) newWrite(node string, key int) virtual.Action {
	s.written++
	return virtual.Action{Do: virtual.Write, Node: node, Key: key, Value: s.written}
}

func newRead(node string, key int) virtual.Action {
	return virtual.Action{Do: virtual.Read, Node: node, Key: key}
}
