package raft

import (
	"testing"
	"time"
)

// A witness that is behind the leader's log gets an empty snapshot in place of each heartbeat.
func TestAbsentWitnessGetsOneSnapshotPerHeartbeat(t *testing.T) {
	c := newCluster(t, 3, 2, Settings{SnapshotEntries: 5, TrailingBytes: 1})
	c.want("the witness", nil, c.change("n1", 5*time.Second, AddWitness, "n3"))
	c.partition("n3")
	for range 20 {
		c.want("a write", nil, c.propose("n1", "x", time.Second))
	}
	clear(c.sent)
	c.run(10 * c.nodes["n1"].Status().Heartbeat)
	if n := c.sent["raft.InstallSnapshot"]; n < 9 || n > 11 {
		t.Errorf("%d snapshots in 10 heartbeat intervals", n)
	}
}
