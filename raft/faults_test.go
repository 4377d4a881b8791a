package raft

import (
	"slices"
	"testing"
	"time"
)

// A cluster must elect a leader after a partition heals, even if a no-op transfer arrived during a
// membership change that removes the leader.
//
// A transfer to the current leader is answered by appending a copy of the current configuration,
// even while that is uncommitted. The logs then end like this:
//
//	outgoing voters:  C_old,new (committed)   C_new   copy of C_new
//	new voters:       C_old,new
//
// The new voters need votes from the outgoing voters, which refuse because their logs are longer.
// An outgoing voter must therefore campaign (thesis §4.2.2), although neither of its last two
// configurations names it. The control runs the same schedule without the transfer.
func TestElectionAfterNoOpTransfer(t *testing.T) {
	one, three := []NodeID{"n2"}, []NodeID{"n4", "n5", "n6"}
	for _, tc := range []struct {
		name          string
		nodes, voters int
		newVoters     []NodeID
		transfers     int
		restart       bool
	}{
		{name: "control", nodes: 6, voters: 3, newVoters: three},
		{name: "remove the leader of two", nodes: 2, voters: 2, newVoters: one, transfers: 1},
		{name: "replace three voters", nodes: 6, voters: 3, newVoters: three, transfers: 1},
		{name: "three transfers", nodes: 6, voters: 3, newVoters: three, transfers: 3},
		{name: "restart all", nodes: 6, voters: 3, newVoters: three, transfers: 1, restart: true},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c := newCluster(t, tc.nodes, tc.voters, Settings{})
			c.change("n1", time.Second, Replace, tc.newVoters...)
			c.until("n1 appends C_new", func() bool {
				config := c.nodes["n1"].Status().Configuration
				return !config.Votes("n1")
			})

			// A new voter forwards a transfer to n1. It is a no-op: n1 is already the leader.
			for _, id := range tc.newVoters[:tc.transfers] {
				c.change(id, time.Second, Lead, "n1")
			}

			// Partition the new voters for one second, before C_new reaches them.
			c.partition(tc.newVoters...)
			c.network = slices.DeleteFunc(c.network, func(d delivery) bool {
				return slices.Contains(tc.newVoters, d.To)
			})
			c.run(time.Second)
			c.partition()
			if tc.restart {
				for _, id := range c.ids {
					c.start(id)
				}
			}

			elected := func() bool { return slices.Contains(tc.newVoters, c.leader()) }
			for end := c.now + 20*time.Second; c.now < end && !elected(); {
				c.run(500 * time.Millisecond)
			}
			if leader := c.leader(); !slices.Contains(tc.newVoters, leader) {
				for _, id := range c.ids {
					s := c.nodes[id].Status()
					t.Logf("%s: %s, commit %d, last %d, voters %v",
						id, s.Role, s.Commit, s.Last, &s.Configuration)
				}
				t.Fatalf("leader 20 s after healing = %q, want one of %v", leader, tc.newVoters)
			}
			c.want("write after healing", nil, c.propose(tc.newVoters[0], "x", time.Second))
		})
	}
}

// Reads must stay linearizable during a rolling restart that turns leases off.
//
// The leader's lease rests on its followers' promises not to vote. A follower that restarts must
// keep such a promise, whatever its new settings are (Saved.LeaseFree). Otherwise a new leader
// commits a write while the old one still serves reads. The control leaves leases on.
func TestNoStaleReadWhenLeasesAreTurnedOff(t *testing.T) {
	for _, tc := range []struct {
		name     string
		leases   bool     // the setting of restarted nodes
		restarts []NodeID // restarts that complete before the partition
	}{
		{name: "control", leases: true, restarts: []NodeID{"n3"}},
		{name: "first restart with leases off", restarts: []NodeID{"n3"}},
		{name: "second restart with leases off", restarts: []NodeID{"n3", "n2"}},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c := newCluster(t, 3, 3, Settings{Leases: true})
			c.want("first write", nil, c.propose("n1", "old", time.Second))
			c.config.Leases = tc.leases
			for _, id := range tc.restarts {
				c.start(id)
				c.run(2 * time.Second)
			}

			// Once n3 loses contact with n1, the lease rests on n2's promise alone.
			c.cut[[2]NodeID{"n1", "n3"}], c.cut[[2]NodeID{"n3", "n1"}] = true, true
			c.until("n3 starts a pre-vote", func() bool {
				return last[PreVoteRequest](c, "n3") != PreVoteRequest{}
			})

			// Isolate n1, restart n2, and write through the new leader.
			c.partition("n1")
			c.network = slices.DeleteFunc(c.network, func(d delivery) bool { return d.From == "n1" })
			c.start("n2")
			c.until("a new leader is elected", func() bool { return c.leader("n1") != "" })
			c.want("second write", nil, c.propose(c.leader("n1"), "new", time.Second))

			// A read that starts now must either fail or see the acknowledged write.
			_, err := c.result(c.read("n1", time.Second))
			if state := c.machine["n1"]; err == nil && !slices.Contains(state, "new") {
				t.Errorf("stale read: n1 served %q after %s acknowledged the write of %q",
					state, c.leader("n1"), "new")
			}
		})
	}
}
