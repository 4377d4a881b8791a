package sim_test

import (
	"testing"
	"time"

	"maelraft/internal/testkit/short"
	"maelraft/raft"
	"maelraft/raft/sim"
)

// All three nodes lose their disks in turn, and empty nodes take their names. Then the old disks
// come back. They depose no leader, and those that know a current member learn of their removal.
func TestEveryNodeIsReincarnated(t *testing.T) {
	for seed := range short.Runs[uint64](6) {
		c := clusterWithSpares(t, seed, 3, func(settings *raft.Settings) { settings.SnapshotEntries = 10 })
		old, members := []raft.NodeID{"n1", "n2", "n3"}, []raft.NodeID{"n1", "n2", "n3"}
		for i, id := range old {
			c.Crash(id)
			members[i] = c.Reincarnate(id)
			at := members[(i+1)%3]
			if err := change(t, c, at, raft.Remove, id); err != nil {
				t.Fatalf("seed %d: removing %s: %v", seed, id, err)
			}
			if err := change(t, c, at, raft.AddVoter, members[i]); err != nil {
				t.Fatalf("seed %d: adding %s: %v", seed, members[i], err)
			}
			_ = c.Run(time.Second)
			untilWritten(t, c, members[i])
		}
		leader := c.Leader()
		term := c.Node(leader).Status().Term
		for _, id := range old {
			c.Restart(id)
		}
		_ = c.Run(10 * time.Second)
		if s := c.Node(leader).Status(); c.Err() != nil || c.Leader() != leader || s.Term != term {
			t.Errorf("seed %d: %v; the leader of term %d is now %+v", seed, c.Err(), term, s)
		}
		for _, id := range old[1:] {
			var err error
			c.Read(id, op{kind: "read"}, time.Second, func(o sim.Outcome[result]) { err = o.Err })
			if err != raft.ErrNotServing {
				t.Errorf("seed %d: a read at the old %s: %v", seed, id, err)
			}
		}
	}
}

// The Members fault does reuse names, run old incarnations beside new ones, and change addresses.
func TestMembersFaultReusesNames(t *testing.T) {
	var returned, addressed bool
	for seed := uint64(0); !returned || !addressed; seed++ {
		if seed == 50 {
			t.Fatalf("an old node sent to a new member: %v; a member had an address: %v", returned, addressed)
		}
		w := newWorkload(sim.Draw(seed, 20*time.Second, sim.Members, sim.AllFaults&^sim.Members))
		w.clients = 0
		w.OnSend = func(m raft.Message) {
			if n := w.Node(m.To); n != nil {
				g := n.Status().Configuration
				holder := g.Named(m.From.Name())
				returned = returned || holder > m.From
				addressed = addressed || g.Addresses[holder] != "" && holder.Incarnation() != ""
			}
		}
		w.start()
		if err := w.Run(w.swarm.Span); err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
	}
}
