package bench

import (
	"strings"
	"testing"

	"maelraft/internal/base/printable"
	"maelraft/internal/bench/figures"
	"maelraft/internal/bench/raft/raftcheck"
	"maelraft/internal/bench/terminal"
	"maelraft/internal/bench/virtual"
	"maelraft/internal/bench/virtual/search"
)

func TestCoverageFitsTheScreen(t *testing.T) {
	o := search.Outcome{
		Clusters: 2000, Actions: 1_000_000, Served: 20_000,
		Elections: 10_000, Commits: 20_000,
	}
	o.Unserved = figures.Unserved{
		Count: 9000, Of: 29_000, Errors: []figures.ErrorCount{{Code: 11, Count: 8000}},
	}
	c := o.Coverage(search.Config{})
	c.CalmPassed = 1000
	const why = "the membership changed, and with it the nodes that form a majority"
	for n := range len(raftcheck.RuleNames()) {
		c.Gaps = append(c.Gaps,
			search.Gap{Rules: raftcheck.RuleNames()[:4+n%10], Clusters: 1000, Why: why})
	}
	var text strings.Builder
	sayCoverage(terminal.NewPrinter(&text, false), o, c, virtual.MaxDrift)
	screen := printable.Screen{Columns: 80, Rows: 24}
	const verdictAndPrompt = 3
	summary := screen.Fit(strings.TrimSpace(text.String())) + "\n"
	if screen.Height(summary)+verdictAndPrompt > screen.Rows {
		t.Errorf("the summary is too long:\n%s", summary)
	}
	for _, want := range []string{
		"Not checked in 1000 of 2000 clusters: ", why, "more reasons", "8000 got error 11",
	} {
		if !strings.Contains(text.String(), want) {
			t.Errorf("%q is missing:\n%s", want, summary)
		}
	}
}
