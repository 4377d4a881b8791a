package faults

import (
	"testing"

	"maelraft/internal/bench/cluster/network"
)

func TestDescribe(t *testing.T) {
	nodes := []string{"n0", "n1", "n2", "n3", "n4"}
	for _, c := range []struct {
		e          episode
		start, end string
	}{
		{
			episode{Fault: LeaderCut, Grudge: network.Split(nodes[:1], nodes[1:])},
			"cut n0 (the leader) off from the other nodes", "healed the cut",
		},
		{
			episode{Fault: Partition, Grudge: network.Split(nodes[:3], nodes[3:])},
			"cut n3, n4 off from the other nodes", "healed the cut",
		},
		{
			episode{Fault: OneWay, Kind: kindMute, Grudge: network.OneWay(nodes[:1], nodes[1:])},
			"cut some links between nodes (mute)", "healed the cut",
		},
		{episode{Fault: Partition, Grudge: network.Split(nil, nodes)}, "", ""},
		{episode{Fault: Kill, Killed: []string{"n2", "n1"}}, "killed n1, n2", "restarted n1, n2"},
	} {
		start, end := c.e.describe(false, nodes, c.e.Killed, "n0"), c.e.describe(true, nodes, c.e.Killed, "")
		if start != c.start || end != c.end {
			t.Errorf("got %q and %q, want %q and %q", start, end, c.start, c.end)
		}
	}
}

func TestEndOfAKillRestartsNoNodeThatAnotherKeepsDown(t *testing.T) {
	cut := &episode{Fault: PowerCut, Killed: []string{"n0", "n1"}}
	for want, killed := range map[string][]string{
		"restarted n0, n1":                           {"n2"},
		"restarted n0; another fault keeps n1 down":  {"n1"},
		"ended, but another fault keeps n0, n1 down": {"n0", "n1"},
	} {
		n := &Nemesis{active: []*episode{{Fault: Kill, Killed: killed}}}
		if got := n.describe(cut, true, cut.Killed, ""); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
