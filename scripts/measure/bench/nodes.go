package main

import "slices"

// saturationOptions is the test that compares maelraft with another Maelstrom node.
const saturationOptions = "--node-count 3 --concurrency 20n --rate 50000 --time-limit 3"

var saturation = &measurement{"the Maelstrom nodes at saturation", measureSaturation}

// The contestants of a round. The numbers of the peer are its numbers of threads.
const (
	ourNode = iota
	peerOnOneThread
	peerOnTwoThreads
	withoutRaft
	contestants
)

// round holds the figures of each contestant, for one seed.
type round [contestants]testFigures

func measureSaturation() (figures, error) {
	if _, err := output("go", "build", "-o", mapNode, "./scripts/measure/map-node"); err != nil {
		return nil, err
	}
	rounds := make([]round, *pairs)
	for i := range rounds {
		for turn := range contestants {
			node := (i + turn) % contestants // so that none always runs first
			var err error
			if rounds[i][node], err = test(node, i+1); err != nil {
				return nil, err
			}
		}
	}
	// The longest gap is the first election, which would weigh heavily in so short a test.
	rate := func(f testFigures) float64 { return f.Operations.Served / (f.Seconds - f.GapMS/1000) }
	limit := slices.Clone(rounds)
	for i := range limit {
		limit[i][ourNode] = limit[i][withoutRaft]
	}
	return figures{
		"node-limit": againstBetter(limit, rate),
		"node-rate":  againstBetter(rounds, rate),
		"node-cpu":   against(rounds, testFigures.cpuPerOperation, peerOnOneThread),
	}, nil
}

// against pairs our figures with those of one contestant. The peer's CPU time is always that on one
// thread, which is how our node runs.
func against(rounds []round, figure func(testFigures) float64, peer int) (all []pair) {
	for _, r := range rounds {
		all = append(all, pair{
			Ours: figure(r[ourNode]), Peer: figure(r[peer]),
			OurCPU: r[ourNode].cpuPerOperation(), PeerCPU: r[peerOnOneThread].cpuPerOperation(),
		})
	}
	return all
}

// againstBetter pairs our figures with the peer's on the number of threads that gives it the higher
// median. Choosing in each round instead would count noise in its favor.
func againstBetter(rounds []round, figure func(testFigures) float64) []pair {
	one, two := against(rounds, figure, peerOnOneThread), against(rounds, figure, peerOnTwoThreads)
	peer := func(p pair) float64 { return p.Peer }
	if medianOf(one, peer) >= medianOf(two, peer) {
		return one
	}
	return two
}
