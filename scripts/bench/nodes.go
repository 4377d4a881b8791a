package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
)

// The tests that compare maelraft with another Maelstrom node.
const (
	nodeRounds        = 3
	saturationOptions = "--node-count 3 --concurrency 20n --rate 50000 --time-limit 3"
	partitionsOptions = "--node-count 5 --concurrency 2n --rate 100 --latency 10 " +
		"--nemesis partition --nemesis-interval 4 --time-limit 20"
)

var errNoPeerNode = errors.New("PEER_NODE is not set")

var (
	saturation = &measurement{"both Maelstrom nodes at saturation", measureSaturation}
	partitions = &measurement{"both Maelstrom nodes under partitions", measurePartitions}
)

// testFigures is the part of a test's results.json that the rows use.
type testFigures struct {
	Seconds    float64
	GapMS      float64 `json:"longest_gap_ms"`
	Operations struct{ Served float64 }
	Direct     map[string]struct{ P99 float64 } `json:"latency_direct_ms"`
}

// round holds the figures of our node and of the peer.
type round [2]testFigures

func measureSaturation() (figures, error) {
	if *peerNode == "" {
		return nil, errNoPeerNode
	}
	rounds := make([]round, nodeRounds)
	for seed := range rounds {
		for i, node := range []string{*bin, *peerNode} {
			var err error
			if rounds[seed][i], err = test(node, seed+1, saturationOptions); err != nil {
				return nil, err
			}
		}
	}
	// The longest gap is the first election, which would weigh heavily in so short a test.
	rate := func(f testFigures) float64 { return f.Operations.Served / (f.Seconds - f.GapMS/1000) }
	return figures{"node": medians(rounds, rate)}, nil
}

// measurePartitions runs both tests of a round at the same time, because they mostly wait.
func measurePartitions() (figures, error) {
	if *peerNode == "" {
		return nil, errNoPeerNode
	}
	rounds := make([]round, nodeRounds)
	for seed := range rounds {
		var failures [2]error
		var group sync.WaitGroup
		for i, node := range []string{*bin, *peerNode} {
			group.Go(func() { rounds[seed][i], failures[i] = test(node, seed+1, partitionsOptions) })
		}
		group.Wait()
		if err := errors.Join(failures[:]...); err != nil {
			return nil, err
		}
	}
	return figures{
		"p99-read":  medians(rounds, func(f testFigures) float64 { return f.Direct["read"].P99 }),
		"p99-write": medians(rounds, func(f testFigures) float64 { return f.Direct["write"].P99 }),
	}, nil
}

func medians(rounds []round, figure func(testFigures) float64) pair {
	of := func(node int) float64 {
		var all []float64
		for _, r := range rounds {
			all = append(all, figure(r[node]))
		}
		slices.Sort(all)
		return all[len(all)/2]
	}
	return pair{of(0), of(1)}
}

// test runs maelraft test on a node. A test that does not pass is an error, and its store is kept.
func test(node string, seed int, options string) (none testFigures, _ error) {
	store, err := os.MkdirTemp("", "maelraft-bench-")
	if err != nil {
		return none, err
	}
	args := []string{
		"test", "--json", "--quiet", "--maelstrom-quirks", "--messages-limit", "0",
		"--bin", node, "--seed", fmt.Sprint(seed), "--store", store,
	}
	text, err := output(*bin, append(args, strings.Fields(options)...)...)
	if err != nil {
		return none, err
	}
	defer os.RemoveAll(store)
	var grades struct {
		Stages []struct{ Tests []struct{ Results string } }
	}
	if err := json.Unmarshal(text, &grades); err != nil {
		return none, err
	}
	if len(grades.Stages) == 0 || len(grades.Stages[0].Tests) == 0 {
		return none, fmt.Errorf("%s test --json reported no test", *bin)
	}
	if text, err = os.ReadFile(grades.Stages[0].Tests[0].Results); err != nil {
		return none, err
	}
	var results struct{ Figures testFigures }
	err = json.Unmarshal(text, &results)
	return results.Figures, err
}
