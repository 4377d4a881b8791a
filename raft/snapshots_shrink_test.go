package raft

import (
	"testing"
	"time"
)

func TestRequestedSnapshotIsRetriedUntilItIsDurable(t *testing.T) {
	c := newCluster(t, 1, 1, Settings{})
	n := c.nodes["n1"]
	c.fill(1)
	c.slow = true
	c.do("n1", (*Node).RequestSnapshot)
	if !n.r.snapshots.writing {
		t.Fatal("the node has not asked for a capture")
	}
	c.do("n1", func(n *Node) { n.Captured(c.now, Snapshot{}) })
	c.slow = false
	isSaved := func() bool { return n.Status().Snapshot == n.Status().Applied }
	if took := c.until("the snapshot", isSaved); took < minSnapshotRetry {
		t.Errorf("the node has tried again after %v", took)
	}
	c.fill(1)
	if c.run(time.Second); isSaved() {
		t.Error("one request has caused two snapshots")
	}
}

// A new member would otherwise get a command that the others have skipped.
func TestRequestedSnapshotKeepsNoEarlierEntries(t *testing.T) {
	c := newCluster(t, 1, 1, Settings{})
	c.fill(3)
	c.do("n1", (*Node).RequestSnapshot)
	c.run(time.Second)
	if s := c.nodes["n1"].Status(); s.Base != s.Last {
		t.Errorf("the log has the entries after %d, up to %d", s.Base, s.Last)
	}
}

// requestSnapshotAheadOfFollower makes n1 take a snapshot of 20 entries that n3 lacks. Until
// c.watch is reset, n3 counts as responsive, although it receives nothing.
func requestSnapshotAheadOfFollower(
	t *testing.T, settings Settings, request func(*Node),
) (*cluster, *Node) {
	c := newCluster(t, 3, 3, settings)
	c.fill(3)
	c.run(time.Second)
	c.partition("n3")
	c.watch = func(Message) {
		p := c.nodes["n1"].r.Progress("n3")
		p.HeardAt, p.Next, p.Probing = c.now, p.Match+1, true // as after a rejection
	}
	c.fill(20)
	c.do("n1", request)
	c.run(5 * time.Second)
	return c, c.nodes["n1"]
}

func TestRequestedSnapshotKeepsNothingForFollowers(t *testing.T) {
	_, leader := requestSnapshotAheadOfFollower(t, Settings{}, (*Node).RequestSnapshot)
	if s := leader.Status(); s.Base != s.Last {
		t.Errorf("the log has the entries after %d, up to %d", s.Base, s.Last)
	}
}

func TestCompactionKeepsEntriesUntilFollowersHaveThem(t *testing.T) {
	c, leader := requestSnapshotAheadOfFollower(t, Settings{}, (*Node).RequestCompaction)
	if s, has := leader.Status(), c.nodes["n3"].Status().Last; s.Base != has || s.Snapshot != s.Last {
		t.Errorf("n3 has the entries up to %d, and the leader is at %+v", has, s)
	}
	c.watch = nil
	c.partition()
	c.until("n3 has everything", func() bool { return len(c.machine["n3"]) == 23 })
	c.until("the log is empty", func() bool { return leader.Status().Base == leader.Status().Last })
	if chunks := c.sent["raft.InstallSnapshot"]; chunks > 0 {
		t.Errorf("the leader has sent %d chunks", chunks)
	}
}

func TestCompactionKeepsNothingAcrossAPartition(t *testing.T) {
	for _, isolated := range []NodeID{"n3", "n1"} { // the follower dies, or the leader steps down
		c, n := requestSnapshotAheadOfFollower(t, Settings{}, (*Node).RequestCompaction)
		c.watch = nil
		c.partition(isolated)
		c.until("the log is empty", func() bool { return n.Status().Base == n.Status().Last })
	}
}

func TestCompactionKeepsNothingForAFollowerBeyondTheTail(t *testing.T) {
	settings := Settings{TrailingBytes: 500}
	_, leader := requestSnapshotAheadOfFollower(t, settings, (*Node).RequestCompaction)
	if s := leader.Status(); s.Base != s.Last {
		t.Errorf("the log has the entries after %d, up to %d", s.Base, s.Last)
	}
}

// stallTransfer makes n3 need a snapshot, and drops all chunks until c.watch is reset.
func stallTransfer(c *cluster) {
	c.partition("n3")
	c.fill(35)
	c.partition()
	c.watch = func(m Message) {
		_, c.cut[[2]NodeID{"n1", "n3"}] = m.Body.(InstallSnapshot)
	}
	c.until("a transfer", func() bool { return c.sent["raft.InstallSnapshot"] > 0 })
}

func TestTransferStartsOverWhenTheStateHasShrunk(t *testing.T) {
	for size, startsOver := range map[int]bool{100: true, 2400: false} {
		c := newCluster(t, 3, 3, small)
		c.state = 4000
		stallTransfer(c)
		c.state = size
		c.fill(30)
		c.run(time.Second)
		s := &c.nodes["n1"].r.snapshots
		sent := s.outgoing["n3"].size()
		if s.newest.size() != size || (sent == size) != startsOver {
			t.Errorf("the leader has %d bytes, and sends %d", s.newest.size(), sent)
		}
	}
}

func TestIdleLeaderDropsTheLogThatItHeldForATransfer(t *testing.T) {
	c := newCluster(t, 3, 3, small)
	c.state = 10
	stallTransfer(c)
	c.fill(30)
	held := c.nodes["n1"].Status()
	c.watch = nil
	c.partition()
	c.until("n3 has everything", func() bool { return len(c.machine["n3"]) == 65 })
	c.run(time.Second)
	if s := c.nodes["n1"].Status(); held.Base == held.Snapshot || s.Base != s.Snapshot {
		t.Errorf("the log started after %d, and now after %d; the snapshot is at %d",
			held.Base, s.Base, s.Snapshot)
	}
}
