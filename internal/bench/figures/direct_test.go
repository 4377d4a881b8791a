package figures

import (
	"testing"
	"time"

	"maelraft/internal/bench/cluster/clock"
	"maelraft/internal/bench/cluster/network"
	"maelraft/internal/bench/cluster/protocol"
	"maelraft/internal/bench/faults"
	"maelraft/internal/bench/history"
)

func TestLatencyDirect(t *testing.T) {
	t.Parallel()
	nodes := protocol.Names(5)
	minority, bridge := network.Split(nodes[:2], nodes[2:]), network.Split(nodes[:2], nodes[3:])
	noMajority := minority.Union(network.Split(nodes[2:3], nodes[3:]))
	f := conclude(nodes, usual, faults.Phase{},
		faults.Phase{At: 2 * sec, Kind: "x", Grudge: minority},
		faults.Phase{At: 4 * sec, Kind: "x", Grudge: bridge},
		faults.Phase{At: 6 * sec, Kind: "x", Grudge: noMajority},
		faults.Phase{At: 8 * sec})
	f.Late = &clock.Lateness{}
	for _, c := range []struct {
		why, node string
		from, to  time.Duration
		want      int
	}{
		{"waits for the first election", "n0", 0, sec, 0},
		{"no fault", "n0", sec / 2, sec, 1},
		{"cut off before the reply", "n0", sec, 3 * sec, 0},
		{"stays with the majority", "n4", sec, 3 * sec, 1},
		{"the leader may be across the bridge", "n4", 4 * sec, 5 * sec, 0},
		{"on the bridge", "n2", 3 * sec, 5 * sec, 1},
		{"no node can lead", "n2", 6 * sec, 7 * sec, 0},
		{"invoked before the fault has healed", "n0", 7 * sec, 9 * sec, 0},
		{"healed", "n0", 8 * sec, 9 * sec, 1},
	} {
		f.Ops = []*history.Op{served("n1", 0, sec/2), served(c.node, c.from, c.to)}
		if got := f.Measure().LatencyDirect["do"].Count; got != c.want {
			t.Errorf("%s: %d operations count, want %d", c.why, got, c.want)
		}
	}
}
