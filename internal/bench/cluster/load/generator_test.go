package load

import (
	"context"
	"fmt"
	"math"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/internal/bench/cluster/clock"
	"maelraft/internal/bench/cluster/protocol"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/workload"
	"maelraft/internal/bench/workload/linkv"
)

// idle is a cluster whose nodes reply to every request with error 20, after a fixed delay.
type idle struct {
	nodes int
	takes time.Duration
}

func (c idle) Nodes() []string            { return protocol.Names(c.nodes) }
func (c idle) Heal(context.Context) error { return nil }

func (c idle) Connect(string) (string, workload.RoundTrip) {
	return "", func(context.Context, []byte) ([]byte, error) {
		time.Sleep(c.takes)
		return []byte(`{"type":"error","code":20}`), nil
	}
}

// quirky returns the planner of a test with quirks, and its threads.
func quirky(nodes, threads int, seed uint64) (*quirks, []*thread) {
	r := &Run{Threads: threads, Seed: seed, Quirks: true, cluster: idle{nodes: nodes}, workload: linkv.New(1, 1, false)}
	all := make([]*thread, threads)
	for id := range all {
		all[id] = &thread{id: id, process: id, free: true}
	}
	return newQuirks(r, clock.Stream(seed, "dispatch", "")), all
}

// TestFirstThreadBias compares shares with those seen in official runs, where
// nodes answered at once.
func TestFirstThreadBias(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		n, threads  int
		block, half int     // the half block whose first thread is counted
		share       float64 // (C + 2 - h) / (C + 1)
	}{
		{3, 6, 0, 0, 5. / 7},
		{3, 6, 0, 1, 5. / 7},
		{5, 10, 0, 0, 7. / 11},
		{7, 14, 0, 1, 9. / 15},
		{5, 20, 0, 0, 17. / 21},
		{5, 20, 1, 0, 12. / 21},
	} {
		q, threads := quirky(c.n, c.threads, 3)
		first := c.block*2*c.n + c.half*c.n
		hits, all := 0, 0
		for range 20_000 {
			th, o := q.next(threads, c.threads)
			if reads := o.Entry().ReadOnly; reads != (th.id < c.n) {
				t.Fatalf("thread %d does %s", th.id, o.Entry().F)
			}
			if th.id/(2*c.n) != c.block || c.block == 0 && (th.id < first || th.id-first >= c.n) {
				continue
			}
			all++
			if th.id == first {
				hits++
			}
		}
		if got := float64(hits) / float64(all); math.Abs(got-c.share) > 0.02 {
			t.Errorf("%+v: share %.3f", c, got)
		}
	}
}

// With quirks, more threads mean a smaller share of reads.
func TestReadsWithQuirks(t *testing.T) {
	t.Parallel()
	for threads, want := range map[int]float64{10: .5, 20: .25, 50: .1} {
		q, all := quirky(5, threads, 1)
		reads := 0
		const operations = 20_000
		for range operations {
			if _, o := q.next(all, threads); o.Entry().ReadOnly {
				reads++
			}
		}
		if got := float64(reads) / operations; math.Abs(got-want) > 0.015 {
			t.Errorf("%d threads: reads %.3f", threads, got)
		}
	}
}

// A key is replaced once unknown outcomes have brought it to the limit of twenty processes.
func TestKeysRetireWithQuirks(t *testing.T) {
	t.Parallel()
	for n, survives := range map[int]int{3: 14, 5: 10, 10: 0} {
		q, threads := quirky(n, 2*n, 1)
		for i := range survives + 2 {
			th, o := q.next(threads, 2*n)
			key := o.Entry().Value.(*linkv.Pair).Key
			if want := i / (survives + 1); key != want {
				t.Errorf("%d nodes: key %d after %d unknown outcomes", n, key, i)
			}
			th.process += 2 * n
		}
	}
}

// TestStagger checks, in virtual time, how many operations are issued, that Load waits for its
// threads, and that lost time is not made up.
func TestStagger(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name      string
		gap       time.Duration
		takes     time.Duration
		low, high int
	}{
		{"idle", 10 * time.Millisecond, 0, 900, 1100},
		{"saturated", time.Millisecond, 100 * time.Millisecond, 570, 600},
		{"none", 0, 0, 0, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			r := New(idle{3, c.takes}, linkv.New(1, 2000, false), Options{
				Seed: 9, TimeLimit: 10 * time.Second, Threads: 6, Gap: c.gap, Patience: time.Second,
			}, history.NewRecorder())
			r.Recorder.Begin()
			if err := r.Load(t.Context()); err != nil {
				t.Fatal(err)
			}
			if end := r.Recorder.Now(); end < 10*time.Second || end > 10*time.Second+c.takes {
				t.Errorf("%s: ended at %v", c.name, end)
			}
			ops := r.History().Ops
			if len(ops) < c.low || len(ops) > c.high {
				t.Errorf("%s: %d operations", c.name, len(ops))
			}
			if len(ops) > 0 && (ops[0].Invoked.Time != 0 || ops[len(ops)-1].Invoked.Time >= 10*time.Second) {
				t.Errorf("%s: from %v to %v", c.name, ops[0].Invoked.Time, ops[len(ops)-1].Invoked.Time)
			}
		})
	}
}

// The sequence of operations does not depend on the speed of the nodes or on which threads are
// free.
func TestSequenceDependsOnTheSeedAlone(t *testing.T) {
	t.Parallel()
	sequence := func(seed uint64, takes time.Duration) (text string) {
		synctest.Test(t, func(t *testing.T) {
			var mu sync.Mutex
			write := func(e history.Event) {
				mu.Lock()
				defer mu.Unlock()
				if e.Type == history.Invocation {
					text += fmt.Sprint(e.F, string(e.Value), " ")
				}
			}
			r := New(idle{3, takes}, linkv.New(2, 50, false), Options{
				Seed: seed, Operations: 300, Threads: 6, Gap: time.Millisecond, Patience: time.Second,
			}, history.NewRecorder(write))
			if _, err := r.Drive(t.Context()); err != nil {
				t.Fatal(err)
			}
		})
		return text
	}
	a, b, c := sequence(1, 0), sequence(1, 20*time.Millisecond), sequence(2, 0)
	if a != b || a == c {
		t.Errorf("the sequence depends on more or less than the seed:\n%s\n%s", a, b)
	}
}
