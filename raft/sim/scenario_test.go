package sim_test

import (
	"bytes"
	"fmt"
	"slices"
	"testing"
	"time"

	"maelraft/internal/testkit/short"
	"maelraft/raft"
	"maelraft/raft/sim"
)

// stableCluster returns a cluster without faults that has elected a leader.
func stableCluster(t *testing.T, seed uint64, nodes int, network sim.Network) *sim.Cluster[op, result] {
	t.Helper()
	settings := raft.Settings{}
	c := sim.New(seed, nodes, settings, newRegisters)
	c.Network = network
	if !c.RunUntil(30*time.Second, func() bool { return c.Leader() != "" }) {
		t.Fatalf("no leader after 30 s: %v", c.Err())
	}
	if err := c.Run(5 * time.Second); err != nil {
		t.Fatal(err)
	}
	return c
}

// untilWritten submits a write to a node and returns how long it took to succeed.
func untilWritten(t *testing.T, c *sim.Cluster[op, result], at raft.NodeID) time.Duration {
	t.Helper()
	start, written := c.Now(), false
	c.Propose(at, op{id: int(start), kind: "write", to: 1}, time.Minute, func(o sim.Outcome[result]) { written = o.Err == nil })
	if !c.RunUntil(time.Minute, func() bool { return written }) {
		t.Fatalf("no write at %s within a minute: %v", at, c.Err())
	}
	return c.Now() - start
}

// The default settings work at latencies from zero to 500 ms: the first election and failover are
// fast, and without faults the leader rarely or never changes.
func TestTimingFitsTheNetwork(t *testing.T) {
	const ms, exponential = time.Millisecond, sim.Exponential
	cases := []struct {
		network    sim.Network
		start      time.Duration // until the first leader is known
		outage     time.Duration // median time from isolating the leader to a successful write
		unexpected int           // leader changes allowed without faults
		slow       bool
	}{
		{sim.Network{}, 155 * ms, 250 * ms, 0, false},
		{sim.Network{Latency: 10 * ms}, 190 * ms, 300 * ms, 0, true},
		{sim.Network{Latency: 50 * ms}, 260 * ms, 650 * ms, 0, true},
		{sim.Network{Latency: 100 * ms}, 360 * ms, 1200 * ms, 0, false},
		{sim.Network{Latency: 500 * ms}, 1200 * ms, 6000 * ms, 0, false},
		{sim.Network{Latency: 10 * ms, Distribution: exponential}, 300 * ms, 450 * ms, 0, true},
		{sim.Network{Latency: 50 * ms, Distribution: exponential}, 900 * ms, 1200 * ms, 1, false},
		{sim.Network{Latency: 100 * ms, Distribution: exponential}, 1800 * ms, 2500 * ms, 1, false},
	}
	for _, c := range cases {
		for _, nodes := range []int{3, 5} {
			t.Run(fmt.Sprintf("%v-%d/%d", c.network.Latency, c.network.Distribution, nodes), func(t *testing.T) {
				if c.slow {
					short.Skip(t, "simulates many heartbeats")
				}
				t.Parallel()
				// Under random delays one outage in ten is above the limit, so the median
				// needs all seeds.
				each := 11
				if testing.Short() && c.network.Distribution != exponential {
					each = 3
				}
				var starts, outages []time.Duration
				changes := 0
				for seed := range uint64(each) {
					first, outage, changed := failover(t, seed, nodes, c.network)
					starts, outages = append(starts, first), append(outages, outage)
					changes += changed
				}
				slices.Sort(starts)
				slices.Sort(outages)
				t.Logf("first leader %v, at most %v; outage %v, at most %v; %d leader changes without faults",
					starts[each/2], starts[each-1], outages[each/2], outages[each-1], changes)
				if starts[each/2] > c.start || outages[each/2] > c.outage || changes > c.unexpected {
					t.Errorf("want %v, %v, %d", c.start, c.outage, c.unexpected)
				}
			})
		}
	}
}

