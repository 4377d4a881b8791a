package sim_test

import (
	"testing"
	"time"

	"maelraft/raft"
	"maelraft/raft/sim"
)

// Admin requests arrive during every step of other ones, while the new configuration is withheld
// from some nodes. The cluster must elect a leader and serve afterward.
func TestOverlappingAdminRequests(t *testing.T) {
	const faults = sim.Members | sim.Transfers | sim.OneWay
	build := func(s sim.Swarm) *workload {
		s.Every = 500*time.Millisecond + s.Every/10
		// In a small cluster, changes often remove a quorum of the voters.
		s.Nodes, s.Spare = 2+s.Nodes%2, max(s.Spare, 1)
		return newWorkload(s)
	}
	campaignOf(t, faults, everyFault&^faults, (seedCount()+1)/2, min(*span, 10*time.Second),
		build, (*workload).run)
}

// Nodes restart with other settings, leases among them, while leaders are cut off. No lease may
// overlap with a later leader, and no read may be stale.
func TestSettingsDiffer(t *testing.T) {
	const faults = sim.Mixed | sim.Minority
	build := func(s sim.Swarm) *workload {
		s.Every = 300*time.Millisecond + s.Every/10
		s.Nodes, s.Network.Latency = 3, s.Network.Latency/8 // an election ends before a lease does
		return newWorkload(s.Disciplined(raft.MaxDrift - 1))
	}
	campaignOf(t, faults, everyFault&^faults, (seedCount()+1)/2, min(*span, 10*time.Second),
		build, (*workload).run)
}
