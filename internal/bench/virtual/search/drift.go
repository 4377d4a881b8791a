package search

import (
	"math/rand/v2"
	"slices"

	"maelraft/internal/bench/cluster/members"
	"maelraft/internal/bench/cluster/protocol"
	"maelraft/internal/bench/virtual"
)

// leaseOpening is for a search with drift. Random moves seldom elect a new leader in the short time
// by which a lease outlasts the promises of fast followers.
var leaseOpening = opening{nodes: 3, script: (*script).playLease, hasOneSlowClock: true}

// playLease cuts off a leader with a slow clock just after its followers have confirmed it. They
// elect a successor as early as their timers allow, and the former leader then gets a read.
func (s *script) playLease() bool {
	fast := s.cluster.Drift().Fast(s.nodes)
	s.laggard = fast[0]
	s.promote(s.other(fast...))
	old, stale := s.storeValue()
	s.heartbeat(old)
	s.network.minority = []string{old}
	others := members.Without(s.nodes, []string{old})
	for round := 0; round < maxRounds && s.leaders.latest == old; round++ {
		s.wake(s.firstToWake(others))
		s.settle()
	}
	if successor := s.leaders.latest; successor != old && s.hasLeader() {
		s.ask(old, probeRead, s.replace(successor, stale))
		s.settle()
	}
	s.network.heal()
	return true
}

// drawDrift makes the clocks of some nodes, but not of all, faster by a percentage. It draws no
// speeds in between, because a lease is least safe at the extremes.
func (o opening) drawDrift(s virtual.Schedule, percent int) virtual.Drift {
	if percent == 0 {
		return virtual.Drift{}
	}
	random := rand.New(rand.NewPCG(s.Seed, 0))
	nodes, drift := protocol.Names(s.Nodes), virtual.Drift{Percent: map[string]int{}}
	fast := 1 + random.IntN(s.Nodes-1)
	if o.hasOneSlowClock {
		fast = s.Nodes - 1
	}
	for _, i := range random.Perm(s.Nodes)[:fast] {
		drift.Percent[nodes[i]] = percent
	}
	return drift
}

// hasIncidentalDrift reports whether a finding has drift, although its rule does not depend on
// clocks: only the replies to clients may. The drift then gives an order of timers that another
// cluster probably has without it.
func (f *Finding) hasIncidentalDrift() bool {
	return !f.Schedule.Drift.IsZero() && !f.Violation.IsAnomaly()
}

// simplifyDrift removes the drift that the finding does not need, and reports whether it did.
func (s *shrinker) simplifyDrift() (isSimpler bool) {
	if s.best.Drift.IsZero() {
		return false
	}
	if s.adoptDrift(virtual.Drift{}) {
		return true
	}
	if s.best.Drift.Until != 0 {
		isSimpler = s.adoptDrift(virtual.Drift{Percent: s.best.Drift.Percent})
	}
	for _, node := range s.best.Drift.Fast(protocol.Names(s.best.Nodes)) {
		if s.adoptDrift(s.best.Drift.Without(node)) {
			isSimpler = true
		}
	}
	return isSimpler
}

// adoptDrift replaces the drift of the best schedule, unless the finding is then lost. A timer of a
// fast node may only happen to be due in an action. So a second trial waits before each action
// until the node's clock shows what it showed before.
func (s *shrinker) adoptDrift(simpler virtual.Drift) bool {
	before, timed := s.best.Drift, slices.Clone(s.best.Actions)
	for i, a := range timed {
		if simpler.Percent[a.Node] == 0 {
			timed[i].At = before.Local(a.Node, s.times[i])
		}
	}
	s.best.Drift = simpler
	if s.adoptFirst([][]virtual.Action{s.best.Actions, timed}) < 0 {
		s.best.Drift = before
		return false
	}
	return true
}
