package raft

import (
	"maps"
	"strings"
	"testing"
	"time"
)

type addresses = map[NodeID]string

func (c *cluster) wantAddresses(id NodeID, want addresses) {
	c.Helper()
	c.run(100 * time.Millisecond)
	if got := c.nodes[id].Status().Configuration.Addresses; !maps.Equal(got, want) {
		c.Errorf("%s has the addresses %v, want %v", id, got, want)
	}
}

func TestAddressesFollowTheMembership(t *testing.T) {
	c := newCluster(t, 5, 3, small)
	set := func(a addresses) Change { return Change{Kind: SetAddresses, Addresses: a} }
	c.want("two", nil, c.request("n2", set(addresses{"n1": "a", "n2": "b"})))
	c.want("a move", nil, c.request("n3", set(addresses{"n2": "B", "n3": "c"})))
	c.want("a non-member", ErrNoMember, c.request("n3", set(addresses{"n1": "x", "n4": "x"})))
	c.wantAddresses("n3", addresses{"n1": "a", "n2": "B", "n3": "c"})

	c.fill(35) // n4 needs a snapshot
	c.watch = func(m Message) {
		g := c.nodes["n1"].Status().Configuration
		if m.To == "n4" && g.Addresses["n4"] != "d" || g.Member("n2") && g.Addresses["n2"] != "B" {
			t.Fatalf("%v has the addresses %v", &g, g.Addresses)
		}
	}
	c.want("a replacement", nil, c.request("n3",
		Change{Kind: Replace, Nodes: []NodeID{"n1", "n3", "n4"}, Addresses: addresses{"n4": "d"}}))
	want := addresses{"n1": "a", "n3": "c", "n4": "d"}
	c.wantAddresses("n4", want)

	c.want("a learner", nil, c.request("n3",
		Change{Kind: AddLearner, Nodes: []NodeID{"n5"}, Addresses: addresses{"n5": "e"}}))
	c.wantAddresses("n5", addresses{"n1": "a", "n3": "c", "n4": "d", "n5": "e"})
	c.want("its removal", nil, c.change("n1", time.Second, Remove, "n5"))
	c.fill(35)
	c.start("n4")
	c.wantAddresses("n4", want)
}

// A future witness cannot respond until the configuration has its address.
func TestWitnessWithAddress(t *testing.T) {
	c := newCluster(t, 3, 2, Settings{})
	c.watch = func(m Message) { // the transport needs the address
		g := c.nodes[m.From].Status().Configuration
		c.cut[[2]NodeID{m.From, "n3"}] = g.Addresses["n3"] == ""
	}
	c.want("a witness", nil, c.request("n1",
		Change{Kind: AddWitness, Nodes: []NodeID{"n3"}, Addresses: addresses{"n3": "c"}}))
}

func TestInvalidAddresses(t *testing.T) {
	n1 := []NodeID{"n1"}
	for _, ch := range []Change{
		{Kind: SetAddresses},
		{Kind: SetAddresses, Nodes: n1, Addresses: addresses{"n1": "a"}},
		{Kind: SetAddresses, Addresses: addresses{"": "a"}},
		{Kind: SetAddresses, Addresses: addresses{"n1": ""}},
		{Kind: SetAddresses, Addresses: addresses{"n1": "\xff"}},
		{Kind: SetAddresses, Addresses: addresses{"n1": strings.Repeat("a", MaxAddressBytes+1)}},
		{Kind: AddLearner, Nodes: n1, Addresses: addresses{"n2": "a"}},
		{Kind: Remove, Nodes: n1, Addresses: addresses{"n1": "a"}},
		{Kind: Lead, Nodes: n1, Addresses: addresses{"n1": "a"}},
	} {
		if ch.Validate() == nil {
			t.Errorf("%+v is valid", ch)
		}
	}
	if validate(&Configuration{Voters: n1, Addresses: addresses{"n2": "a"}}) == nil {
		t.Error("a configuration with the address of a non-member is valid")
	}
}
