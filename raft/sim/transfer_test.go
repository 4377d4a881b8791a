package sim_test

import (
	"testing"
	"time"

	"maelraft/internal/testkit/short"
	"maelraft/raft"
	"maelraft/raft/sim"
)

// Every request succeeds while leadership is transferred repeatedly under load.
func TestTransfersLoseNothing(t *testing.T) {
	for seed := range short.Runs[uint64](24) {
		c := sim.New(seed, 3, raft.Settings{NoEarlyCommit: seed%2 == 0, NoThrift: seed%4 > 1}, newRegisters)
		c.Network.Latency = time.Duration(10+20*(seed%6)) * time.Millisecond
		untilWritten(t, c, "n1")
		ops := 1 << 20
		for _, id := range c.IDs {
			var client func()
			client = func() {
				ops++
				o, started := op{id: ops, kind: "write"}, c.Now()
				c.Propose(id, o, 17*c.Network.Latency, func(out sim.Outcome[result]) {
					if out.Err != nil {
						t.Errorf("seed %d: %v at %s, begun at %v: %v", seed, c.Now(), id, started, out.Err)
					}
					c.After(3*time.Millisecond, client)
				})
			}
			for range 4 {
				client()
			}
		}
		terms := c.Node("n1").Status().Term
		for range 4 {
			_ = c.Run(time.Second)
			ended := false
			c.Transfer("n2", "", 5*time.Second, func(out sim.Outcome[result]) {
				if ended = true; out.Err != nil {
					t.Errorf("seed %d: transfer: %v", seed, out.Err)
				}
			})
			c.RunUntil(5*time.Second, func() bool { return ended })
		}
		if err := c.Run(2 * time.Second); err != nil || c.Node("n1").Status().Term != terms+4 {
			t.Errorf("seed %d: %d transfers, %v", seed, c.Node("n1").Status().Term-terms, err)
		}
	}
}
