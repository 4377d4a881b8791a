package sim

import (
	"fmt"
	"hash/crc32"
	"math/rand/v2"
	"testing"
	"time"

	"maelraft/raft"
	"maelraft/raft/driver"
)

// noopMachine is a state machine for tests of the simulator itself.
type noopMachine struct{}

func (noopMachine) Apply(raft.Index, int) int { return 0 }
func (noopMachine) Query(int) int             { return 0 }

func newCluster(nodes int) *Cluster[int, int] {
	return New(1, nodes, raft.Settings{}, func() driver.StateMachine[int, int] { return noopMachine{} })
}

// In each partition shape, every node receives from the expected number of nodes.
func TestPartitionShapes(t *testing.T) {
	for _, nodes := range []int{2, 3, 4, 5, 7} {
		for seed := range uint64(20) {
			for _, shape := range partitionShapes.each() {
				c := newCluster(nodes)
				c.partition(shape, rand.New(rand.NewPCG(seed, 0)))
				heard := map[int]int{} // the number of nodes by in-degree, counting self-links
				for _, to := range c.IDs {
					n := 0
					for _, from := range c.IDs {
						if !c.cuts[link{from, to}] {
							n++
						}
					}
					heard[n]++
				}
				if !matchesShape(shape, nodes, heard) {
					t.Errorf("%v of %d nodes, seed %d: %v", shape, nodes, seed, heard)
				}
			}
		}
	}
}

// matchesShape reports whether the in-degrees in heard are possible in a shape.
func matchesShape(shape Faults, nodes int, heard map[int]int) bool {
	quorum, half := nodes/2+1, nodes/2
	switch shape {
	case Ring:
		return heard[quorum] == nodes
	case Bridge:
		return heard[nodes] >= 1 && (nodes == 2 || heard[half+1]+heard[nodes-half] >= nodes-1)
	case Leak: // with seven nodes, three have in-degree 3 or 4, and four have 4 or 5
		less := max((nodes-1)/2, 1)
		return heard[less]+heard[nodes-less] >= nodes-2
	case Minority, Majority:
		cutOff := 0
		for n, of := range heard {
			if n < quorum {
				cutOff += of
			}
		}
		return cutOff < quorum || nodes == 2 || nodes%2 == 0
	}
	return heard[0] == 0 // every node receives from itself
}

// A stopped clock keeps its reading and never reaches a later one.
func TestClockThatStops(t *testing.T) {
	k := clock{base: 10 * time.Second, since: time.Minute}
	if at := k.localTime(time.Hour); at != 10*time.Second {
		t.Errorf("clock reads %v, want 10s", at)
	}
	if when := k.virtualTime(10*time.Second + 1); when != forever {
		t.Errorf("clock advances at %v, want never", when)
	}
	if when := k.virtualTime(10 * time.Second); when != time.Minute {
		t.Errorf("clock reaches its base at %v, want 1m", when)
	}
}

// A crash keeps all synced writes and a prefix of the unsynced ones, sometimes with a torn end.
func TestDiskTears(t *testing.T) {
	kept := map[int]bool{}
	for seed := range uint64(100) {
		no := func() bool { return false }
		d := &disk{Rand: rand.New(rand.NewPCG(seed, 0)), Crash: no, SyncFails: no}
		entries := make([]raft.Entry, 6)
		for i := range entries {
			entries[i] = raft.Entry{Index: raft.Index(i + 1), Term: 1}
		}
		_ = d.Write(raft.Update{Entries: entries[:2]})
		_ = d.Sync()
		_ = d.Write(raft.Update{Entries: entries[2:4]})
		_ = d.Write(raft.Update{Entries: entries[4:]})
		_ = d.Lose()
		saved, _ := d.Load()
		kept[len(saved.Entries)] = true
	}
	for n := range 8 {
		if kept[n] != (n >= 2 && n <= 6) {
			t.Errorf("%d entries left: %v", n, kept[n])
		}
	}
}

// After a disk error the node keeps running in the failed state until it is restarted.
func TestDiskFailure(t *testing.T) {
	c := newCluster(3)
	if !c.RunUntil(time.Minute, func() bool { return c.Leader() != "" }) {
		t.Fatal("no leader")
	}
	old := c.Leader()
	c.Fill(old, true)
	var outcome error
	c.Propose(old, 1, time.Second, func(o Outcome[int]) { outcome = o.Err })
	if outcome != raft.ErrUnknown || !c.Node(old).Status().Failed || c.Leader() == old {
		t.Errorf("the outcome is %v, the node %+v", outcome, c.Node(old).Status())
	}
	c.Fill(old, false)
	if !c.RunUntil(time.Minute, func() bool { return !c.Node(old).Status().Failed && c.Leader() != "" }) || c.Err() != nil {
		t.Errorf("the node did not recover: %v", c.Err())
	}
}

