package sim_test

import (
	"bytes"
	"cmp"
	"errors"
	"flag"
	"fmt"
	"os"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"maelraft/internal/testkit/short"
	"maelraft/raft/sim"
)

// everyFault is the set that the tests draw from.
const everyFault = sim.AllFaults | sim.SlowFaults | sim.OperationalFaults

var (
	seeds = flag.Uint64("seeds", 0, "number of seeds; 0 means each test's own, fewer with -short")
	first = flag.Uint64("first", 0, "first seed")
	span  = flag.Duration("span", 20*time.Second, "duration of the fault phase, in virtual time")
	trace = flag.String("events", "", "file to write the first seed's full trace to")
)

// seedCount returns the number of seeds of TestSwarm. Other tests derive theirs from it.
func seedCount() uint64 { return cmp.Or(*seeds, short.Runs[uint64](150)) }

// TestSwarm runs many seeds, each with its own set of faults.
func TestSwarm(t *testing.T) {
	campaign(t, seedCount(), *span, newWorkload, (*workload).run)
}

// A campaign shrinks and explains the first maxExplained failing seeds, and only lists the others.
// An explanation shows the last traceLines events.
const (
	maxExplained = 2
	traceLines   = 60
)

// campaign runs many seeds in parallel and logs a summary.
func campaign(t *testing.T, seeds uint64, span time.Duration, build func(sim.Swarm) *workload, run func(*workload) error) {
	t.Helper()
	campaignOf(t, 0, 0, seeds, span, build, run)
}

// campaignOf is like campaign, with some faults always enabled and others always disabled.
func campaignOf(
	t *testing.T, always, never sim.Faults, seeds uint64, span time.Duration,
	build func(sim.Swarm) *workload, run func(*workload) error,
) {
	t.Helper()
	faults := chosen.and(choice{always, never})
	var (
		next     atomic.Uint64
		mu       sync.Mutex
		total    tally
		failures []sim.Swarm
		workers  sync.WaitGroup
		refusal  atomic.Pointer[error]
		start    = time.Now()
	)
	if *trace != "" {
		writeTrace(t, build(faults.draw(*first, span)), run)
	}
	for range runtime.GOMAXPROCS(0) {
		workers.Go(func() {
			for n := next.Add(1); n <= seeds; n = next.Add(1) {
				s := faults.draw(*first+n-1, span)
				w := build(s)
				if err := chosen.check(w.swarm.Faults); err != nil {
					refusal.Store(&err)
					return
				}
				err := run(w)
				mu.Lock()
				total.add(w.tally)
				if err != nil {
					t.Errorf("seed %d: %v", s.Seed, strings.SplitN(err.Error(), "\n", 2)[0])
					failures = append(failures, s)
				}
				mu.Unlock()
			}
		})
	}
	workers.Wait()
	if err := refusal.Load(); err != nil {
		t.Fatal(*err)
	}
	real := time.Since(start)
	t.Logf("%d seeds, %.0f virtual seconds in %.1f s (%.0f per second), %d operations (%.1f per virtual second): %d ok, %d unknown, "+
		"%d not executed; longest recovery %v; %d histories undecided; in %d runs the membership changed, %d configurations were committed", seeds, total.virtual.Seconds(), real.Seconds(),
		total.virtual.Seconds()/real.Seconds(), total.ok+total.unknown+total.failed,
		float64(total.ok+total.unknown+total.failed)/total.virtual.Seconds(), total.ok, total.unknown, total.failed,
		total.recovery, total.undecided, total.changing, total.configs)
	if flag.Lookup("test.failfast").Value.String() == "true" {
		return // shrinking takes long
	}
	for _, s := range failures[:min(len(failures), maxExplained)] {
		explain(t, s, build, run)
	}
}

// explain shrinks a failing run, and prints its replay command and last events.
func explain(t *testing.T, s sim.Swarm, build func(sim.Swarm) *workload, run func(*workload) error) {
	t.Helper()
	var found *sim.Violation
	if !errors.As(run(build(s)), &found) {
		t.Errorf("seed %d failed, but the failure is not reproducible", s.Seed)
		return
	}
	small := sim.Shrink(s, func(s sim.Swarm) (time.Duration, bool) {
		var v *sim.Violation
		same := errors.As(run(build(s)), &v) && v.Rule == found.Rule
		if !same {
			return 0, false
		}
		return v.At, true
	})
	var lines []string
	w := build(small)
	w.Trace = func(line string) { lines = append(lines, line) }
	err := run(w)
	faults := w.swarm.Faults // the test may have dropped some, and -with would bring those back
	lastEvents := strings.Join(lines[max(0, len(lines)-traceLines):], "\n")
	t.Logf("%v\nto replay: go test ./raft/sim -run '^%s$' -first %d -seeds 1 -span %v -with \"%v\" -without %v\nenabled faults: %v\n"+
		"the last of %d events (all of them with -events FILE):\n%s", err, t.Name(), small.Seed, small.Span,
		faults, everyFault&^faults, faults, len(lines), lastEvents)
}

// writeTrace writes the full trace of a run to the file named by -events.
func writeTrace(t *testing.T, w *workload, run func(*workload) error) {
	t.Helper()
	var out bytes.Buffer
	w.Trace = func(line string) { fmt.Fprintln(&out, line) }
	_ = run(w)
	if err := os.WriteFile(*trace, out.Bytes(), 0o644); err != nil {
		t.Error(err)
	}
}
