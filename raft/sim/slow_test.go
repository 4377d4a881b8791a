package sim

import (
	"slices"
	"strings"
	"testing"
	"time"

	"maelraft/raft"
	"maelraft/raft/core"
	"maelraft/raft/driver"
)

// newSettledCluster returns three nodes without latency, once they have a leader.
func newSettledCluster(t *testing.T) (c *Cluster[int, int], leader, follower raft.NodeID) {
	t.Helper()
	settings := raft.Settings{MinElectionTimeout: 2 * hearsInterval}
	c = New(1, 3, settings, func() driver.StateMachine[int, int] { return noopMachine{} })
	if err := c.Run(5 * time.Second); err != nil || c.Leader() == "" {
		t.Fatalf("no leader: %v", err)
	}
	leader = c.Leader()
	return c, leader, c.IDs[(slices.Index(c.IDs, leader)+1)%3]
}

// On a thin link, a small message waits behind a large one, and the delay is added to both. The
// receiver is told meanwhile that a message is arriving, so it starts no election.
func TestThinLink(t *testing.T) {
	const bandwidth, size, delay = 1 << 20, 1 << 19, 5 * time.Millisecond
	c, leader, follower := newSettledCluster(t)
	c.Slow(follower, Slowness{Bandwidth: bandwidth, Delay: delay})
	start, before := c.Now(), c.BytesSent(leader, follower)
	var first time.Duration
	c.Trace = func(line string) {
		if first == 0 && strings.Contains(line, "recv "+string(leader+">"+follower)) {
			first = c.Now() - start
		}
		if first == 0 && strings.Contains(line, "PreVote") {
			t.Error(line)
		}
	}
	// The follower ignores a forwarded command, so only the message's size matters.
	body := raft.ProposeRequest{Commands: []raft.Command{{Seq: 1, Command: make([]byte, size)}}}
	m := core.Message{From: leader, To: follower, Term: c.Node(leader).Status().Term, Body: body}
	c.send([]raft.Message{{Message: m}})
	if got := c.BytesSent(leader, follower) - before; got != MessageBytes+EntryBytes+size {
		t.Errorf("%d bytes were counted", got)
	}
	if err := c.Run(time.Second); err != nil {
		t.Fatal(err)
	}
	if want := time.Second*size/bandwidth + delay; (first - want).Abs() > time.Millisecond {
		t.Errorf("the first message arrived after %v, want %v", first, want)
	}
}

// A node handles no input during a slow sync, and all that has arrived meanwhile shares the next.
func TestSlowDisk(t *testing.T) {
	const sync = 20 * time.Millisecond
	c, leader, _ := newSettledCluster(t)
	c.Slow(leader, Slowness{Sync: sync})
	c.Propose(leader, 1, time.Second, func(Outcome[int]) {})
	last := c.Node(leader).Status().Last
	for n := range 5 {
		c.Propose(leader, n, time.Second, func(Outcome[int]) {})
	}
	_ = c.Run(sync - 1)
	if got := c.Node(leader).Status().Last; got != last {
		t.Errorf("the log grew from %d to %d entries during the sync", last, got)
	}
	onDisk := func() bool { return lastOnDisk(c.nodes[leader].durable()).index == last+5 }
	if !c.RunUntil(3*sync, onDisk) || c.Err() != nil {
		t.Errorf("the commands did not share a sync: %v", c.Err())
	}
}
