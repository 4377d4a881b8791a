package faults

import (
	"math/rand/v2"

	"maelraft/internal/bench/cluster/members"
	"maelraft/internal/bench/cluster/network"
)

// Kinds of partition. Maelstrom's four are equally likely.
const (
	kindOne            = "one"
	kindMinorityThird  = "minority-third"
	kindMajority       = "majority"
	kindMajoritiesRing = "majorities-ring"
	// kindDeaf cuts all links to a node, and kindMute all links from it. kindBridge splits the
	// cluster into two halves that share one node.
	kindDeaf   = "deaf"
	kindMute   = "mute"
	kindBridge = "bridge"
)

var partitionKinds = []string{kindOne, kindMinorityThird, kindMajority, kindMajoritiesRing}

// drawPartition picks a kind of partition and the nodes it hits.
func drawPartition(r *rand.Rand, nodes []string) (string, network.Grudge) {
	kind := partitionKinds[r.IntN(len(partitionKinds))]
	return kind, partition(r, kind, nodes)
}

// partition draws the nodes that a kind of partition hits.
func partition(r *rand.Rand, kind string, nodes []string) network.Grudge {
	n := len(nodes)
	order := shuffled(r, nodes)
	switch kind {
	case kindOne:
		return network.Split(order[:1], order[1:])
	case kindMinorityThird:
		third := (n - 1) / 3
		return network.Split(order[:third], order[third:])
	case kindMajority:
		return network.Split(order[:n/2], order[n/2:])
	case kindDeaf:
		return network.OneWay(order[1:], order[:1])
	case kindMute:
		return network.OneWay(order[:1], order[1:])
	case kindBridge:
		return network.Split(order[1:1+n/2], order[1+n/2:])
	default:
		if n <= 5 {
			return perfectRing(order)
		}
		return stochasticRing(r, order)
	}
}

// perfectRing arranges the nodes in a ring. For every window of a majority of consecutive nodes,
// the middle node receives only from that window. With three nodes a window has two, and the second
// receives from the first, which makes a one-way cycle.
func perfectRing(ring []string) network.Grudge {
	n := len(ring)
	m := members.Majority(n)
	g := network.Grudge{}
	for start := range n {
		hears := map[string]bool{}
		for k := range m {
			hears[ring[(start+k)%n]] = true
		}
		dest := ring[(start+m/2)%n]
		for _, src := range ring {
			if !hears[src] {
				g.Cut(src, dest)
			}
		}
	}
	return g
}

// stochasticRing adds random two-way links between the least connected nodes until every node is
// linked to a majority.
func stochasticRing(r *rand.Rand, nodes []string) network.Grudge {
	sees := map[string]map[string]bool{}
	for _, id := range nodes {
		sees[id] = map[string]bool{id: true}
	}
	for {
		a := leastLinked(r, nodes, sees, nil)
		if len(sees[a]) >= members.Majority(len(nodes)) {
			break
		}
		b := leastLinked(r, nodes, sees, sees[a])
		sees[a][b], sees[b][a] = true, true
	}
	g := network.Grudge{}
	for _, dest := range nodes {
		for _, src := range nodes {
			if !sees[dest][src] {
				g.Cut(src, dest)
			}
		}
	}
	return g
}

// leastLinked picks a random node with the fewest links, excluding those in except.
func leastLinked(r *rand.Rand, nodes []string, sees map[string]map[string]bool, except map[string]bool) string {
	var best []string
	for _, id := range nodes {
		if except[id] {
			continue
		}
		if len(best) > 0 && len(sees[id]) < len(sees[best[0]]) {
			best = best[:0]
		}
		if len(best) == 0 || len(sees[id]) == len(sees[best[0]]) {
			best = append(best, id)
		}
	}
	return best[r.IntN(len(best))]
}
