package main

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"maelraft/scripts/internal/stats"
	"maelraft/scripts/rig"
)

// roundTrips are the distances between the leader and the node that joins it.
var roundTrips = []time.Duration{0, 200 * time.Millisecond}

// joinSteps is how a system grows from one voter, n1, by a second, n2.
type joinSteps struct {
	system
	// fill makes the data directory of n1, with all keys and without the entries that wrote them.
	fill func(p *pair) error
	// start starts n1 from its directory.
	start func(p *pair) error
	// join starts n2, and returns when it is a voter.
	join func(p *pair) error
	// hasKey returns nil if a linearizable read at a node finds the last key.
	hasKey func(n *rig.Node) error
}

// pair is the two nodes of a join. A node is reached by the other at its address in advertised.
type pair struct {
	cluster
	advertised [2]string
}

// joinCost is what one join has taken.
type joinCost struct {
	cpu, wall    float64 // in seconds; the CPU time is that of both nodes
	growth, peak float64 // of the leader's peak memory, in MiB
}

// measureJoins prints a table of the joins of both systems, which run in the programs' directory.
func measureJoins(dir string) error {
	fmt.Printf("Medians of %d rounds, with %d keys.\n\n", *rounds, *joinKeys)
	fmt.Println("| Round trip | Figure | maelraft | etcd | Ours / etcd | Range |")
	fmt.Println("|---|---|--:|--:|--:|--:|")
	for _, roundTrip := range roundTrips {
		order, costs := []joinSteps{maelraftJoin, etcdJoin}, map[string][]joinCost{}
		for range *rounds {
			for _, s := range order {
				cost, err := s.measure(dir, roundTrip)
				if err != nil {
					return fmt.Errorf("%s, join at %v: %w", s.name, roundTrip, err)
				}
				costs[s.name] = append(costs[s.name], cost)
			}
			slices.Reverse(order) // so that no system always runs first
		}
		printJoins(roundTrip, costs[maelraft.name], costs[etcd.name])
	}
	return nil
}

func printJoins(roundTrip time.Duration, ours, theirs []joinCost) {
	row := func(name string, hasRatio bool, figure func(joinCost) float64) {
		var our, their, ratios []float64
		for i := range ours {
			our, their = append(our, figure(ours[i])), append(their, figure(theirs[i]))
			ratios = append(ratios, our[i]/their[i])
		}
		ratio := "|"
		if hasRatio {
			ratio = fmt.Sprintf("%.2f | %.2f to %.2f",
				stats.Median(ratios), slices.Min(ratios), slices.Max(ratios))
		}
		fmt.Printf("| %d ms | %s | %.1f | %.1f | %s |\n",
			roundTrip.Milliseconds(), name, stats.Median(our), stats.Median(their), ratio)
	}
	row("CPU time of both nodes, s", true, func(c joinCost) float64 { return c.cpu })
	row("time, s", true, func(c joinCost) float64 { return c.wall })
	row("leader's peak, MiB", true, func(c joinCost) float64 { return c.peak })
	row("its growth in the join, MiB", false, func(c joinCost) float64 { return c.growth })
}

// measure measures one join of a new cluster.
func (s joinSteps) measure(dir string, roundTrip time.Duration) (cost joinCost, err error) {
	r := rig.New(filepath.Join(dir, "join"))
	defer os.RemoveAll(r.Dir)
	defer r.Close()
	p, err := s.startLeader(r, filepath.Join(dir, s.name), roundTrip)
	if err == nil {
		cost, err = s.measureJoin(p)
	}
	if err != nil {
		return cost, fmt.Errorf("%w\n%s", err, r.Logs())
	}
	return cost, nil
}

// startLeader returns a pair whose first node serves all keys.
func (s joinSteps) startLeader(r *rig.Rig, program string, roundTrip time.Duration) (*pair, error) {
	p := &pair{cluster: *s.newCluster(r, program, "n1", "n2")}
	if s.name == maelraft.name {
		p.peers = p.nodes // one address serves clients and peers
	}
	for i, n := range p.peers {
		p.advertised[i] = n.Address
		if roundTrip == 0 {
			continue
		}
		var err error
		if p.advertised[i], err = r.Proxy(n.Address, roundTrip); err != nil {
			return nil, err
		}
	}
	if err := s.fill(p); err != nil {
		return nil, err
	}
	if err := s.start(p); err != nil {
		return nil, err
	}
	return p, poll(func() error { return s.hasKey(p.nodes[0]) })
}

func (s joinSteps) measureJoin(p *pair) (cost joinCost, _ error) {
	const mib = 1 << 20
	leader, joiner := p.nodes[0], p.nodes[1]
	cpuBefore, err := cpuTime(p.nodes[:1])
	if err != nil {
		return cost, err
	}
	peakBefore, err := leader.PeakMemory()
	if err != nil {
		return cost, err
	}
	started := time.Now()
	if err := s.join(p); err != nil {
		return cost, err
	}
	if err := poll(func() error { return s.hasKey(joiner) }); err != nil {
		return cost, err
	}
	cost.wall = time.Since(started).Seconds()
	cpu, err := cpuTime(p.nodes)
	if err != nil {
		return cost, err
	}
	peak, err := leader.PeakMemory()
	cost.cpu = (cpu - cpuBefore).Seconds()
	cost.peak, cost.growth = float64(peak)/mib, float64(peak-peakBefore)/mib
	return cost, err
}

// poll is rig.Until with longer pauses, because the attempts count as the nodes' CPU time.
func poll(try func() error) error {
	return rig.Until(func() error {
		err := try()
		if err != nil {
			time.Sleep(40 * time.Millisecond)
		}
		return err
	})
}
