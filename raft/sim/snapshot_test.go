package sim_test

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"maelraft/internal/testkit/short"
	"maelraft/raft"
	"maelraft/raft/sim"
)

// A follower that needs entries which the leader has compacted catches up from a snapshot, even if
// it crashes during the transfer. The leader keeps committing meanwhile.
func TestCatchUpBySnapshot(t *testing.T) {
	for seed := range short.Runs[uint64](20) {
		settings := raft.Settings{
			NoEarlyCommit: seed%2 == 0, SnapshotEntries: 20, TrailingBytes: 300, ChunkBytes: 40,
		}
		settings.StreamSnapshots = true
		c := sim.New(seed, 3, settings, newRegisters)
		c.Network = sim.Network{Latency: 5 * time.Millisecond, Distribution: sim.Distribution(seed % 3)}
		_ = c.Run(5 * time.Second)
		leader, isolated := c.Leader(), c.IDs[2]
		c.Isolate(isolated)
		slowest := writeAll(t, c, leader, 200)
		if base := c.Node(leader).View().Base; base <= c.Node(isolated).View().Commit {
			t.Fatalf("seed %d: the leader has compacted only up to %d", seed, base)
		}
		c.Heal()
		chunks := 0
		c.Trace = func(line string) {
			if strings.Contains(line, "InstallSnapshot") {
				chunks++
			}
		}
		if !c.RunUntil(time.Minute, func() bool { return chunks > 3 }) {
			t.Fatalf("seed %d: no chunks", seed)
		}
		c.Crash(isolated)
		c.After(100*time.Millisecond, func() { c.Restart(isolated) })
		if during := writeAll(t, c, leader, 20); during > 10*slowest {
			t.Errorf("seed %d: a write took %v, and %v during the snapshot transfer", seed, slowest, during)
		}
		caughtUp := func() bool {
			return c.Node(isolated) != nil && c.Node(isolated).Status().Applied == c.Node(leader).Status().Applied
		}
		c.RunUntil(time.Minute, caughtUp)
		if l, a := c.Node(leader).View(), c.Node(isolated).View(); c.Leader() != leader || a.Applied != l.Applied || c.Err() != nil {
			t.Fatalf("seed %d: applied %d, the leader %s of term %d %d: %v", seed, a.Applied, c.Leader(), l.Term, l.Applied, c.Err())
		}
		want, got := c.Machine(leader).(*registers), c.Machine(isolated).(*registers)
		if !bytes.Equal(want.Snapshot(), got.Snapshot()) {
			t.Errorf("seed %d: the states differ", seed)
		}
	}
}

// writeAll performs n sequential writes and returns the highest latency.
func writeAll(t *testing.T, c *sim.Cluster[op, result], at raft.NodeID, n int) (slowest time.Duration) {
	t.Helper()
	for i := range n {
		slowest = max(slowest, untilWritten(t, c, at))
		_ = c.Run(time.Millisecond * time.Duration(1+i%3))
	}
	return slowest
}
