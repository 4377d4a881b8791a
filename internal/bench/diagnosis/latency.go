package diagnosis

import (
	"fmt"
	"slices"
	"time"

	"maelraft/internal/bench/checker/sets"
	"maelraft/internal/bench/cluster/network"
	"maelraft/internal/bench/history"
)

// This file explains a latency target that the paths between the nodes are too long for.

// hubHops is the longest path if one node is the neighbor of all others.
const hubHops = 2

// LatencyTarget is an exclusive upper limit for a figure of a run.
type LatencyTarget struct {
	Figure string // sets.MedianLatency or sets.MaxLatency; any other gets no advice
	Below  time.Duration
}

// AdviseOnLatency returns advice if nodes without any delay of their own would also miss one of the
// targets on the links in the journal in dir, and not on shorter paths. Otherwise it returns "".
func AdviseOnLatency(
	dir string, h *history.History, delay network.Delay, missed []LatencyTarget,
) string {
	if delay.Dist != network.DistConstant {
		return "" // a message can be faster than the mean
	}
	t := openTraffic(dir, h)
	if !t.complete || t.usesServices() {
		return "" // an update can take a path that is not among the links
	}
	p := paths{History: h, hops: t.hops(), delay: delay.Mean}
	from, to := p.longest()
	farthest := p.time(from, to)
	if !slices.ContainsFunc(missed, func(target LatencyTarget) bool {
		switch {
		case hubHops*p.delay >= target.Below:
			return false
		case target.Figure == sets.MedianLatency:
			return p.leastMedian() >= target.Below
		}
		// The figure ends with the last read that lacks a message, before the path's time.
		return target.Figure == sets.MaxLatency && farthest > target.Below
	}) {
		return ""
	}
	return fmt.Sprintf("The links in use are too few for the latency target: from %s to %s, a "+
		"message takes at least %d hops of %d ms. Choose a topology of your own with shorter "+
		"paths. If one node is the neighbor of all others, %d hops suffice.",
		from, to, p.hops[from][to], p.delay.Milliseconds(), hubHops)
}

// hops returns the length of the shortest path from each node to each that it can reach. A reply
// can carry an update too, so any message makes a link.
func (t *traffic) hops() map[string]map[string]int {
	linked := map[[2]string]bool{}
	for _, m := range t.betweenNodes() {
		linked[[2]string{m.Src, m.Dest}] = true
	}
	all := map[string]map[string]int{}
	for _, origin := range t.nodes {
		hops := map[string]int{origin: 0}
		for queue := []string{origin}; len(queue) > 0; queue = queue[1:] {
			for _, next := range t.nodes {
				if _, seen := hops[next]; !seen && linked[[2]string{queue[0], next}] {
					hops[next], queue = hops[queue[0]]+1, append(queue, next)
				}
			}
		}
		all[origin] = hops
	}
	return all
}

// paths are the shortest paths of a run. One that does not exist has 0 hops, and so proves nothing.
type paths struct {
	*history.History
	hops  map[string]map[string]int
	delay time.Duration
}

func (p paths) time(from, to string) time.Duration {
	return time.Duration(p.hops[from][to]) * p.delay
}

// additions returns the broadcasts or adds that have succeeded.
func (p paths) additions() []*history.Op {
	return where(p.Ops, func(op *history.Op) bool {
		_, _, adds := added(op)
		return adds && succeeded(op)
	})
}

// longest returns the ends of the longest path that an element had to take.
func (p paths) longest() (from, to string) {
	for _, origin := range nodesOf(p.additions()) {
		for _, node := range p.Nodes {
			if p.hops[origin][node] > p.hops[from][to] {
				from, to = origin, node
			}
		}
	}
	return from, to
}

// leastMedian returns the median latency if only those reads count that had ended before an element
// could reach their node. It can be well below the time of the paths: the reads are only a sample.
func (p paths) leastMedian() time.Duration {
	reads := where(p.Ops, isRead)
	var all []time.Duration
	for _, add := range p.additions() {
		var latency time.Duration
		for _, read := range reads {
			if read.Returned.Time < add.Invoked.Time+p.time(add.Node, read.Node) {
				latency = max(latency, read.Invoked.Time-add.Returned.Time)
			}
		}
		all = append(all, latency)
	}
	slices.Sort(all)
	return first(all[len(all)/2:])
}
