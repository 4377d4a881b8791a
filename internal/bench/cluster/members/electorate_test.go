package members

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"maelraft/internal/bench/cluster/network"
	"maelraft/internal/bench/cluster/protocol"
)

// words splits a text into a list.
func words(text string) []string { return strings.Fields(text) }

// TestReachOfMembers checks which nodes can reach a quorum, given the members and the links.
func TestReachOfMembers(t *testing.T) {
	t.Parallel()
	nodes := protocol.Names(5)
	voters := func(ids string) Configuration { return Configuration{Voters: words(ids)} }
	for name, c := range map[string]struct {
		members []Configuration // all possible configurations
		g       network.Grudge
		want    string
	}{
		"all vote":                             {[]Configuration{voters("n0 n1 n2 n3 n4")}, network.Split(nodes[:2], nodes[2:]), "n2 n3 n4"},
		"the cut-off are no members":           {[]Configuration{voters("n2 n3 n4")}, network.Split(nodes[:2], nodes[2:]), "n2 n3 n4"},
		"the majority of nodes is none":        {[]Configuration{voters("n0 n1 n2")}, network.Split(nodes[:2], nodes[2:]), "n0 n1"},
		"one voter, and who is linked to it":   {[]Configuration{voters("n3")}, network.Split(nodes[:4], nodes[4:]), "n0 n1 n2 n3"},
		"a voter that is down":                 {[]Configuration{voters("n3")}, network.Grudge(nil).Without(words("n3"), nodes), ""},
		"a learner does not count":             {[]Configuration{{Voters: words("n0 n1"), Learners: words("n2 n3 n4")}}, network.Split(nodes[:1], nodes[1:]), ""},
		"a witness counts":                     {[]Configuration{{Voters: words("n0 n1 n2"), Witnesses: words("n2")}}, network.Split(nodes[:1], nodes[1:]), "n1 n2 n3 n4"},
		"a witness never leads":                {[]Configuration{{Voters: words("n0 n1 n2"), Witnesses: words("n2")}}, network.Split(nodes[:1], words("n1")).Union(network.Split(words("n0 n1"), words("n3 n4"))), "n0 n1 n2"},
		"joint: the new ones alone":            {[]Configuration{{Voters: words("n2 n3 n4"), Outgoing: words("n0 n1")}}, network.Split(nodes[:2], nodes[2:]), ""},
		"joint: both halves":                   {[]Configuration{{Voters: words("n2 n3 n4"), Outgoing: words("n0 n1 n2")}}, network.Split(nodes[:1], nodes[1:]), "n1 n2 n3 n4"},
		"joint: a witness that is leaving":     {[]Configuration{{Voters: words("n3"), Outgoing: words("n0 n1 n2"), Witnesses: words("n2")}}, network.Split(words("n0 n1"), words("n2 n3 n4")), ""},
		"ambiguous, both have a majority":      {[]Configuration{voters("n0 n1 n2"), voters("n2 n3 n4")}, network.Split(nodes[:1], nodes[1:]), "n1 n2 n3 n4"},
		"ambiguous, one has none":              {[]Configuration{voters("n0 n1 n2"), voters("n0")}, network.Split(nodes[:1], nodes[1:]), ""},
		"ambiguous, no node votes in both":     {[]Configuration{voters("n0"), voters("n4")}, nil, "n0 n1 n2 n3 n4"},
		"ambiguous, and between them is a cut": {[]Configuration{voters("n0"), voters("n4")}, network.Split(nodes[:1], nodes[1:]), ""},
	} {
		e := c.members[0].Electorate()
		for _, more := range c.members[1:] {
			e = e.and(more.Electorate())
		}
		served := Reach(c.g, nodes, e)
		got := slices.DeleteFunc(slices.Clone(nodes), func(id string) bool { return !served[id] })
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s: %v, want %s", name, got, c.want)
		}
	}
}

// TestEras checks the membership periods that NewEras derives from sightings.
func TestEras(t *testing.T) {
	t.Parallel()
	saw := func(at time.Duration, voters string) sighting {
		return sighting{at * time.Second, Configuration{Voters: SortedSet(words(voters))}, true}
	}
	maybe := func(at time.Duration, voters string) sighting {
		return sighting{at * time.Second, Configuration{Voters: SortedSet(words(voters))}, false}
	}
	for name, c := range map[string]struct {
		seen []sighting
		want string // times and groups
	}{
		"nothing seen":             {nil, "0 [n0 n1 n2]"},
		"no change":                {[]sighting{saw(1, "n2 n1 n0"), saw(3, "n0 n1 n2")}, "0 [n0 n1 n2]"},
		"one change":               {[]sighting{saw(1, "n0 n1 n2"), saw(3, "n1")}, "0 [n0 n1 n2]; 1 [n0 n1 n2] [n1]; 3 [n1]"},
		"there and back":           {[]sighting{saw(1, "n1"), saw(2, "n1"), saw(3, "n0 n1 n2")}, "0 [n0 n1 n2] [n1]; 1 [n1]; 2 [n1] [n0 n1 n2]; 3 [n0 n1 n2]"},
		"perhaps, but no":          {[]sighting{saw(1, "n0 n1 n2"), maybe(2, "n0"), saw(4, "n0 n1 n2")}, "0 [n0 n1 n2]; 1 [n0 n1 n2] [n0]; 4 [n0 n1 n2]"},
		"perhaps, and yes":         {[]sighting{saw(1, "n0 n1 n2"), maybe(2, "n0"), saw(4, "n0")}, "0 [n0 n1 n2]; 1 [n0 n1 n2] [n0]; 4 [n0]"},
		"perhaps, and another":     {[]sighting{maybe(2, "n0"), saw(4, "n1")}, "0 [n0 n1 n2] [n0] [n1]; 4 [n1]"},
		"perhaps, up to the end":   {[]sighting{saw(1, "n0 n1"), maybe(2, "n0"), maybe(3, "n1")}, "0 [n0 n1 n2] [n0 n1]; 1 [n0 n1] [n0] [n1]"},
		"the same, seen as joint":  {[]sighting{{2 * time.Second, Configuration{Voters: words("n0"), Outgoing: words("n0 n1 n2")}, true}, saw(3, "n0")}, "0 [n0 n1 n2] [n0]; 2 [n0] [n0 n1 n2]; 3 [n0]"},
		"learners change nothing":  {[]sighting{{2 * time.Second, Configuration{Voters: words("n0 n1 n2"), Learners: words("n3")}, true}}, "0 [n0 n1 n2]; 2 [n0 n1 n2]"},
		"a witness makes it three": {[]sighting{saw(1, "n0 n1"), {2 * time.Second, Configuration{Voters: words("n0 n1 n2"), Witnesses: words("n2")}, true}}, "0 [n0 n1 n2] [n0 n1]; 1 [n0 n1] [n0 n1 n2]; 2 [n0 n1 n2]"},
	} {
		var got []string
		e := NewEras(protocol.Names(3), c.seen)
		for _, era := range e {
			groups := fmt.Sprint(era.Electorate().groups)
			got = append(got, fmt.Sprintf("%.0f %s", era.From.Seconds(), groups[1:len(groups)-1]))
			if now := e.At(era.From + 1); fmt.Sprint(now) != fmt.Sprint(era.Electorate()) {
				t.Errorf("%s: at %v: %v", name, era.From, now)
			}
		}
		if strings.Join(got, "; ") != c.want {
			t.Errorf("%s: %s, want %s", name, strings.Join(got, "; "), c.want)
		}
	}
}
