package systemtest

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/cluster/clock"
	"maelraft/internal/bench/judge"
	"maelraft/internal/bench/options"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/summary"
	"maelraft/internal/testkit/short"
	"maelraft/internal/testkit/testseed"
)

// killPlan returns a plan that kills n0, or all nodes, one to three times.
func killPlan(t *testing.T, seed uint64) (path string) {
	draws := clock.Stream(seed, "kill plan", "")
	plan, at := "", 0
	for range 1 + draws.IntN(3) {
		at += 200 + draws.IntN(500)
		until := at + draws.IntN(2)*draws.IntN(200)
		plan += fmt.Sprintf("%dms %dms kill %s\n", at, until, []string{"n0", "all"}[draws.IntN(2)])
		at = until
	}
	return writePlan(t, plan)
}

// hasRandomKills reports whether the test of a seed has --nemesis kill instead of a plan.
func hasRandomKills(seed uint64) bool { return seed%4 == 0 }

// testWithKills tests one, three or five nodes on a disk. lost reports that the disk has lost an
// acknowledged update.
func testWithKills(t *testing.T, o Flags, forgets amnesia, seed uint64) (r Result, lost bool) {
	o = Flags{
		Seed: seed, NodeCount: []int{1, 3, 5}[seed%3], Concurrency: "30", TimeLimit: 4, Rate: 30,
	}.With(o)
	o.DataFlag = "--data-dir"
	if hasRandomKills(seed) {
		o.Nemesis, o.NemesisInterval = "kill", 1
	} else {
		o.NemesisPlan = killPlan(t, seed)
	}
	var e *judge.Evidence
	d := &lossyDisk{forgets: forgets}
	m := mistake{name: o.Workload, options: o, node: d.serving(o.Workload)}
	r, _ = m.run(t, o.Workload, keeping(&e))
	return r, d.hasLostAcknowledged(e.History)
}

// lossSeeds is the number of tests of each node in each workload, with -all-seeds.
const lossSeeds = 200

// durableWorkloads has the workloads in which clients write.
var durableWorkloads = []string{
	options.LinKV, "txn-rw-register", "txn-list-append", "kafka", "g-counter", "pn-counter",
	"g-set", "broadcast",
}

func TestLostWriteFailsTheTestAndNamesTheKill(t *testing.T) {
	short.Skip(t, "each seed runs a cluster under kills")
	t.Parallel()
	for _, workload := range durableWorkloads {
		for _, forgets := range []amnesia{forgetsEverything, forgetsLastWrite} {
			t.Run(workload+"/"+string(forgets), func(t *testing.T) {
				t.Parallel()
				checkLossesAreSeen(t, Flags{Workload: workload}, forgets)
			})
		}
	}
}

// checkLossesAreSeen runs tests until enough of them have lost a write.
func checkLossesAreSeen(t *testing.T, o Flags, forgets amnesia) {
	seed := testseed.Get(t)
	for losses := uint64(0); losses < seedsOf(lossSeeds); seed++ {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			r, lost := testWithKills(t, o, forgets, seed)
			if !lost && r.Verdict != "" {
				return
			}
			losses++
			if r.Verdict != checker.Invalid {
				t.Fatalf("the test is %q", r.Verdict)
			}
			if f := summary.FirstFinding(r.Result); !strings.Contains(f.Text, "the bench killed") {
				t.Errorf("the finding names no kill: %s", f.Summary())
			}
		})
	}
}

func TestLostCommitFailsTheTest(t *testing.T) {
	t.Parallel()
	// A client polls nothing before its first assign, which is rare.
	checkLossesAreSeen(t, Flags{Workload: "kafka", Concurrency: "5", Rate: 200}, forgetsLastCommit)
}

func TestDurableNodesPassUnderKills(t *testing.T) {
	short.Skip(t, "each seed runs a cluster under kills")
	t.Parallel()
	for _, workload := range durableWorkloads {
		for i := range seedsOf(lossSeeds) {
			seed := testseed.Get(t) + i
			t.Run(fmt.Sprint(workload, "/seed ", seed), func(t *testing.T) {
				t.Parallel()
				r, _ := testWithKills(t, Flags{Workload: workload}, forgetsNothing, seed)
				// Random kills can leave so short a test no time for some type of request.
				lacksSuccess := func(c result.Cause) bool { return c.Subject.Name == "no-success" }
				isTooShort := hasRandomKills(seed) && slices.ContainsFunc(r.Causes, lacksSuccess)
				if r.Checked.Strict.Verdict == checker.Invalid {
					t.Errorf("the history has an anomaly: %q", r.Reasons)
				} else if r.Verdict != checker.Valid && !isTooShort {
					t.Errorf("the test is %q: %q", r.Verdict, r.Reasons)
				}
			})
		}
	}
}
