package faultplan

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// The words that stand for nodes, unless a node has that name.
const (
	Leader   = "leader"
	Follower = "follower" // each mention in a line is another node
	All      = "all"
	Others   = "others" // the nodes that the same target does not name
)

var keywords = []string{Leader, Follower, All, Others}

// keyword returns the keyword that a word spells, or "" if it is none or the name of a node. It
// searches the nodes last, because a plan may have millions of names.
func keyword(word string, nodes []string) string {
	if k := strings.ToLower(word); slices.Contains(keywords, k) && !slices.Contains(nodes, word) {
		return k
	}
	return ""
}

func (l Line) words() []string { return slices.Concat(slices.Concat(l.Targets...)...) }

// Count returns how often the line has a keyword such as Leader.
func (l Line) Count(wanted string, nodes []string) (n int) {
	for _, word := range l.words() {
		if keyword(word, nodes) == wanted {
			n++
		}
	}
	return n
}

// HasRoles reports whether the line's nodes depend on which node leads.
func (l Line) HasRoles(nodes []string) bool {
	return l.Count(Leader, nodes)+l.Count(Follower, nodes) > 0
}

// Unnamed returns the nodes whose names are not in the line.
func (l Line) Unnamed(nodes []string) []string { return without(nodes, l.words()) }

func without(nodes, some []string) []string {
	isAmong := make(map[string]bool, len(some))
	for _, id := range some {
		isAmong[id] = true
	}
	return slices.DeleteFunc(slices.Clone(nodes), func(id string) bool { return isAmong[id] })
}

// CheckNodes returns an error if the line does not fit a cluster.
func (l Line) CheckNodes(nodes []string) error {
	for _, word := range without(l.words(), nodes) {
		if keyword(word, nodes) == "" {
			return l.Errorf("%w", l.unknownNode(word, nodes))
		}
	}
	// The leader may be one of the unnamed nodes.
	if n := l.Count(Follower, nodes); n > 0 && n >= len(l.Unnamed(nodes)) {
		return l.Errorf("the cluster has too few followers for this line; " +
			"name the nodes, or raise --node-count")
	}
	for _, t := range l.Targets {
		if err := t.checkSides(l.Fault, nodes); err != nil {
			return l.Errorf("%w", err)
		}
	}
	return nil
}

// unknownNode returns the error for a word that is neither a node nor a keyword.
func (l Line) unknownNode(word string, nodes []string) error {
	if _, isDelay := parseTime(word, ""); isDelay && l.Fault == Slow {
		return fmt.Errorf("a line has one delay, after all its nodes, as in %s", examples[Slow])
	}
	return unknown("node", word, slices.Concat(nodes, keywords))
}

// checkSides requires that each side of some links has nodes of its own.
func (t Target) checkSides(fault string, nodes []string) error {
	if hasSides := len(t) > 1 || fault == Partition; !hasSides {
		return nil
	}
	side := map[string]int{}
	for i, group := range t {
		for _, word := range group {
			switch k := keyword(word, nodes); k {
			case All:
				return errors.New(`"all" leaves no node for the other side; ` +
					`name the nodes of one side, and write "others" for the rest`)
			case Follower:
				continue
			case Leader, Others:
				word = k
			}
			if earlier, seen := side[word]; seen && earlier != i {
				return fmt.Errorf("%s is on both sides; remove it from one, "+
					"or from both to keep all its links", word)
			}
			side[word] = i
		}
	}
	_, hasOthers := side[Others]
	hasAll := func(group []string) bool {
		return len(group) >= len(nodes) && len(without(nodes, group)) == 0
	}
	hasOthersOnOnlySide := len(t) == 1 && hasOthers
	if hasOthersOnOnlySide || slices.ContainsFunc(t, hasAll) {
		return errors.New("one side has all nodes, so the line has no link; move some to the other")
	}
	return nil
}

// Resolve returns the line's targets with the names of nodes only. It gives a partition with one
// group its other side. followers must have a node for each mention of Follower. If the leader is
// also named in a target, it goes where the word Leader stands.
func (l Line) Resolve(nodes []string, leader string, followers []string) (all []Target) {
	for _, t := range l.Targets {
		resolved, others := make(Target, len(t)), -1
		if l.Fault == Partition && len(t) == 1 {
			resolved, others = make(Target, 2), 1
		}
		hasLeader := Line{Targets: []Target{t}}.Count(Leader, nodes) > 0
		for i, group := range t {
			for _, word := range group {
				switch keyword(word, nodes) {
				case Leader:
					resolved[i] = append(resolved[i], leader)
				case Follower:
					resolved[i], followers = append(resolved[i], followers[0]), followers[1:]
				case All, Others:
					others = i
				default:
					if word != leader || !hasLeader {
						resolved[i] = append(resolved[i], word)
					}
				}
			}
		}
		if others >= 0 {
			rest := without(nodes, slices.Concat(resolved...))
			resolved[others] = append(resolved[others], rest...)
		}
		for i, group := range resolved { // a group may name a node twice
			resolved[i] = without(nodes, without(nodes, group))
		}
		all = append(all, resolved)
	}
	return all
}
