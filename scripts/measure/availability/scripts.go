package availability

import (
	"time"

	"maelraft/internal/bench/cluster/network"
	"maelraft/internal/bench/faults"
)

// The roles in a script. A test fails if another node leads when the fault strikes.
const leader, follower = "n0", "n2"

const (
	prepareAt = 2 * time.Second // when a script may make the follower slow or stale
	strikeAt  = 5 * time.Second // when its main fault starts
	slowDelay = 600 * ms        // added to each message to or from a slow node
)

// script is a fixed fault, of a kind that the bench's nemesis cannot aim. It never heals.
type script struct {
	// prepare selects the links that are cut from prepareAt to strikeAt, and strike those that are
	// cut afterward. Either may be nil.
	prepare, strike func(link) bool

	slow         string        // a node, or ""
	slowAt, ramp time.Duration // when its delay starts, and how long it grows
}

type link struct{ src, dest string }

func (l link) has(node string) bool { return l.src == node || l.dest == node }

func atLeader(l link) bool   { return l.has(leader) }
func toLeader(l link) bool   { return l.dest == leader }
func atFollower(l link) bool { return l.has(follower) }

var (
	isolatedLeader = &script{strike: atLeader}
	deafLeader     = &script{strike: toLeader}
	slowFollower   = &script{slow: follower, slowAt: prepareAt}
	slowFailover   = &script{slow: follower, slowAt: prepareAt, strike: atLeader}
	// Followers would take a sudden delay for a crash, and replace the leader.
	slowLeader = &script{slow: leader, slowAt: strikeAt, ramp: 3 * time.Second}

	// These two are from Omni-Paxos (Ng, Haridi and Carbone, EuroSys 2023, §2).
	quorumLoss          = &script{strike: func(l link) bool { return !atFollower(l) }}
	constrainedElection = &script{
		prepare: atFollower,
		strike:  func(l link) bool { return atLeader(l) || !atFollower(l) },
	}
)

func (s *script) cuts(l link, at time.Duration) bool {
	selects := s.prepare
	if at >= strikeAt {
		selects = s.strike
	}
	return at >= prepareAt && selects != nil && selects(l)
}

func (s *script) extraDelay(l link, at time.Duration) time.Duration {
	switch elapsed := at - s.slowAt; {
	case !l.has(s.slow) || elapsed < 0:
		return 0
	case elapsed < s.ramp:
		return time.Duration(float64(slowDelay) * float64(elapsed) / float64(s.ramp))
	default:
		return slowDelay
	}
}

// start takes over all messages between nodes. They wait outside the receiver's inbox, where those
// of a slow node would block the others.
func (s *script) start(net *network.Network, latency time.Duration) {
	start := time.Now()
	var order time.Duration // timers with the same deadline would fire in any order
	net.SetFilter(func(p *network.Packet) network.Action {
		l, at := link{p.Src, p.Dest}, time.Since(start)
		if s.cuts(l, at) {
			return network.Drop
		}
		order += time.Nanosecond
		time.AfterFunc(latency+s.extraDelay(l, at)+order, func() { net.Deliver(p) })
		return network.Hold
	})
}

// phases returns the cut links and the slow node as a nemesis records them.
func (s *script) phases(nodes []string) (phases []faults.Phase) {
	for _, at := range []time.Duration{0, prepareAt, strikeAt} {
		grudge := network.Grudge{}
		for _, src := range nodes {
			for _, dest := range nodes {
				if src != dest && s.cuts(link{src, dest}, at) {
					grudge.Cut(src, dest)
				}
			}
		}
		phase := faults.Phase{At: at, Grudge: grudge}
		if s.slow != "" {
			phase.Nodes = []string{s.slow} // none of its requests is due, not even an early one
		}
		phases = append(phases, phase)
	}
	return phases
}
