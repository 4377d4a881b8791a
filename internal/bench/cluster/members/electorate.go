// Package members queries nodes for the cluster's membership and leader.
package members

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"maelraft/internal/bench/cluster/network"
)

// Configuration is the cluster membership that a node reports. Its lists are sorted.
type Configuration struct {
	// Index grows with every change.
	Index  int64    `json:"index"`
	Voters []string `json:"voters"`
	// Outgoing has the old voters while a joint change is in progress.
	Outgoing []string `json:"outgoing,omitempty"`
	Learners []string `json:"learners,omitempty"`
	// Witnesses are those among the voters, old or new, that keep no data and
	// cannot lead.
	Witnesses []string `json:"witnesses,omitempty"`
}

// Electorate is a quorum requirement: a decision needs a majority of each of its groups. There are
// several groups during a joint change, and while the outcome of a change is unknown.
type Electorate struct {
	groups  [][]string
	leaders []string // the nodes that can become leader
}

// equal reports whether both have the same members. Lists are sorted.
func (c Configuration) equal(other Configuration) bool {
	return slices.Equal(c.Voters, other.Voters) && slices.Equal(c.Outgoing, other.Outgoing) &&
		slices.Equal(c.Learners, other.Learners) && slices.Equal(c.Witnesses, other.Witnesses)
}

// Data lists the voters that have data.
func (c Configuration) Data() []string { return Without(c.Voters, c.Witnesses) }

// Electorate returns the quorum requirement of the configuration.
func (c Configuration) Electorate() Electorate {
	e := Electorate{
		groups:  [][]string{SortedSet(c.Voters)},
		leaders: Without(SortedSet(c.Voters, c.Outgoing), c.Witnesses),
	}
	if len(c.Outgoing) > 0 {
		e = e.and(Electorate{groups: [][]string{SortedSet(c.Outgoing)}})
	}
	return e
}

// and returns the electorate that requires the quorums of both.
func (e Electorate) and(other Electorate) Electorate {
	sum := Electorate{groups: slices.Clone(e.groups), leaders: SortedSet(e.leaders, other.leaders)}
	for _, group := range other.groups {
		if !slices.ContainsFunc(sum.groups, func(g []string) bool { return slices.Equal(g, group) }) {
			sum.groups = append(sum.groups, group)
		}
	}
	return sum
}

// SortedSet merges lists.
func SortedSet(lists ...[]string) []string {
	all := slices.Sorted(slices.Values(slices.Concat(lists...)))
	return slices.Compact(all)
}

// Without returns what is in one list and not in the other.
func Without(ids, others []string) []string {
	return slices.DeleteFunc(slices.Clone(ids), func(id string) bool { return slices.Contains(others, id) })
}

// HasMajority reports whether id is linked both ways to a majority (counting
// itself, if it votes) of each group.
func HasMajority(g network.Grudge, id string, e Electorate) bool {
	return !slices.ContainsFunc(e.groups, func(group []string) bool {
		links := 0
		for _, other := range group {
			if g.Linked(id, other) {
				links++
			}
		}
		return links < Majority(len(group))
	})
}

// PossibleLeaders returns the nodes that can become leader and have two-way links to a majority.
func PossibleLeaders(g network.Grudge, e Electorate) []string {
	var leaders []string
	for _, id := range e.leaders {
		if HasMajority(g, id, e) {
			leaders = append(leaders, id)
		}
	}
	return leaders
}

// Reach reports, for each node, whether it has a two-way link to a node (possibly itself) that can
// become leader and has two-way links to a majority. This includes non-members, which can forward
// requests.
func Reach(g network.Grudge, nodes []string, e Electorate) map[string]bool {
	hubs := PossibleLeaders(g, e)
	out := map[string]bool{}
	for _, id := range nodes {
		out[id] = slices.ContainsFunc(hubs, func(hub string) bool { return g.Linked(id, hub) })
	}
	return out
}

// sighting is a configuration that was active at a given time. If sure is false, it may have become
// active at any time since.
type sighting struct {
	at            time.Duration
	configuration Configuration
	sure          bool
}

// Eras is the membership over time. Each era lasts until the next one.
type Eras []era

// era is an interval with one configuration. If the bench cannot tell which one was active, the era
// has all possible ones.
type era struct {
	From     time.Duration
	Possible []Configuration
}

// NewEras derives the membership over time from sightings in chronological order. Initially all
// nodes are voters. Between the last sighting of one configuration and the first of the next, both
// are possible, as is any unconfirmed configuration in between.
func NewEras(nodes []string, seen []sighting) Eras {
	known, since := []Configuration{{Voters: SortedSet(nodes)}}, time.Duration(0)
	all := Eras{{0, known}}
	possible := known
	for _, s := range seen {
		if !slices.ContainsFunc(possible, s.configuration.equal) {
			possible = append(slices.Clone(possible), s.configuration)
		}
		if !s.sure {
			continue
		}
		known = []Configuration{s.configuration}
		all = all.then(since, possible).then(s.at, known)
		since, possible = s.at, known
	}
	return all.then(since, possible)
}

// then appends an era, unless it has the same configurations as the last one.
func (e Eras) then(from time.Duration, possible []Configuration) Eras {
	switch last := &e[len(e)-1]; {
	case slices.EqualFunc(last.Possible, possible, Configuration.equal):
		return e
	case last.From == from: // the last era is empty: replace it
		last.Possible = possible
		return e
	default:
		return append(e, era{from, possible})
	}
}

// Electorate returns the combined quorum requirement of all possible configurations.
func (e era) Electorate() Electorate {
	all := e.Possible[0].Electorate()
	for _, c := range e.Possible[1:] {
		all = all.and(c.Electorate())
	}
	return all
}

// At returns the quorum requirement at time t.
func (e Eras) At(t time.Duration) Electorate {
	i := len(e) - 1
	for i > 0 && e[i].From > t {
		i--
	}
	return e[i].Electorate()
}

// Membership roles. A leaving voter still votes in the old half of a joint configuration.
const (
	memberVoter   = "voter"
	memberLearner = "learner"
	memberWitness = "witness"
	memberLeaving = "leaving voter"
	memberNone    = "not a member"
)

// Role returns the membership role of a node.
func (c Configuration) Role(id string) string {
	switch {
	case slices.Contains(c.Data(), id):
		return memberVoter
	case slices.Contains(c.Voters, id):
		return memberWitness
	case slices.Contains(c.Outgoing, id):
		return memberLeaving
	case slices.Contains(c.Learners, id):
		return memberLearner
	}
	return memberNone
}

// Text lists the members.
func (c Configuration) Text() string {
	text := strings.Join(c.Data(), " ")
	for _, part := range []struct {
		name string
		ids  []string
	}{{"leaving", c.Outgoing}, {"learners", c.Learners}, {"witnesses", c.Witnesses}} {
		if len(part.ids) > 0 {
			text += fmt.Sprintf("; %s %s", part.name, strings.Join(part.ids, " "))
		}
	}
	return text
}

// Majority is the least number of n nodes that is more than half of them.
func Majority(n int) int { return n/2 + 1 }
