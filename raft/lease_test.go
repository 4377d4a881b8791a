package raft

import (
	"testing"
	"time"

	"maelraft/raft/core"
)

// While a lease holds, no other node leads, and reads need no messages (thesis §6.4.1).
func TestLease(t *testing.T) {
	c := newCluster(t, 3, 3, Settings{Leases: true})
	if took := c.want("a read", nil, c.read("n1", time.Second)); took > 0 {
		t.Errorf("a read takes %v", took)
	}
	c.partition("n1")
	for c.leader("n1") == "" {
		c.run(time.Millisecond)
		if v := c.nodes["n1"].View(); c.leader("n1") != "" && c.now < v.LeasedUntil {
			t.Fatalf("another leader %v before the lease ends", v.LeasedUntil-c.now)
		}
	}
	c.want("a read after the lease", ErrUnavailable, c.read("n1", 10*time.Millisecond))
}

// The lease expires before the followers' promises do, by the allowed clock drift. A restarted
// follower keeps any promise that it may have made.
func TestPromises(t *testing.T) {
	c := newCluster(t, 3, 3, Settings{Leases: true})
	n1, n2 := c.nodes["n1"].View(), c.nodes["n2"].r
	if margin := n2.lease.boundUntil - n1.LeasedUntil; margin < 20*time.Millisecond {
		t.Errorf("the lease ends %v before the promise", margin)
	}
	c.start("n2")
	c.inject("n3", "n2", 1, PreVoteRequest{7, core.VoteRequest{LastIndex: 99, LastTerm: 1}})
	if m := last[PreVoteReply](c, "n2"); m != (PreVoteReply{BegunAt: 7}) {
		t.Errorf("the restarted follower replied %+v, want a denial", m)
	}
}

// A leader has no lease during a transfer, because the target does not wait for promises to expire.
func TestNoLeaseInATransfer(t *testing.T) {
	c := newCluster(t, 3, 3, Settings{Leases: true})
	c.partition("n2")
	c.do("n1", func(n *Node) {
		if !n.r.holdsLease() {
			t.Fatal("there is no lease")
		}
		n.Change(c.now, Change{Kind: Lead, Nodes: []NodeID{"n2"}}, c.now+time.Second)
		n.Take(c.now)
		if n.r.holdsLease() {
			t.Error("there still is a lease")
		}
	})
}

// The storage records that a node may have promised before the promise is sent, and records the
// opposite when a cluster has turned leases off and all promises have expired.
func TestLeaseMarker(t *testing.T) {
	c := newCluster(t, 3, 3, Settings{})
	wantFree := func(when string, want bool) {
		t.Helper()
		if got := c.disks["n3"].saved.LeaseFree; got != want {
			t.Errorf("%s: LeaseFree = %v, want %v", when, got, want)
		}
		c.start("n3")
		if bound := c.nodes["n3"].r.lease.binds(c.now); bound == want {
			t.Errorf("%s: bound after a restart = %v", when, bound)
		}
	}
	c.watch = func(m Message) {
		if m.Promise.For > 0 && !c.leads(m.From) && c.disks[m.From].saved.LeaseFree {
			t.Errorf("%s promises while its storage says that it has not", m.From)
		}
	}
	restart := func(leases bool, ids ...NodeID) {
		for _, id := range ids {
			c.config.Leases = leases
			c.start(id)
		}
		c.config.Leases = false
		c.run(3 * time.Second)
	}
	wantFree("before leases are on", true)

	restart(true, "n1", "n2")
	c.want("a transfer", nil, c.change("n1", time.Second, Lead, "n1"))
	c.run(time.Second)
	wantFree("under a leader with leases", false)

	restart(false, "n1", "n2")
	wantFree("after leases are off", true)
}

// A storage that does not record the marker counts as marked, unless it has never seen a leader.
func TestStorageWithoutLeaseMarker(t *testing.T) {
	for term, want := range map[Term]bool{0: false, 1: true} {
		saved := Saved{HardState: HardState{Term: term}}
		n, err := New(Settings{ID: "a", Members: []NodeID{"a"}}, saved, 0)
		if err != nil {
			t.Fatal(err)
		}
		if bound := n.r.lease.binds(maxPromise - 1); bound != want {
			t.Errorf("term %d: bound = %v, want %v", term, bound, want)
		}
	}
}
