package main

import (
	"errors"
	"slices"
	"sync"
)

// The tests that compare maelraft with another Maelstrom node.
const (
	saturationOptions = "--node-count 3 --concurrency 20n --rate 50000 --time-limit 3"
	partitionsOptions = "--node-count 5 --concurrency 2n --rate 100 --latency 10 " +
		"--nemesis partition --nemesis-interval 4 --time-limit 20"
	// roundsAtOnce is how many rounds under partitions run at the same time. Each needs about a
	// quarter of a core, and latencies are only meaningful while the machine is mostly idle.
	roundsAtOnce = 2
)

var (
	saturation = &measurement{"the Maelstrom nodes at saturation", measureSaturation}
	partitions = &measurement{"both Maelstrom nodes under partitions", measurePartitions}
)

// The contestants of a round. The numbers of the peer are its numbers of threads.
const (
	ourNode = iota
	peerOnOneThread
	peerOnTwoThreads
	withoutRaft // only at saturation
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
			if rounds[i][node], err = test(node, i+1, saturationOptions); err != nil {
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
		"node-limit": againstBetter(limit, rate, atLeast),
		"node-rate":  againstBetter(rounds, rate, atLeast),
		"node-cpu":   against(rounds, testFigures.cpuPerOperation, peerOnOneThread),
	}, nil
}

func measurePartitions() (figures, error) {
	rounds := make([]round, *pairs)
	for first := 0; first < len(rounds); first += roundsAtOnce {
		var failures [roundsAtOnce * contestants]error
		var group sync.WaitGroup
		for i := first; i < min(first+roundsAtOnce, len(rounds)); i++ {
			for _, node := range []int{ourNode, peerOnOneThread, peerOnTwoThreads} {
				failure := &failures[(i-first)*contestants+node]
				group.Go(func() { rounds[i][node], *failure = test(node, i+1, partitionsOptions) })
			}
		}
		group.Wait()
		if err := errors.Join(failures[:]...); err != nil {
			return nil, err
		}
	}
	p99 := func(operation string) []pair {
		latency := func(f testFigures) float64 { return f.Direct[operation].P99 }
		return againstBetter(rounds, latency, atMost)
	}
	return figures{"p99-read": p99("read"), "p99-write": p99("write")}, nil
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

// againstBetter pairs our figures with the peer's on the number of threads that gives it the better
// median. Choosing in each round instead would count noise in its favor.
func againstBetter(rounds []round, figure func(testFigures) float64, relation string) []pair {
	one, two := against(rounds, figure, peerOnOneThread), against(rounds, figure, peerOnTwoThreads)
	peer := func(p pair) float64 { return p.Peer }
	if (target{relation, medianOf(two, peer)}).metBy(medianOf(one, peer)) {
		return one
	}
	return two
}
