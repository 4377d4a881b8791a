package raft

import (
	"testing"
	"time"

	"maelraft/internal/testkit/short"
)

// n1 is slow for a while under the leader n2, and recovers. When the next leader crashes, n2 must
// yield to n1 as to any other node, or the two split the vote.
func TestFormerLeaderYieldsToARecoveredPeer(t *testing.T) {
	seeds := max(6, short.Runs(40))
	for name, recoversAtTransfer := range map[string]bool{"before": false, "after": true} {
		t.Run("recovery "+name+" the transfer", func(t *testing.T) {
			for seed := range uint64(seeds) {
				c := newCluster(t, 3, 3, Settings{})
				const usual, slow = 50 * time.Millisecond, 150 * time.Millisecond
				for i, id := range c.ids {
					c.extra[id] = usual
					c.startWithSeed(id, 10*seed+uint64(i))
				}
				c.run(3 * time.Second)
				c.want("the transfer to n2", nil, c.change("n2", 5*time.Second, Lead, "n2"))
				c.run(8 * time.Second)
				c.extra["n1"] = slow
				c.run(4 * time.Second)
				if !recoversAtTransfer {
					c.extra["n1"] = usual
					c.run(2 * time.Second)
				}
				c.want("the transfer to n3", nil, c.change("n3", 5*time.Second, Lead, "n3"))
				c.extra["n1"] = usual
				c.run(2 * time.Second)

				term := c.nodes["n3"].Status().Term
				c.partition("n3")
				c.until("another node leads", func() bool { return c.leader("n3") != "" })
				if splits := c.nodes["n1"].Status().Term - term - 1; splits > 0 {
					t.Errorf("seed %d: %d split votes", seed, splits)
				}
			}
		})
	}
}
