package inprocess_test

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/internal/base/cli"
	"maelraft/internal/bench"
	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/cluster/process"
	"maelraft/internal/bench/options"
	"maelraft/internal/bench/run/inprocess"
	"maelraft/internal/bench/series"
	"maelraft/internal/bench/store"
	"maelraft/internal/testkit/short"
	"maelraft/internal/testkit/testcluster/memdir"
	"maelraft/internal/testkit/testseed"
)

var luckCount = flag.Uint64("unlucky", 30, "how many short or crashed tests to draw")

// testUntil tests our node, and ends the test as a crash does if it lasts longer than a time. It
// requires that maelraft check agrees with the test.
func testUntil(t *testing.T, crash time.Duration, flags string) (r store.Result, output string) {
	t.Helper()
	var commands struct {
		Test bench.TestCommand `cmd:""`
	}
	args := append(strings.Fields("test "+flags), "--bin", os.Args[0], "--store", memdir.New(t))
	if _, err := cli.NewParser("maelraft", &commands).Parse(args); err != nil {
		t.Fatal(err)
	}
	o := commands.Test.Flags
	var text strings.Builder
	synctest.Test(t, func(t *testing.T) {
		m := inprocess.Machine{Nodes: launchOwnNode(o)}
		m.Starting = func(_ string, fail func(error)) {
			timer := time.AfterFunc(crash, func() { fail(&process.CrashError{}) })
			t.Cleanup(func() { timer.Stop() })
		}
		r, _ = series.Test(inprocess.With(t.Context(), m), options.Request{Flags: o}, &text)
	})
	stored := bench.CheckOptions{Files: []string{r.Store}}
	again, err := bench.Check(t.Context(), stored, &text)
	if err != nil || again.Verdict != r.Verdict {
		t.Errorf("%s: maelraft check says %s, %v\n%s", flags, again.Verdict, err, &text)
	}
	return r, text.String()
}

// forEachDraw runs a test for each seed, with the workloads in turn.
func forEachDraw(t *testing.T, test func(t *testing.T, d draws, flags string)) {
	first := testseed.Get(t)
	for i := range max(short.Runs(*luckCount), uint64(len(workloads))) {
		seed, workload := first+i, workloads[i%uint64(len(workloads))]
		t.Run(fmt.Sprintf("seed %d %s", seed, workload), func(t *testing.T) {
			t.Parallel()
			d := draws{Rand: rand.New(rand.NewPCG(seed, 0))}
			test(t, d, fmt.Sprintf("-w %s --seed %d --node-count 3", workload, seed))
		})
	}
}

// In a short test, no cas may match, and a type of request may never be drawn.
func TestShortTestOfOwnNodeIsNeverInvalid(t *testing.T) {
	forEachDraw(t, func(t *testing.T, d draws, flags string) {
		flags += fmt.Sprintf(" --rate %d --time-limit %d", oneOf(d, 1, 2, 5), oneOf(d, 1, 3))
		if r, text := testUntil(t, time.Hour, flags); r.Verdict == checker.Invalid {
			t.Errorf("%s:\n%s", flags, text)
		}
	})
}

// The history of a test that ends early lacks replies and final reads. That proves nothing.
func TestCrashProvesNoAnomalyOfOwnNode(t *testing.T) {
	forEachDraw(t, func(t *testing.T, d draws, flags string) {
		crash := time.Duration(d.IntN(oneOf(d, 100, 1000))) * time.Millisecond
		flags += " --raft --time-limit 2 --latency 10"
		if r, text := testUntil(t, crash, flags); r.Verdict != checker.Unknown {
			t.Errorf("%s, with a crash at %v:\n%s", flags, crash, text)
		}
	})
}