// Fault names round-trip, and disabling faults leaves the rest of a seed's configuration unchanged.
func TestDraw(t *testing.T) {
	if f, err := ParseFaults(AllFaults.String()); err != nil || f != AllFaults {
		t.Errorf("%v is read as %v, %v", AllFaults, f, err)
	}
	if _, err := ParseFaults("loss,flood"); err == nil {
		t.Error("ParseFaults accepted an unknown fault")
	}
	drawn := Faults(0)
	for seed := range uint64(100) {
		all, some := Draw(seed, time.Second, 0, 0), Draw(seed, time.Second, 0, Loss|Kills)
		drawn |= all.Faults
		if some != all.Only(AllFaults&^(Loss|Kills)) {
			t.Errorf("seed %d: %+v without some faults is %+v", seed, all, some)
		}
	}
	if s := Draw(1, time.Second, Members, AllFaults&^Members); s.Faults != Members {
		t.Errorf("drew %v, want members", s.Faults)
	}
	if drawn != AllFaults {
		t.Errorf("only %v are ever drawn", drawn)
	}
}

// The other sets are drawn only on request, so the seeds of Draw keep their faults.
func TestDrawFrom(t *testing.T) {
	const kinds = AllFaults | SlowFaults | OperationalFaults
	f, err := ParseFaults((kinds | Wipes).String())
	if err != nil || len(f.each()) != len(faultNames) {
		t.Errorf("the sets and Wipes hold %v, %v; want every kind", f, err)
	}
	drawn := Faults(0)
	for seed := range uint64(100) {
		s := DrawFrom(kinds, seed, time.Second, 0, 0)
		drawn |= s.Disciplined(0.1).Faults
		if got, want := Draw(seed, time.Second, 0, 0), s.Only(AllFaults); got != want {
			t.Errorf("seed %d: Draw returns %+v, want %+v", seed, got, want)
		}
	}
	if drawn != kinds&^Stops {
		t.Errorf("only %v are ever drawn", drawn)
	}
}

// A user's test with a fixed seed must see the faults that it saw in release 11.
func TestReleasedSeedsKeepTheirFaults(t *testing.T) {
	h := crc32.NewIEEE()
	for seed := range uint64(100) {
		fmt.Fprint(h, Draw(seed, time.Second, 0, 0), DrawFrom(AllFaults|SlowFaults, seed, time.Second, 0, 0))
	}
	if got := h.Sum32(); got != 3050630089 {
		t.Errorf("the hash of the draws is %d", got)
	}
}

// Shrink keeps exactly the faults and the time that a failure needs.
func TestShrink(t *testing.T) {
	s := Swarm{Span: time.Minute, Faults: AllFaults}
	small := Shrink(s, func(s Swarm) (time.Duration, bool) {
		return 5 * time.Second, s.Faults.has(Torn) && s.Faults.has(Ring) && s.Span > 4*time.Second
	})
	if small.Faults != Torn|Ring || small.Span > 5*time.Second+1 {
		t.Errorf("%v, %v", small.Faults, small.Span)
	}
}

// divergingMachine is a faulty state machine whose state differs between nodes.
type divergingMachine struct {
	noopMachine
	Salt, Sum uint64
}

func (d *divergingMachine) Apply(_ raft.Index, n int) int {
	d.Sum += uint64(n) * d.Salt
	return 0
}

// The checks of states and reads detect violations. The mutants in scripts/mutants/gallery
// exercise the checks of logs and terms.
func TestChecksDetectViolations(t *testing.T) {
	for _, c := range []struct {
		rule    string
		differ  uint64
		corrupt func(*Cluster[int, int])
	}{
		{"equal states at equal index", 1, func(*Cluster[int, int]) {}},
		{"read freshness", 0, func(c *Cluster[int, int]) { c.readFreshness("n1", c.known.applied+1, Outcome[int]{}) }},
		{"committed on a quorum", 0, func(c *Cluster[int, int]) {
			for _, id := range c.IDs[:2] {
				c.nodes[id].disk.(*disk).durable = raft.Saved{}
			}
			c.Crash("n1")
		}},
	} {
		salt := uint64(1)
		sim := New(1, 3, raft.Settings{}, func() driver.StateMachine[int, int] {
			salt += c.differ
			return &divergingMachine{Salt: salt}
		})
		sim.Digest = func(m driver.StateMachine[int, int]) uint64 { return m.(*divergingMachine).Sum }
		sim.Propose("n1", 5, time.Minute, func(Outcome[int]) {})
		_ = sim.Run(10 * time.Second)
		c.corrupt(sim)
		if sim.violation == nil || sim.violation.Rule != c.rule {
			t.Errorf("%s: %v", c.rule, sim.Err())
		}
	}
}
