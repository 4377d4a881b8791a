package report

import (
	"fmt"
	"strings"
	"testing"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/cluster/stderr"
)

func TestCrashKeepsWhatMattersOfStderr(t *testing.T) {
	log := strings.Repeat("Sent "+strings.Repeat("x ", 60)+"\n", 100)
	library := strings.Repeat("lib.Run()\n\t/mod/lib@v1.0.0/run.go:7\n", 100)
	for _, c := range []struct{ end, shown, summary string }{
		{"panic: no\nmain.f()\n\t/app/main.go:15\n" + library, "/app/main.go:15", "go:15: panic: no"},
		{"panic: no\n\t/app/main.go:15\n" + log + "disk full\n", "go:15: panic: no", "disk full"},
		{"no handler\ngiving up\n", "no handler", "giving up"},
	} {
		var tail stderr.Tail
		fmt.Fprint(&tail, log+c.end)
		f := Finding{Text: "n0 ended.\n" + strings.Join(tail.Quote(), "\n"), Verdict: checker.Unknown}
		s := counterStory()
		s.Result.Findings = []Finding{f}
		terminal := newFakeTerminal(t, 80, 24)
		NewPrinter(terminal, false).Answer(s.Result.Answer())
		screen := terminal.String()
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

func TestMaelstromsReportHasTheEvidence(t *testing.T) {
	const line = "n0 printed on stderr: node.rb:3: no"
	r := Result{Verdict: checker.Invalid, Findings: []Finding{{Evidence: []string{line}}}}
	var text strings.Builder
	if NewPrinter(&text, false).DetailsMaelstrom(r, "{}"); !strings.Contains(text.String(), line) {
		t.Error(text.String())
	}
}
