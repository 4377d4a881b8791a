package availability

import (
	"math"
	"slices"
	"time"

	"maelraft/internal/bench/cluster/network"
	"maelraft/internal/bench/faults"
)

// timeline says which nodes the faults of a test allowed to serve, and when.
type timeline []span

type span struct {
	from, to  time.Duration
	connected map[string]bool
	stopped   []string // killed or paused
	hit       []string // stopped or slow
}

func newTimeline(nodes []string, phases []faults.Phase) (t timeline) {
	for i, p := range phases {
		s := span{
			from: p.At, to: math.MaxInt64, connected: connected(nodes, p.Grudge),
			stopped: slices.Concat(p.Down, p.Paused), hit: p.Nodes,
		}
		if i+1 < len(phases) {
			s.to = phases[i+1].At
		}
		t = append(t, s)
	}
	return t
}

// connected returns the nodes that have a majority: they are near a node that could lead, because
// it is near a majority. Two nodes are near if messages pass both ways by at most one relay.
func connected(nodes []string, g network.Grudge) map[string]bool {
	reaches := func(src, dest string) bool {
		return slices.ContainsFunc(nodes, func(relay string) bool {
			return !g.Cuts(src, relay) && !g.Cuts(relay, dest)
		})
	}
	all := map[string]bool{}
	for _, candidate := range nodes {
		near := slices.DeleteFunc(slices.Clone(nodes), func(node string) bool {
			return !reaches(candidate, node) || !reaches(node, candidate)
		})
		if 2*len(near) > len(nodes) {
			for _, node := range near {
				all[node] = true
			}
		}
	}
	return all
}

func (s span) overlap(from, to time.Duration) time.Duration {
	return max(0, min(s.to, to)-max(s.from, from))
}

// always reports whether a condition held for the whole interval.
func (t timeline) always(from, to time.Duration, holds func(span) bool) bool {
	return !slices.ContainsFunc(t, func(s span) bool { return s.overlap(from, to) > 0 && !holds(s) })
}

// alwaysAble reports whether a node had a majority, and was not slow, for the whole interval.
func (t timeline) alwaysAble(node string, from, to time.Duration) bool {
	return t.always(from, to, func(s span) bool {
		return s.connected[node] && !slices.Contains(s.hit, node)
	})
}

// alwaysRunning reports whether a node was neither killed nor paused in the interval.
func (t timeline) alwaysRunning(node string, from, to time.Duration) bool {
	return t.always(from, to, func(s span) bool { return !slices.Contains(s.stopped, node) })
}

// withMajority returns for how much of the interval any node had a majority.
func (t timeline) withMajority(from, to time.Duration) (sum time.Duration) {
	for _, s := range t {
		if len(s.connected) > 0 {
			sum += s.overlap(from, to)
		}
	}
	return sum
}
