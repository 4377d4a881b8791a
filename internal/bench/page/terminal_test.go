package page

import (
	"fmt"
	"strings"
	"testing"

	"maelraft/internal/base/printable"
	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/cluster/stderr"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/summary"
	"maelraft/internal/bench/terminal"
)

func TestNoShareOfZeroRequests(t *testing.T) {
	t.Parallel()
	b, r := &strings.Builder{}, result.Result{Workload: "lin-kv"}
	r.Figures.Operations.Total, r.Figures.Messages.Servers.Sent = 4, 8
	r.Figures.Messages.ServersByType = map[string]int{"vote": 8}
	terminal.NewPrinter(b, false).Details(r)
	text := fmt.Sprint(b, tiles(r))
	for _, share := range []string{
		"of the 0", "0 of 0", "0.00 ok", "0.00 served", "0.00 per ok", "vote 0.00",
	} {
		if strings.Contains(text, share) {
			t.Errorf("%q is in:\n%s", share, text)
		}
	}
}

func TestStrictFailureNamesTheFlag(t *testing.T) {
	t.Parallel()
	for _, official := range []checker.Verdict{checker.Valid, checker.Unknown, checker.Invalid} {
		s := raftStory()
		s.Result.Verdict, s.Result.Strict = checker.Invalid, checker.Invalid
		s.Result.Official = official
		var page strings.Builder
		if err := fillPage(&page, s); err != nil {
			t.Fatal(err)
		}
		header, _, _ := strings.Cut(page.String(), "</header>")
		var printed strings.Builder
		terminal.NewPrinter(&printed, false).Conclude(s.Result, summary.AnswerOf(s.Result))
		for _, text := range []string{printed.String(), header} {
			named, alone := strings.Contains(text, "--maelstrom-quirks"), strings.Contains(text,
				"rules alone")
			if named != (official != checker.Invalid) || alone != (official == checker.Valid) {
				t.Errorf("officially %s: names the flag: %v; says alone: %v", official, named,
					alone)
			}
		}
	}
}

func TestCrashKeepsWhatMattersOfStderr(t *testing.T) {
	log := strings.Repeat("Sent "+strings.Repeat("x ", 60)+"\n", 100)
	library := strings.Repeat("lib.Run()\n\t/mod/lib@v1.0.0/run.go:7\n", 100)
	for _, c := range []struct{ end, shown, summary string }{
		{
			"panic: no\nmain.f()\n\t/app/main.go:15\n" + library, "/app/main.go:15",
			"go:15: panic: no",
		},
		{"panic: no\n\t/app/main.go:15\n" + log + "disk full\n", "go:15: panic: no", "disk full"},
		{"no handler\ngiving up\n", "no handler", "giving up"},
	} {
		var tail stderr.Tail
		fmt.Fprint(&tail, log+c.end)
		f := result.Finding{
			Text: "n0 ended.\n" + strings.Join(tail.Quote().Strings(), "\n"), Quoted: tail.Quote(),
			Verdict: checker.Unknown,
		}
		s := counterStory()
		s.Result.Findings = []result.Finding{f}
		out := &struct {
			strings.Builder
			printable.Screen
		}{Columns: 80, Rows: 24}
		terminal.NewPrinter(out, false).Answer(summary.AnswerOf(s.Result))
		screen := out.String()
		if !strings.Contains(screen, c.shown) || !strings.Contains(screen, c.summary) {
			t.Errorf("want %q and %q:\n%s", c.shown, c.summary, screen)
		}
		if page, _, _ := strings.Cut(pageText(t, s), "<script"); !strings.Contains(page, c.shown) {
			t.Errorf("the page lacks %q", c.shown)
		}
		if !strings.HasSuffix(f.Summary(), c.summary) {
			t.Errorf("the summary is %q", f.Summary())
		}
	}
}
