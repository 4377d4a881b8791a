package workbench

import (
	"context"
	"fmt"
	"io"
	"regexp"
	"strings"
	"testing"
	"time"

	"maelraft/maelstrom/internal/base/printable"
	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/faults"
	"maelraft/maelstrom/workbench/report"
)

func TestOutputTellsFaultsAndEndsWithTheAnswer(t *testing.T) {
	t.Parallel()
	o := toyOptions(t, 2)
	o.Nemesis, o.NemesisInterval, o.WatchLeader = faults.LeaderCut, 0.7, watchOn
	o.caller.program = programName("bin/maelraft")
	r, text, err := run(t, "none", o)
	want := regexp.MustCompile(`(?s) s  cut n\d \(the leader\) off.* s  healed` +
		`.*\nResult: VALID\n  Withstood 1 fault \(leader-cut\) and \d+ dropped messages, [^\n]*` +
		`\n  Writes stopped for up to \d+ ms [^\n]*` +
		`\n  \d+ of \d+ requests were not served; [^\n]*` +
		`\nReport: \S+\nRepeat: bin/maelraft test [^\n]*--seed 7[^\n]*\nEverything`)
	if err != nil || !want.MatchString(text) {
		t.Errorf("%v\n%s", err, text)
	}
	wantInAnswer(t, text, fmt.Sprintf("up to %.0f ms", r.Figures.Outages.LongestMS))
}

// The time of the poll that finds a new leader would contradict the time of the failover.
func TestNewLeaderIsToldWithoutATime(t *testing.T) {
	t.Parallel()
	takeTurns := func(n *sketch) {
		echoAtOnce(n)
		term := 1
		n.after(time.Second, func() { term++ })
		n.on["status"] = func(m letter) {
			role := "follower"
			if n.id == fmt.Sprint("n", term) {
				role = "leader"
			}
			n.ok(m, fields{"role": role, "term": term})
		}
	}
	o := with(toyOptions(t, 2), Options{Workload: "echo", WatchLeader: watchOn})
	_, text := mustRun(t, "take turns", o, using(launchSketch(takeTurns)))
	told := regexp.MustCompile(`.*new leader.*`).FindAllString(text, -1)
	if len(told) != 1 || strings.TrimSpace(told[0]) != "n2 is the new leader, in term 2" {
		t.Errorf("%q", told)
	}
}

// The correct results of a challenge do not make its answer valid if it misses a target.
func TestMissedTargetIsTheFinding(t *testing.T) {
	t.Setenv("NO_COLOR", "1")
	x := challengeRunner{DefaultOptions(), nil, func(context.Context, Options, io.Writer) (Result, error) {
		r := Result{command: "maelraft test --challenge 3d"}
		r.Official, r.Strict, r.Verdict = checker.Valid, checker.Valid, checker.Valid
		r.Figures.Operations.Total, r.Figures.ServersPerInvocation = 1, 46.4
		r.Checked.Figures = []checker.Figure{{Name: "stable-latency 0.5"}, {Name: "stable-latency 1"}}
		return r, nil
	}}
	terminal := &struct {
		strings.Builder
		printable.Screen
	}{Screen: printable.Screen{Columns: 80, Rows: 24}}
	code, err := x.runChallenges(t.Context(), "3d", terminal)
	const want = "\nResult: INVALID\n  Missed: messages per operation: 46.4; the target is below 30\n"
	if text := terminal.String(); err != nil || code != ExitInvalid || !strings.Contains(text, want) ||
		!strings.HasSuffix(text, "\nRepeat: maelraft test --challenge 3d\n"+report.LineInvalid+"\n") {
		t.Errorf("%d, %v\n%s", code, err, text)
	}
}
