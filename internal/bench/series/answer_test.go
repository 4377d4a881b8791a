package series

import (
	"context"
	"io"
	"strings"
	"testing"

	"maelraft/internal/base/printable"
	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/judge"
	"maelraft/internal/bench/options"
	"maelraft/internal/bench/raft/course"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/series/exit"
	"maelraft/internal/bench/store"
	"maelraft/internal/bench/summary"
	"maelraft/internal/bench/terminal"
	"maelraft/internal/bench/workload/linkv"
)

// The correct results of a challenge do not make its answer valid if it misses a target.
func TestMissedTargetIsTheFinding(t *testing.T) {
	t.Setenv("NO_COLOR", "1")
	x := challengeRunner{
		plain(), nil,
		func(context.Context, options.Request, io.Writer) (store.Result, error) {
			r := store.Result{Command: "maelraft test --challenge 3d"}
			r.Official, r.Strict, r.Verdict = checker.Valid, checker.Valid, checker.Valid
			r.Figures.Operations.Total, r.Figures.ServersPerInvocation = 1, 46.4
			r.Checked.Figures = []checker.Figure{
				{Name: "stable-latency 0.5"},
				{Name: "stable-latency 1"},
			}
			return r, nil
		},
	}
	screen := &struct {
		strings.Builder
		printable.Screen
	}{Columns: 80, Rows: 24}
	code, err := x.runChallenges(t.Context(), "3d", screen)
	const want = "\nResult: INVALID\n  Missed: messages per operation: 46.4; the target is " +
		"below 30\n"
	if text := screen.String(); err != nil || code != exit.Invalid ||
		!strings.Contains(text, want) ||
		!strings.HasSuffix(text,
			"\nRepeat: maelraft test --challenge 3d\n"+terminal.LineInvalid+"\n") {
		t.Errorf("%d, %v\n%s", code, err, text)
	}
}

func TestAnswerOfAStageCountsTheHintsThatItOmits(t *testing.T) {
	t.Parallel()
	g := Stage{Checks: course.Checks{{Name: "missed"}}, Hints: []string{"a", "b", "c"}}
	got := challengeRunner{}.stageAnswer(g, nil).Finding.Advice
	if want := "a\nb\n(1 more hint above)"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

// A pass counts the requests of all tests, and a failure those of the test that it reports.
func TestSeriesCountsUnservedRequests(t *testing.T) {
	t.Parallel()
	var passed store.Result
	passed.Conclude(nil)
	passed.Store = "store"
	passed.Unserved = judge.CountUnserved(&history.History{Ops: []*history.Op{
		{Operation: &linkv.Read{}, Node: "n1", Outcome: history.OK},
		{Operation: &linkv.Read{}, Node: "n1", Outcome: history.Info, Code: history.Timeout},
	}})
	x, out, g := challengeRunner{}, &strings.Builder{}, Stage{Name: "stage", verdict: checker.Valid}
	g.Answer = x.stageAnswer(g, []store.Result{passed, passed})
	err := x.conclude(out, "raft", Grades{g, g}, "")
	if err != nil || !strings.Contains(out.String(), "stage: 2 of 4 requests were not served") {
		t.Error(err, out)
	}

	failed := passed
	failed.Conclude(result.CausesOf([]string{"a reason"}, checker.Invalid, checker.Invalid))
	g = Stage{verdict: checker.Invalid, Checks: course.Checks{{}}}
	for _, a := range []summary.Answer{
		scoreOf(challenge{}, failed, failed).answer(),
		x.stageAnswer(g, []store.Result{failed, failed}),
	} {
		if !strings.Contains(strings.Join(a.Notes, " "), "got no reply in time: 1 at n1.") {
			t.Errorf("the notes of a series are %q", a.Notes)
		}
	}
}
