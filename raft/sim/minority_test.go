package sim_test

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"maps"
	"os"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"maelraft/raft/sim"
)

// TestFaultyMinority checks that a slow or damaged minority costs no more than a dead one. A seed
// draws a plan (minority_draw_test.go), which is run (minority_run_test.go) with the minority
// faulty and with it dead. The figures must stay within the bounds of minority_bounds_test.go.
func TestFaultyMinority(t *testing.T) { judgeSeeds(t, faulty, 2) }

// TestSoundMinority runs the same plans without their faults. It shows that the bounds allow for
// the differences between two runs that chance causes.
func TestSoundMinority(t *testing.T) { judgeSeeds(t, sound, 15) }

// verdict is the result of one seed.
type verdict struct {
	findings
	report string // the plan and the figures
}

// judge runs a seed with the minority in the given condition, and the twin run if it has one.
func judge(seed uint64, c condition) (v verdict) {
	p := drawPlan(seed)
	t := runTrial(p, c, nil)
	v.report = fmt.Sprintf("plan: %v; minority %v\n%s: %v", p, t.minority, c, t.figures)
	err := t.Err()
	if err == nil {
		v.checkTraffic(t)
	}
	if err == nil && (p.scenario == slowFollowers || p.scenario == slowLeader) {
		twin := runTrial(p, dead, nil)
		v.report += fmt.Sprintf("\n%s: %v", dead, twin.figures)
		if err = twin.Err(); err == nil {
			v.checkService(t, twin)
		}
	}
	if violation, ok := errors.AsType[*sim.Violation](err); ok {
		v.findings = append(v.findings, finding{violation.Rule, violation.Detail})
	}
	return v
}

// judgeSeeds judges many seeds in parallel. Unless -seeds asks for another number, it runs one in
// share of the default seeds.
func judgeSeeds(t *testing.T, c condition, share uint64) {
	if err := chosen.checkUnused(); err != nil {
		t.Fatal(err)
	}
	n := cmp.Or(*seeds, (seedCount()+share-1)/share)
	if *trace != "" {
		var out bytes.Buffer
		runTrial(drawPlan(*first), c, func(line string) { fmt.Fprintln(&out, line) })
		if err := os.WriteFile(*trace, out.Bytes(), 0o644); err != nil {
			t.Error(err)
		}
	}
	verdicts := make([]verdict, n)
	var next atomic.Uint64
	var workers sync.WaitGroup
	for range runtime.GOMAXPROCS(0) {
		workers.Go(func() {
			for i := next.Add(1); i <= n; i = next.Add(1) {
				verdicts[i-1] = judge(*first+i-1, c)
			}
		})
	}
	workers.Wait()
	reportVerdicts(t, verdicts)
}

// reportVerdicts explains each failing seed, and then lists the seeds by check.
func reportVerdicts(t *testing.T, verdicts []verdict) {
	failing, byCheck := 0, map[string][]uint64{}
	for i, v := range verdicts {
		seed := *first + uint64(i)
		var lines []string
		for _, f := range v.findings {
			byCheck[f.check] = append(byCheck[f.check], seed)
			lines = append(lines, f.check+": "+f.detail)
		}
		if len(lines) > 0 {
			failing++
			t.Errorf("seed %d: %s\n%s\n"+
				"to replay: go test ./raft/sim -run '^%s$' -first %d -seeds 1",
				seed, strings.Join(lines, "; "), v.report, t.Name(), seed)
		} else if len(verdicts) == 1 {
			t.Log(v.report)
		}
	}
	t.Logf("%d of %d seeds fail", failing, len(verdicts))
	for _, check := range slices.Sorted(maps.Keys(byCheck)) {
		seeds := byCheck[check]
		t.Logf("%s: %d seeds, such as %v", check, len(seeds), seeds[:min(len(seeds), 5)])
	}
}
