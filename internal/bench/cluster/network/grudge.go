package network

import (
	"cmp"
	"iter"
	"maps"
	"slices"
	"strings"
)

// Grudge is a set of cut links: it maps a receiver to the senders whose messages it does not get. A
// nil grudge cuts nothing. A grudge must not be modified once it is active.
type Grudge map[string]map[string]bool

// Cuts reports whether messages from src to dest are dropped.
func (g Grudge) Cuts(src, dest string) bool { return g[dest][src] }

// Linked reports whether messages pass both ways. A node is linked to itself,
// unless it is down.
func (g Grudge) Linked(a, b string) bool { return !g.Cuts(a, b) && !g.Cuts(b, a) }

// All yields the sender and the receiver of each link, in no particular order.
func (g Grudge) All() iter.Seq2[string, string] {
	return func(yield func(src, dest string) bool) {
		for dest, senders := range g {
			for src := range senders {
				if !yield(src, dest) {
					return
				}
			}
		}
	}
}

// Union returns a grudge that cuts whatever one of the two cuts.
func (g Grudge) Union(other Grudge) Grudge {
	sum := Grudge{}
	for _, part := range []Grudge{g, other} {
		for src, dest := range part.All() {
			sum.Cut(src, dest)
		}
	}
	return sum
}

// Without returns a copy that also cuts the nodes in down from all nodes. That includes their links
// to themselves, because they cannot serve any request.
func (g Grudge) Without(down, nodes []string) Grudge {
	sum := g.Union(nil)
	for _, id := range down {
		for _, other := range nodes {
			sum.Cut(id, other)
			sum.Cut(other, id)
		}
	}
	return sum
}

// Lists returns the grudge as sorted lists, for the history.
func (g Grudge) Lists() map[string][]string {
	out := map[string][]string{}
	for dest, senders := range g {
		if len(senders) > 0 {
			out[dest] = slices.Sorted(maps.Keys(senders))
		}
	}
	return out
}

// Split cuts every link between the two sides.
func Split(a, b []string) Grudge { return OneWay(a, b).Union(OneWay(b, a)) }

// OneWay cuts the link from every sender to every receiver.
func OneWay(senders, receivers []string) Grudge {
	g := Grudge{}
	for _, src := range senders {
		for _, dest := range receivers {
			g.Cut(src, dest)
		}
	}
	return g
}

// Cut cuts the link from src to dest, in that direction only.
func (g Grudge) Cut(src, dest string) {
	if g[dest] == nil {
		g[dest] = map[string]bool{}
	}
	g[dest][src] = true
}

// Words describes the grudge: as groups of nodes if it is a clean split, and otherwise by the
// senders that each node cannot receive from.
func (g Grudge) Words(nodes []string) string {
	var groups [][]string
	for _, id := range nodes {
		i := slices.IndexFunc(groups, func(group []string) bool { return g.Linked(id, group[0]) })
		if i < 0 {
			groups = append(groups, []string{id})
		} else {
			groups[i] = append(groups[i], id)
		}
	}
	if g.isSplit(nodes, groups) {
		if len(groups) < 2 {
			return "none"
		}
		slices.SortStableFunc(groups, func(a, b []string) int { return cmp.Compare(len(a), len(b)) })
		var parts []string
		for _, group := range groups {
			parts = append(parts, strings.Join(group, " "))
		}
		return strings.Join(parts, " | ")
	}
	var parts []string
	for _, dest := range nodes {
		var cut []string
		for _, src := range nodes {
			if g.Cuts(src, dest) {
				cut = append(cut, src)
			}
		}
		if len(cut) > 0 {
			parts = append(parts, dest+" cannot receive from "+strings.Join(cut, " "))
		}
	}
	return strings.Join(parts, "; ")
}

// isSplit reports whether all links inside groups work and none between them.
func (g Grudge) isSplit(nodes []string, groups [][]string) bool {
	of := map[string]int{}
	for i, group := range groups {
		for _, id := range group {
			of[id] = i
		}
	}
	for _, a := range nodes {
		for _, b := range nodes {
			if a != b && g.Cuts(a, b) != (of[a] != of[b]) {
				return false
			}
		}
	}
	return true
}
