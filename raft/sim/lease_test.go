package sim_test

import (
	"errors"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"maelraft/internal/testkit/short"
	"maelraft/raft"
	"maelraft/raft/sim"
)

// leaseDrift is the bound on clock drift in these tests.
const leaseDrift = raft.MaxDrift - 1

// newLeased returns a cluster that uses leases under their worst conditions. Leaders are repeatedly
// isolated or paused, while their clocks run at the slowest permitted rate and all other clocks at
// the fastest. Few other faults apply, so that leases are often held, but -with can add more.
func newLeased(s sim.Swarm) *workload {
	const ms = time.Millisecond
	rng := rand.New(rand.NewPCG(s.Seed, 8))
	settings := raft.Settings{FirstElection: 50 * ms, Leases: true}
	if rng.IntN(2) == 0 {
		settings.MinElectionTimeout = time.Duration(20+rng.IntN(200)) * ms
		settings.MaxElectionTimeout = settings.MinElectionTimeout
	}
	drawCompaction(&settings, s.Seed)
	s = s.Only(sim.Loss | sim.Duplicates | sim.Reorder | sim.Spikes | sim.Pauses | sim.Kills |
		sim.OneWay | sim.Leak | sim.Mixed | chosen.with).Disciplined(leaseDrift)
	s.Nodes, s.Every = []int{3, 3, 5}[rng.IntN(3)], time.Duration(200+rng.IntN(2000))*ms
	s.Network.Latency = time.Duration(rng.IntN(20)) * ms
	w := assemble(s, settings, rng)
	w.RestartAfter = 20 * ms
	w.clients, w.readers, w.pause = 3*s.Nodes, s.Nodes, time.Duration(10+rng.IntN(40))*ms
	w.disruptLeaders(s.Every, leaseDrift)
	return w
}

// disruptLeaders repeatedly slows the leader's clock, speeds up the others, and then isolates or
// pauses the leader. A drift above raft.MaxDrift makes leases unsafe.
func (w *workload) disruptLeaders(every time.Duration, drift float64) {
	if w.stopped {
		return
	}
	if leader := w.Leader(); leader != "" && w.rng.IntN(4) > 0 {
		for _, id := range w.IDs {
			rate := math.Pow(1+drift, 0.5)
			if id == leader {
				rate = 1 / rate
			}
			w.Drift(id, rate)
		}
		if w.rng.IntN(3) == 0 {
			w.Pause(leader)
			w.After(every/3, func() { w.Resume(leader) })
		} else {
			w.Isolate(leader)
			w.After(every/2, w.Heal)
		}
	}
	w.After(every/2+time.Duration(w.rng.Int64N(int64(every))), func() { w.disruptLeaders(every, drift) })
}

// Within the drift bound, no lease overlaps with a later leader, and no read is stale.
func TestLeases(t *testing.T) {
	campaign(t, (seedCount()+2)/3, min(*span, 5*time.Second), newLeased, (*workload).runSafetyOnly)
}

// The simulator detects the lease violation when drift exceeds the bound. The leader's clock runs
// at a third of the others' rate.
func TestLeasesBeyondTheBound(t *testing.T) {
	found := 0
	for seed := range uint64(10) {
		w := newLeased(sim.DrawFrom(everyFault, seed, 5*time.Second, 0, 0))
		w.stopped = true // no clients, and no further disruption
		w.Network = sim.Network{Latency: time.Millisecond}
		w.RunUntil(5*time.Second, func() bool { return w.Leader() != "" })
		_ = w.Run(time.Second)
		leader := w.Leader()
		w.Drift(leader, 1.0/3)
		_ = w.Run(time.Second)
		w.Isolate(leader)
		_ = w.Run(time.Second)
		if v, ok := errors.AsType[*sim.Violation](w.Err()); ok {
			if v.Rule != "a lease excludes other leaders" {
				t.Fatal(v)
			}
			found++
		}
	}
	if found < 8 {
		t.Errorf("violation detected in %d of 10 runs, want at least 8", found)
	}
}

// One follower does not receive from the leader, so it keeps campaigning. The other follower has
// promised not to vote, and must keep that promise across a restart at any time.
func TestRestartedVoterKeepsTheLease(t *testing.T) {
	for seed := range short.Runs[uint64](40) {
		settings := raft.Settings{FirstElection: 50 * time.Millisecond, Leases: true}
		c := sim.New(seed, 3, settings, newRegisters)
		c.Network = sim.Network{Latency: time.Millisecond}
		c.RunUntil(time.Second, func() bool { return c.Leader() != "" })
		leader, voter, cutOff := c.Leader(), c.IDs[1], c.IDs[2]
		_ = c.Run(time.Second)
		c.Cut(leader, cutOff)
		_ = c.Run(500*time.Millisecond + time.Duration(seed)*17*time.Millisecond)
		c.Crash(voter)
		c.Restart(voter)
		c.Isolate(leader)
		if err := c.Run(3 * time.Second); err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
		if now := c.Leader(); leader != c.IDs[0] || now == leader || now == "" {
			t.Fatalf("seed %d: %q leads, and then %q", seed, leader, now)
		}
	}
}

// outage measures how long writes are unavailable after the leader is isolated.
func outage(t *testing.T, seed uint64, nodes int, latency time.Duration, leases bool) time.Duration {
	t.Helper()
	c := sim.New(seed, nodes, raft.Settings{FirstElection: 50 * time.Millisecond, Leases: leases, NoEarlyCommit: true}, newRegisters)
	c.Network.Latency = latency
	if err := c.Run(4 * time.Second); err != nil || c.Leader() == "" {
		t.Fatalf("no leader after 4 s: %v", err)
	}
	leader := c.Leader()
	c.Isolate(leader)
	return untilWritten(t, c, slices.DeleteFunc(slices.Clone(c.IDs), func(id raft.NodeID) bool { return id == leader })[0])
}

// A lease promise no longer than the minimum election timeout does not delay failover. With long
// round trips the promise is longer, and delays it slightly.
func TestLeaseAndOutage(t *testing.T) {
	each := max(24/short.Step(), 2) + 1
	cases := []struct {
		latency time.Duration
		most    float64 // limit, as a multiple of the outage without leases
	}{
		{time.Millisecond, 1.1},
		{10 * time.Millisecond, 1.1},
		{50 * time.Millisecond, 1.4},
		{100 * time.Millisecond, 1.4},
	}
	for _, c := range cases {
		t.Run(c.latency.String(), func(t *testing.T) {
			t.Parallel()
			median := func(leases bool) time.Duration {
				var outages []time.Duration
				for seed := range uint64(each) {
					outages = append(outages, outage(t, seed, 3+2*int(seed%2), c.latency, leases))
				}
				slices.Sort(outages)
				return outages[each/2]
			}
			without, with := median(false), median(true)
			t.Logf("median outage %v, with leases %v", without, with)
			if float64(with) > c.most*float64(without) {
				t.Errorf("want at most %v times as much", c.most)
			}
		})
	}
}
