package raft

import (
	"slices"
	"testing"
	"time"
)

// failSnapshots gives an idle node a reason for a snapshot, and fails some attempts, each after the
// given time. It returns the pause after each, in whole seconds. The last attempt succeeds.
func failSnapshots(c *cluster, id NodeID, failures int, after time.Duration) (pauses []int) {
	c.Helper()
	n := c.nodes[id]
	isWriting := func() bool { return n.r.snapshots.writing }
	c.slow = true
	for !isWriting() {
		c.want("a command", nil, c.propose(id, "x", time.Second))
	}
	for i := range failures {
		c.run(after)
		c.do(id, func(n *Node) { n.Captured(c.now, Snapshot{}) })
		if i < failures-1 {
			pauses = append(pauses, int(c.until("the next attempt", isWriting)/time.Second))
		}
	}
	c.slow = false
	isSaved := func() bool { return n.Status().Snapshot == n.Status().Applied }
	return append(pauses, int(c.until("the snapshot", isSaved)/time.Second))
}

func TestFailedSnapshotIsRetriedWithBackoff(t *testing.T) {
	for _, id := range []NodeID{"n1", "n2"} {
		c := newCluster(t, 3, 3, Settings{SnapshotEntries: 10})
		if got := failSnapshots(c, id, 5, 0); !slices.Equal(got, []int{1, 2, 4, 8, 8}) {
			t.Errorf("%s pauses for %v seconds", id, got)
		}
		if got := failSnapshots(c, id, 1, 0); got[0] != 1 {
			t.Errorf("after a success, %s pauses for %v seconds", id, got)
		}
	}
}

func TestLongSnapshotIsRetriedLater(t *testing.T) {
	c := newCluster(t, 1, 1, Settings{SnapshotEntries: 10})
	if got := failSnapshots(c, "n1", 2, 12*time.Second); !slices.Equal(got, []int{12, 12}) {
		t.Errorf("after attempts of 12 seconds, the node pauses for %v", got)
	}
}
