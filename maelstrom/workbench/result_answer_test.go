package workbench

import (
	"context"
	"io"
	"regexp"
	"strings"
	"testing"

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
	_, text, err := run(t, "none", o)
	want := regexp.MustCompile(`(?s) is the new leader.* s  cut n\d \(the leader\) off.* s  healed` +
		`.*\nResult: VALID\n  \d+ of \d+ requests were not served; [^\n]*` +
		`\nReport: \S+\nRepeat: bin/maelraft test [^\n]*--seed 7[^\n]*\nEverything`)
	if err != nil || !want.MatchString(text) {
		t.Errorf("%v\n%s", err, text)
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
