package systemtest

import (
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"maelraft/internal/bench"
	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/cluster/process"
	"maelraft/internal/bench/options"
	"maelraft/internal/bench/series"
	"maelraft/internal/bench/store"
	"maelraft/internal/testkit/short"
)

// This file tests series through the command line of maelraft test, in virtual time.

// wantLatest checks that store/latest is a test of the series, and that maelraft check rejects it.
func (typed typedTest) wantLatest(t *testing.T, want series.TestGrade) {
	t.Helper()
	latest := filepath.Join(typed.store, store.LatestLink)
	if target, err := os.Readlink(latest); filepath.Join(typed.store, target) != want.Store {
		t.Errorf("latest is %s, want %s: %v", target, want.Store, err)
	}
	r, err := bench.Check(t.Context(),
		bench.CheckOptions{Files: []string{latest}}, io.Discard)
	if r.Verdict != checker.Invalid {
		t.Errorf("check says %q: %v", r.Verdict, err)
	}
}

// wantSeed checks the seed that --quiet prints for a failed series.
func (typed typedTest) wantSeed(t *testing.T, want series.TestGrade) {
	t.Helper()
	var text strings.Builder
	if typed.stages.WriteFailedSeeds(&text); !strings.Contains(text.String(), want.Command+"\n") {
		t.Errorf("got %q, want %q", &text, want.Command)
	}
}

// Partitions make the first test fail by the strict rules. The added test has none, and passes.
func TestLatestIsTheFailedTestOfAChallenge(t *testing.T) {
	t.Parallel()
	const flags = "--challenge 6c --time-limit 1 --rate 50 --seed 1"
	typed := typeTest(t, flags, launchSketch(stampedWrites))
	tests := typed.stages[0].Tests
	if len(tests) != 2 || tests[1].Verdict != checker.Valid {
		t.Fatalf("the tests are %+v", tests)
	}
	typed.wantLatest(t, tests[0])
}

// The nodes fail only challenge 4.
func TestLatestIsTheFailedTestOfAllChallenges(t *testing.T) {
	t.Parallel()
	nodes := launchSketch(func(n *sketch) {
		keptInLinKV(n)
		n.on["echo"] = func(m letter) { n.ok(m, payloadOf(m)) }
		n.on["generate"] = func(m letter) { n.ok(m, fields{"id": []any{m.src, m.int("msg_id")}}) }
	})
	const flags = "--challenge all --time-limit 1 --rate 10 --node-count 2 --seed 1 --quiet"
	typed := typeTest(t, flags, nodes)
	failed := slices.DeleteFunc(typed.stages, func(g series.Stage) bool {
		return g.Answer.Verdict == checker.Valid
	})
	if len(failed) != 1 || failed[0].Name != "4" {
		t.Fatalf("these have failed: %+v", failed)
	}
	typed.wantLatest(t, failed[0].Tests[0])
}

func TestLatestIsTheFailedTestOfACampaign(t *testing.T) {
	t.Parallel()
	var started atomic.Int32
	wrongInSecondTest := launchSketch(func(n *sketch) {
		isWrong := started.Add(1) == 2
		n.on["echo"] = func(m letter) {
			if isWrong {
				n.ok(m, fields{"echo": "other"})
			} else {
				n.ok(m, payloadOf(m))
			}
		}
	})
	typed := typeTest(t, "-w echo --node-count 1 --time-limit 0.2 --seeds 1..3", wrongInSecondTest)
	typed.wantLatest(t, typed.stages[0].Tests[1])
	typed.wantSeed(t, typed.stages[0].Tests[1])
}

// The nodes have a bug in the first stage only.
func TestLatestIsTheFailedTestOfTheCourse(t *testing.T) {
	short.Skip(t, "it runs the whole course")
	t.Parallel()
	var started atomic.Int32
	wrong := launchPlainRaft("heartbeat-clears-vote", plainTimeout, 1)
	right := launchPlainRaft("", plainTimeout, 1)
	nodes := func(id string, args []string) (*process.Running, error) {
		if started.Add(1) <= options.ScenarioNodes {
			return wrong(id, args)
		}
		return right(id, args)
	}
	typed := typeTest(t, "--challenge raft --seed 1 --rate 10", nodes)
	if len(typed.stages[1].Tests) == 0 {
		t.Fatal("the second stage did not run")
	}
	typed.wantLatest(t, typed.stages[0].Tests[0])
}

// A stage requires evidence, which a valid test may lack.
func TestLatestShowsAFailedStageWhoseTestIsValid(t *testing.T) {
	t.Parallel()
	o := toyOptions(t, 1)
	valid, _ := mustRun(t, "none", o.With(Flags{Rate: 100}))
	x := take(t, "raft-election", o, replaying(valid))
	if x.err != nil || x.grades[0].Tests[0].Verdict != checker.Valid {
		t.Fatalf("%+v, %v", x.grades, x.err)
	}
	typedTest{store: o.Store}.wantLatest(t, x.grades[0].Tests[0])
}

// Only a failure that the added staleness explains may pass the official test.
func TestChallengeSaysWhenItsStalenessIsTheCause(t *testing.T) {
	t.Parallel()
	overwrites := func(service string) func(*sketch) {
		return inService(service, func(c *storedCounter) {
			c.write, c.sync = c.writePlainly, func(then func()) { then() }
		})
	}
	for name, c := range map[string]struct {
		flags string
		node  func(*sketch)
		said  bool
	}{
		"plain read":     {"--challenge 4", plainRead, true},
		"idle cas":       {"--challenge 4", unchangingCAS, true},
		"key per node":   {"--challenge 4", keyPerNode("seq-kv"), true},
		"lost adds":      {"--challenge 4", overwrites("seq-kv"), false},
		"other service":  {"--challenge 4", overwrites("lww-kv"), false},
		"quirks":         {"--challenge 4 --maelstrom-quirks --node-count 11", plainRead, false},
		"plain workload": {"-w g-counter --node-count 25", plainRead, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			typed := typeTest(t, c.flags+" --time-limit 1 --seed 1", launchSketch(c.node))
			said := strings.Contains(typed.screen.Text(), "the official test may pass")
			if typed.stages.Verdict() == checker.Valid || said != c.said {
				t.Errorf("want a failure, and the sentence: %v", c.said)
			}
		})
	}
}
