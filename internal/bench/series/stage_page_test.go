package series

import (
	"context"
	"io"
	"testing"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/options"
	"maelraft/internal/bench/raft/course"
	"maelraft/internal/bench/report"
	"maelraft/internal/bench/store"
)

func TestPageOfAFailedStageHasItsVerdictAndHint(t *testing.T) {
	t.Parallel()
	for _, verdict := range []checker.Verdict{checker.Valid, checker.Unknown, checker.Invalid} {
		var page report.Story
		x := challengeRunner{opts: plain()}
		x.run = func(_ context.Context, o options.Request, _ io.Writer) (r store.Result, _ error) {
			r.Scenarios = []report.Scenario{{Name: "split-vote", Unreadable: "no term"}}
			r.Conclude(report.CausesOf([]string{"no scenario was reached"}, verdict, verdict))
			page = o.Added.Narrate(report.Story{Result: r.Result})
			return r, nil
		}
		s := course.Stages[0]
		checks, results, _ := x.runStage(t.Context(), s, report.NewPrinter(io.Discard, true))
		hint, shown := s.Hints(checks, results[0].Result)[0], page.Result.FirstFinding()
		if page.Result.Verdict != checker.Invalid || shown.Advice != hint {
			t.Errorf("%s: the page is %s, with %+v", verdict, page.Result.Verdict, shown)
		}
		if results[0].FirstFinding().Advice != "" {
			t.Errorf("%s: the page has changed the result", verdict)
		}
	}
}