// failover measures the time to the first leader, the outage after the leader is isolated, and the
// number of leader changes in a minute without faults.
func failover(t *testing.T, seed uint64, nodes int, network sim.Network) (first, outage time.Duration, changes int) {
	t.Helper()
	c := sim.New(seed, nodes, raft.Settings{}, newRegisters)
	c.Network = network
	if !c.RunUntil(time.Minute, func() bool { return c.Leader() != "" }) {
		t.Fatalf("no leader within a minute: %v", c.Err())
	}
	first = c.Now()
	if err := c.Run(10 * time.Second); err != nil {
		t.Fatal(err)
	}
	term := c.Node(c.Leader()).Status().Term
	if err := c.Run(short.Runs(time.Minute)); err != nil {
		t.Fatal(err)
	}
	changes = int(c.Node(c.Leader()).Status().Term - term)
	leader := c.Leader()
	c.Isolate(leader)
	other := c.IDs[0]
	if other == leader {
		other = c.IDs[1]
	}
	return first, untilWritten(t, c, other), changes
}

// An isolated node does not increase its term, and does not depose the leader when it rejoins.
func TestRejoiningNodeKeepsLeader(t *testing.T) {
	for seed := range short.Runs[uint64](20) {
		c := stableCluster(t, seed, 5, sim.Network{Latency: 10 * time.Millisecond, Distribution: sim.Distribution(seed % 3)})
		leader := c.Leader()
		term := c.Node(leader).Status().Term
		isolated := c.IDs[4]
		if isolated == leader {
			isolated = c.IDs[3]
		}
		c.Isolate(isolated)
		_ = c.Run(10 * time.Second)
		if got := c.Node(isolated).Status().Term; got != term {
			t.Errorf("seed %d: cut off, %s went from term %d to %d", seed, isolated, term, got)
		}
		c.Heal()
		_ = c.Run(5 * time.Second)
		if s := c.Node(isolated).Status(); s.Leader != leader || s.Term != term || c.Leader() != leader {
			t.Errorf("seed %d: after the return of %s the leader is %s in term %d, was %s in %d", seed, isolated, s.Leader, s.Term, leader, term)
		}
		if c.Err() != nil {
			t.Error(c.Err())
		}
	}
}

// An isolated leader serves no reads.
func TestCutOffLeaderServesNoRead(t *testing.T) {
	c := stableCluster(t, 1, 5, sim.Network{Latency: 10 * time.Millisecond})
	old := c.Leader()
	c.Isolate(old)
	for range 100 {
		c.Read(old, op{kind: "read"}, 2*time.Second, func(o sim.Outcome[result]) {
			if o.Err == nil {
				t.Errorf("served a read %v after the cut", c.Now())
			}
		})
		_ = c.Run(20 * time.Millisecond)
	}
	if c.Leader() == old {
		t.Error("no new leader was elected")
	}
}

// The same seed produces the same trace, byte for byte, with any faults.
func TestSameSeedSameTrace(t *testing.T) {
	trace := func(seed uint64) []byte {
		var out bytes.Buffer
		w := newWorkload(sim.DrawFrom(everyFault, seed, 5*time.Second, 0, 0))
		w.Trace = func(line string) { fmt.Fprintln(&out, line) }
		if err := w.run(); err != nil {
			t.Error(err)
		}
		return out.Bytes()
	}
	total := 0
	for seed := range short.Runs[uint64](10) {
		a, b := trace(seed), trace(seed)
		if !bytes.Equal(a, b) {
			t.Errorf("seed %d: two runs differ (%d and %d bytes)", seed, len(a), len(b))
		}
		total += len(a)
	}
	if total < 1<<19/short.Step() {
		t.Errorf("hardly anything happened in any run: %d bytes of traces", total)
	}
}

// A follower whose messages were lost for a while serves again, even under constant write load.
func TestLoadedFollowerRecoversFromMessageLoss(t *testing.T) {
	for phase := range short.Runs(time.Duration(5)) {
		c := stableCluster(t, uint64(phase), 3, sim.Network{Latency: time.Millisecond})
		leader, at := c.Leader(), c.IDs[2]
		id, failed := 1000000, 0
		var write func()
		write = func() {
			id++
			c.Propose(at, op{id: id, kind: "write", to: 1}, time.Second, func(o sim.Outcome[result]) {
				if o.Err != nil {
					failed++
				}
			})
			c.After(10*time.Millisecond, write)
		}
		write()
		c.Cut(at, leader) // one direction only: the follower still receives from the leader
		_ = c.Run(time.Second + phase*3*time.Millisecond)
		c.Heal()
		_ = c.Run(2 * time.Second)
		before := failed
		if err := c.Run(3 * time.Second); err != nil {
			t.Fatal(err)
		}
		if failed > before {
			t.Errorf("phase %d: %d writes failed seconds after everything was healed", phase, failed-before)
		}
	}
}
