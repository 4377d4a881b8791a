package raft

import (
	"testing"
	"time"
)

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
