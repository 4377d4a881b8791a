package search

import (
	"cmp"
	"math"
	"slices"

	"maelraft/internal/bench/virtual"
)

// move disturbs the cluster or makes it go on, by the weights of the profile.
func (s *scheduler) move() {
	moves := []struct {
		weight float64
		play   func()
	}{
		{s.rates.request, func() { s.request(s.pick(s.leaders.leads)) }},
		{s.rates.heartbeat, func() { s.wake(s.pick(s.leaders.leads)) }},
		{s.rates.election, s.elect},
		{s.rates.partition, s.repartition},
		{s.rates.restart, func() { s.restart(s.pick(anyNode)) }},
		{s.rates.release, s.network.releaseSome},
	}
	if !s.hasLeader() && !s.network.isBusy() && s.chance(urgency) {
		s.elect()
		return
	}
	sum := 0.0
	for _, m := range moves {
		sum += m.weight
	}
	at := s.random.Float64() * sum
	for _, m := range moves {
		if at -= m.weight; at < 0 {
			m.play()
			return
		}
	}
}

func anyNode(string) bool { return true }

// hasLeader reports whether the majority seems to have a leader.
func (s *scheduler) hasLeader() bool {
	return s.leaders.leads(s.leaders.latest) && !s.network.isCutOff(s.leaders.latest)
}

// elect makes a node of the majority campaign, often a former leader.
func (s *scheduler) elect() {
	mayWin := func(node string) bool { return !s.leaders.leads(node) && !s.network.isCutOff(node) }
	mayReturn := func(node string) bool { return mayWin(node) && s.leaders.hasLed(node) }
	if slices.ContainsFunc(s.nodes, mayReturn) && s.chance(s.rates.comeback) {
		s.campaign(s.pick(mayReturn))
	} else {
		s.campaign(s.pick(mayWin))
	}
}

// bringBack lets a former leader catch up with the current one, and then campaign. It must not
// take anything from its earlier term into the new one.
func (s *scheduler) bringBack() {
	leader, former := s.leaders.latest, s.leaders.predecessor
	s.network.heal()
	heartbeat := func() { s.wake(leader) } // the first one need not carry entries
	s.sequel = append(s.sequel, heartbeat, heartbeat, func() { s.campaign(former) })
}

// campaign makes a node campaign, and sometimes a rival in the same term.
func (s *scheduler) campaign(candidate string) {
	s.wake(candidate)
	if s.chance(s.rates.rival) {
		rival := s.pick(func(n string) bool { return n != candidate && !s.leaders.leads(n) })
		s.wake(rival)
		if s.chance(s.rates.slowRival) {
			s.plan(func() { s.network.holdFrom(rival) })
		}
	}
}

// repartition heals the network, or cuts off a minority around a leader or another node.
func (s *scheduler) repartition() {
	switch {
	case len(s.network.minority) > 0 && s.chance(s.rates.heal):
		s.network.heal()
	case s.chance(0.5):
		s.cutOff(s.pick(s.leaders.leads))
	default:
		s.cutOff(s.pick(anyNode))
	}
}

// cutOff replaces the partition with one that leaves a node in a minority. It splits an even
// cluster into halves, so that neither side may elect or commit.
func (s *scheduler) cutOff(node string) {
	s.network.heal()
	if s.chance(s.rates.oneWay) {
		s.network.deaf = node
	}
	s.network.minority = []string{node}
	isOutside := func(other string) bool { return !s.network.isCutOff(other) }
	for range len(s.nodes)/2 - 1 {
		s.network.minority = append(s.network.minority, s.pick(isOutside))
	}
}

// wake fires a node's timers until it sends a message. All clocks advance with it, so the timers of
// the others may be late, as after a pause, but none is ever early.
func (s *scheduler) wake(node string) {
	isPunctual := s.chance(s.rates.punctual)
	for sent := len(s.cluster.Messages()); !s.isOver(); s.idleWakes++ {
		if isPunctual {
			node = s.firstToWake(s.nodes)
		}
		s.act(virtual.Action{Do: virtual.Wake, Node: node})
		if len(s.cluster.Messages()) > sent || s.timer(node) == never {
			return
		}
	}
}

// firstToWake returns the node with the earliest timer.
func (s *scheduler) firstToWake(nodes []string) string {
	return slices.MinFunc(nodes, func(a, b string) int {
		return cmp.Compare(s.timer(a), s.timer(b))
	})
}

const never = math.MaxInt64

func (s *scheduler) timer(node string) int64 {
	if at, ok := s.cluster.Timer(node); ok {
		return at
	}
	return never
}

func (s *scheduler) restart(node string) {
	if s.cluster.HasDisks() {
		s.leaders.stepDown(node)
		s.act(virtual.Action{Do: virtual.Restart, Node: node})
	}
}

// request sends a node an operation on key 0, or a read of a key that the script has written. All
// stored values differ, so a read shows which operation it has seen.
func (s *scheduler) request(node string) {
	if !s.hasClients {
		return
	}
	a := virtual.Action{Do: virtual.Read, Node: node}
	if !s.chance(s.rates.read) {
		a.Do, a.Value = virtual.Write, s.written+1
		if s.written > 0 && s.chance(s.rates.cas) {
			a.Do, a.From = virtual.CAS, s.written
		}
		s.written++
	} else if s.keys > 0 {
		a.Key = s.random.IntN(s.keys + 1)
	}
	s.act(a)
}
