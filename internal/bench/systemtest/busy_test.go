package systemtest

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/cluster/clock"
	"maelraft/internal/bench/cluster/process"
	"maelraft/internal/bench/series/exit"
)

// The phases of a test, as its gauge counts them.
const (
	startPhase = iota
	loadPhase
	finalPhase
)

// starveIn makes a test measure starvation in the given phases.
func starveIn(starved ...int) func(*machine) {
	return func(m *machine) {
		phase := -1
		m.Strain = func() func() clock.Strain {
			strain := clock.Strain{Elapsed: 10 * time.Second, Saturated: true}
			if phase++; slices.Contains(starved, phase) {
				strain.Delayed = 4 * time.Second
			}
			return func() clock.Strain { return strain }
		}
	}
}

// Package judge tests which causes rest on timing.
func TestStarvationDowngradesOnlyTiming(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		defect string
		phase  int
		want   checker.Verdict
	}{
		{"none", loadPhase, checker.Valid},
		{"mute", loadPhase, checker.Unknown},
		{"mute", finalPhase, checker.Invalid},
		{"mute", startPhase, checker.Invalid},
		{"late-init", startPhase, checker.Unknown},
		{"garbage", loadPhase, checker.Invalid},
	} {
		o := toyOptions(t, 1)
		o.Rate, o.MessagesLimit = 100, 0
		const advice = "lower --parallel, which is 8"
		o.Added.BusyAdvice = advice
		r, text, err := run(t, c.defect, o, starveIn(c.phase))
		if err != nil || r.Verdict != c.want {
			t.Errorf("%+v: %s, %v", c, r.Verdict, err)
			continue
		}
		advises := func(reason string) bool { return strings.Contains(reason, advice) }
		if c.want != checker.Invalid && !strings.Contains(text, advice) ||
			slices.ContainsFunc(r.Reasons, advises) != (c.want == checker.Unknown) {
			t.Errorf("%+v: %q\n%s", c, r.Reasons, text)
		}
		got := take(t, "2", o, replaying(r)).grades.Verdict() // it misses the target
		if (got == checker.Invalid) != (c.want == checker.Invalid) {
			t.Errorf("%+v: a challenge with this test is %s", c, got)
		}
	}
}

// Under the name maelstrom, a busy machine gets a note and does not change the exit code.
func TestStarvationKeepsMaelstromsVerdict(t *testing.T) {
	t.Parallel()
	const flags = "-n n0 -n n1 --concurrency 2n --rate 100 --time-limit 1 --seed 7"
	r, text, err := run(t, "mute", maelstromOptions(t, flags), starveIn(loadPhase))
	if err != nil || r.Verdict != checker.Invalid ||
		!strings.Contains(text, "Note: the machine was too busy") {
		t.Errorf("a mute node is %s, %v\n%s", r.Verdict, err, text)
	}
	_, _, err = run(t, "late-init", maelstromOptions(t, flags), starveIn(startPhase))
	if !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("a late init_ok must leave no verdict, but the error is %v", err)
	}
}

// maelraft check downgrades the anomalies that the test has downgraded.
func TestCheckKeepsDowngrade(t *testing.T) {
	t.Parallel()
	o := toyOptions(t, 0.2)
	o.Workload, o.Rate, o.NodeCount = "g-counter", 20, 1
	r, _, err := run(t, "mute", o, starveIn(loadPhase, finalPhase))
	if err != nil || r.Verdict != checker.Unknown || r.Checked.Strict.Verdict != checker.Invalid {
		t.Fatalf("%s, %+v, %v", r.Verdict, r.Checked.Strict, err)
	}
	if checked := checkPath(t, r.Store); exit.Code(checked.Verdict) != exit.Unknown {
		t.Errorf("%+v", checked)
	}
}

// A busy machine excuses a missed target only in the test that has measured it. maelraft check
// agrees with the challenge.
func TestCheckKeepsDowngradeOfChallenge(t *testing.T) {
	t.Parallel()
	for busyTest, want := range []checker.Verdict{checker.Unknown, checker.Invalid} {
		var results []Result
		for i := range 2 {
			prepare := starveIn()
			if i == busyTest {
				prepare = starveIn(loadPhase)
			}
			r, _ := mustRun(t, "none", toyOptions(t, 0.2), prepare)
			results = append(results, r)
		}
		x := take(t, "3d", toyOptions(t, 1), replaying(results...))
		if x.err != nil || x.grades.Verdict() != want {
			t.Fatalf("test %d was busy: %s, %v", busyTest, x.grades.Verdict(), x.err)
		}
		for _, r := range results {
			if code := exit.Code(checkPath(t, r.Store).Verdict); code != exit.Code(want) {
				t.Errorf("test %d was busy: exit code %d", busyTest, code)
			}
		}
	}
}

// A busy machine excuses a stage only if slowness can cause what the stage has missed.
func TestBusyMachineExcusesOnlySlownessInAStage(t *testing.T) {
	t.Parallel()
	crash := func(n *sketch) { n.after(time.Second, func() { n.status = 1 }) }
	greet := func(n *sketch) { n.every(time.Second, func() { n.tellPeers("hello", nil) }) }
	for name, c := range map[string]struct {
		nodes process.Launcher
		want  checker.Verdict
	}{
		"late votes":          {launchPlainRaft("", 150*time.Millisecond, 1), checker.Unknown},
		"no election timer":   {launchSketch(func(*sketch) {}), checker.Invalid},
		"a crash":             {launchSketch(crash), checker.Invalid},
		"unreadable messages": {launchSketch(greet), checker.Invalid},
	} {
		o := toyOptions(t, 1).With(Flags{Bin: otherProgram(t), Latency: 400, TimeLimit: 30})
		x := take(t, "raft-election", o, toys(t, using(c.nodes), starveIn(loadPhase)), "--time-limit")
		if got := x.grades.Verdict(); got != c.want || x.results[0].Busy == "" {
			t.Errorf("%s: %s, on a machine with %q\n%s", name, got, x.results[0].Busy, x.text)
		}
	}
}
