package faults

import (
	"fmt"
	"slices"
	"strings"

	"maelraft/internal/bench/cluster/clock"
	"maelraft/internal/bench/cluster/members"
	"maelraft/internal/bench/cluster/network"
	"maelraft/internal/bench/faults/faultplan"
)

// plannedEpisode turns a line of a plan into an episode. leader is "" if it is unknown.
func (n *Nemesis) plannedEpisode(l faultplan.Line, leader string, seed uint64) *episode {
	e := &episode{
		Fault: l.Fault, Kind: strings.TrimSpace(l.Fault + " " + l.Value()),
		Loss:      l.Fault == Loss && len(l.Targets) == 0,
		Duplicate: l.Fault == Duplicate, Reorder: l.Fault == Reorder,
		line: l.Number, share: l.Percent / 100, delay: l.Delay,
	}
	followers := n.candidates(l, leader, seed)
	wantsLeader := l.Count(faultplan.Leader, n.Nodes) > 0
	e.aimed = wantsLeader && leader != ""
	e.lacksLeader = wantsLeader && leader == ""
	if leader == "" && l.HasRoles(n.Nodes) {
		var taken []string
		if wantsLeader {
			leader, followers = followers[0], followers[1:]
			taken = append(taken, leader+" as the leader")
		}
		for _, id := range followers[:l.Count(faultplan.Follower, n.Nodes)] {
			taken = append(taken, id+" as a follower")
		}
		e.Guess = guess(l.From, fmt.Sprintf("line %d of the plan", l.Number), taken...)
	}
	l.Targets = l.Resolve(n.Nodes, leader, followers)
	n.setTargets(e, l)
	return e
}

// setTargets gives an episode the nodes or the links of a line whose targets are resolved.
func (n *Nemesis) setTargets(e *episode, l faultplan.Line) {
	if len(l.Targets) == 0 {
		return
	}
	switch first := l.Targets[0][0]; l.Fault {
	case Partition, OneWay:
		e.Grudge = linksOf(l, n.Nodes)
	case faultplan.SlowDisk:
		e.slowDisk = first
	case Kill, PowerCut, faultplan.Wipe:
		e.Killed, e.Kind = first, l.Fault+" "+hitOf(len(first), len(n.Nodes), e.aimed)
	case Pause:
		e.Paused, e.Kind = first, Pause+" "+hitOf(len(first), len(n.Nodes), e.aimed)
	case Slow, Loss:
		hasOneGroup := len(l.Targets) == 1 && len(l.Targets[0]) == 1
		if l.Fault == Slow && hasOneGroup {
			e.Slow = first
			return
		}
		e.Links, e.resolved = linksOf(l, n.Nodes), l
	}
}

// linksOf returns the links of a line whose targets are resolved. A target with one group stands
// for all links of its nodes.
func linksOf(l faultplan.Line, nodes []string) (links network.Grudge) {
	for _, groups := range l.Targets {
		switch {
		case l.Fault == OneWay || l.Directed:
			links = links.Union(network.OneWay(groups[0], groups[1]))
		case len(groups) == 1:
			for _, id := range groups[0] {
				links = links.Union(network.Split([]string{id}, without(nodes, id)))
			}
		default:
			for i, group := range groups {
				links = links.Union(network.Split(group, slices.Concat(groups[:i]...)))
			}
		}
	}
	return links
}

// candidates returns the nodes that can stand for a follower or an unknown leader, best first. A
// node that is stopped or cut off follows no leader, so it comes after the others. The order does
// not depend on the line's number, because users delete lines.
func (n *Nemesis) candidates(l faultplan.Line, leader string, seed uint64) []string {
	n.mu.Lock()
	defer n.mu.Unlock()
	var cut network.Grudge // it cuts a stopped node from itself too
	if len(n.phases) > 0 {
		cut = n.phases[len(n.phases)-1].Grudge
	}
	unnamed := l.Unnamed(n.Nodes)
	rank := func(id string) int {
		switch {
		case !slices.Contains(unnamed, id):
			return 3
		case !cut.Linked(id, id):
			return 2
		case !cut.Linked(id, leader):
			return 1
		}
		return 0
	}
	order := without(shuffled(clock.Stream(seed, "plan", l.From.String()), n.Nodes), leader)
	slices.SortStableFunc(order, func(a, b string) int { return rank(a) - rank(b) })
	return order
}

// hitOf returns the element of Hits for a fault that hits some nodes of a cluster.
func hitOf(hit, nodes int, aimed bool) string {
	switch {
	case hit == 1 && aimed:
		return hitLeader
	case hit == 1:
		return hitOne
	case hit == nodes:
		return hitAll
	case hit >= members.Majority(nodes):
		return hitMajority
	}
	return hitMinority
}
