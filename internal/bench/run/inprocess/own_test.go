package inprocess_test

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/cluster/network"
	"maelraft/internal/bench/options"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/run/inprocess"
	"maelraft/internal/bench/series"
	"maelraft/internal/bench/store"
	"maelraft/internal/testkit/short"
	"maelraft/internal/testkit/testcluster/memdir"
)

var (
	ownSeeds = flag.Uint64("own-seeds", 1, "how many seeds TestOwnNode runs; its figures are the medians")
	ownSpan  = flag.Float64("own-seconds", 10, "for how many virtual seconds")

	scenarioSeeds = flag.Uint64("scenario-seeds", 1, "how many seeds each test of scenarios runs")
)

// ownFigures are the latencies and the message cost of one run.
type ownFigures struct{ read, write, casP99, perOK float64 }

// TestOwnNode tests maelraft's own node under partitions. It runs in virtual time, so its
// measurements do not depend on the machine.
func TestOwnNode(t *testing.T) {
	if *ownSeeds == 1 {
		short.Skip(t, "each row runs three whole clusters")
	}
	for _, c := range []struct {
		nodes, latency int
		dist           string
		slowest, most  float64 // read and write together in ms, and messages per ok operation
	}{
		{5, 10, network.DistConstant, 70, 12},
		{3, 10, network.DistConstant, 52, 6},
		{5, 50, network.DistExponential, 200, 28},
	} {
		t.Run(fmt.Sprintf("%d nodes, %d ms, %s", c.nodes, c.latency, c.dist), func(t *testing.T) {
			var runs []ownFigures
			for seed := range *ownSeeds {
				o := options.Default()
				o.Seed, o.MaelstromQuirks = seed+1, true
				o.NodeCount, o.TimeLimit, o.Latency, o.LatencyDist = c.nodes, *ownSpan, c.latency, c.dist
				o.Nemesis, o.NemesisInterval = "partition", 4
				for range 3 { // the order of goroutines moves the figures by about 1 %
					f := runOwnNode(t, o).Figures
					l := f.Latency
					runs = append(runs,
						ownFigures{l["read"].P50, l["write"].P50, l["cas"].P99, f.ServersPerOK})
				}
			}
			median := func(of func(ownFigures) float64) float64 {
				slices.SortFunc(runs, func(a, b ownFigures) int { return int(1e3 * (of(a) - of(b))) })
				return of(runs[len(runs)/2])
			}
			read, write := median(func(f ownFigures) float64 { return f.read }), median(func(f ownFigures) float64 { return f.write })
			perOK, casP99 := median(func(f ownFigures) float64 { return f.perOK }), median(func(f ownFigures) float64 { return f.casP99 })
			t.Logf("| %d | %d, %s | %.1f | %.1f | %.0f | %.1f |", c.nodes, c.latency, c.dist, read, write, casP99, perOK)
			if read+write > c.slowest || perOK > c.most {
				t.Errorf("too slow or too many messages: want at most %v ms and %v messages per ok", c.slowest, c.most)
			}
		})
	}
}

// Our node has pre-vote, sticky votes, check-quorum and relays.
func TestScenariosAreReachedWithOwnNode(t *testing.T) {
	short.Skip(t, "the nodes sync their files")
	byTime := func(a, b result.ScenarioStep) int { return int(a.At - b.At) }
	for _, nodes := range []int{3, 4, 5, 6} {
		for seed := range *scenarioSeeds {
			t.Run(fmt.Sprintf("%d nodes/seed %d", nodes, seed+1), func(t *testing.T) {
				o := options.Default()
				o.NodeCount, o.Rate, o.TimeLimit, o.Seed = nodes, 300, 55, seed+1
				o.Scenario, o.DataFlag, o.Raft = "all", "--data-dir", true
				for _, s := range runOwnNode(t, o).Scenarios {
					if s.Name == "old-acknowledgement" && s.Skipped && nodes < 5 {
						continue
					}
					if !s.Reached || len(s.Steps) == 0 || !slices.IsSortedFunc(s.Steps, byTime) {
						t.Errorf("%s: %s; steps: %v", s.Name, s.Outcome(), s.Steps)
					}
				}
			})
		}
	}
}

// The partitions are those of Omni-Paxos (EuroSys 2023), which results/node.md describes.
func TestOwnNodeUnderPartialPartitions(t *testing.T) {
	for name, plan := range map[string]string{
		"quorum loss": "2s end partition leader | follower | follower | follower",
		"constrained election": `0s 2s  partition n0
			2s end partition leader
			2s end partition n1 | n2 | n3 | n4`,
	} {
		o := options.Default()
		o.Seed, o.TimeLimit, o.Rate, o.Latency = 1, 6, 30, 10
		o.NemesisPlan = filepath.Join(t.TempDir(), "plan.txt")
		if err := os.WriteFile(o.NemesisPlan, []byte(plan), 0o644); err != nil {
			t.Fatal(err)
		}
		r := runOwnNode(t, o)
		if o := r.Figures.Outages; o.LeaderLost != 1 || o.Unended > 0 {
			t.Errorf("%s: %+v", name, o)
		}
	}
}

// runOwnNode runs a test in virtual time, which must be valid.
func runOwnNode(t *testing.T, o options.Flags) (r store.Result) {
	o.Bin, o.Store = os.Args[0], memdir.New(t)
	if o.NemesisPlan == "" {
		o.WatchLeader = "off"
	}
	var text strings.Builder
	synctest.Test(t, func(t *testing.T) {
		ctx := inprocess.With(t.Context(), inprocess.Machine{Nodes: launchOwnNode(o)})
		var err error
		if r, err = series.Test(ctx, options.Request{Flags: o}, &text); err != nil || r.Verdict != checker.Valid {
			t.Fatalf("seed %d: %s, %v\n%s", o.Seed, r.Verdict, err, &text)
		}
	})
	checkOutputSaysValid(t, text.String(), r)
	return r
}

// checkOutputSaysValid requires that the terminal, results.json and report.html agree on a pass.
func checkOutputSaysValid(t *testing.T, text string, r store.Result) {
	t.Helper()
	objects := regexp.MustCompile(`(?m)^(Not valid|Inconclusive):`).MatchString(text)
	if objects || !strings.Contains(text, "Everything looks good!") {
		t.Errorf("the output does not say that the test is valid:\n%s", text)
	}
	var stored struct {
		Verdict checker.Verdict
		Reasons []string
		Causes  result.Causes
	}
	results, err := os.ReadFile(filepath.Join(r.Store, "results.json"))
	if err := errors.Join(err, json.Unmarshal(results, &stored)); err != nil {
		t.Fatal(err)
	}
	if stored.Verdict != checker.Valid || stored.Causes.Verdict(r.Quirks) != checker.Valid ||
		!slices.Equal(stored.Reasons, stored.Causes.Reasons(r.Quirks)) {
		t.Errorf("results.json has %+v", stored)
	}
	page, err := os.ReadFile(filepath.Join(r.Store, result.PageFile))
	_, header, valid := strings.Cut(string(page), `<header class="verdict valid"`)
	header, _, _ = strings.Cut(header, "</header>")
	if !valid || strings.Contains(header, `class="first"`) || strings.Contains(header, "Passed by") {
		t.Errorf("the page does not say that both verdicts are valid: %v\n%s", err, header)
	}
}
