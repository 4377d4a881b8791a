package report

import (
	"fmt"
	"strings"
	"testing"

	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/internal/stderr"
)

func TestCrashKeepsWhatMattersOfStderr(t *testing.T) {
	log := strings.Repeat("Sent "+strings.Repeat("x ", 60)+"\n", 100)
	library := strings.Repeat("lib.Run()\n\t/mod/lib@v1.0.0/run.go:7\n", 100)
	for _, c := range []struct{ end, shown, summary string }{
		{"panic: no\nmain.f()\n\t/app/main.go:15\n" + library, "/app/main.go:15", "go:15: panic: no"},
		{"no handler\ngiving up\n", "no handler", "giving up"},
	} {
		var tail stderr.Tail
		fmt.Fprint(&tail, log+c.end)
		f := Finding{Text: "n0 ended.\n" + strings.Join(tail.Quote(), "\n"), Verdict: checker.Unknown}
		terminal := newFakeTerminal(t, 80, 24)
		NewPrinter(terminal, false).Answer(Answer{Finding: f})
		screen := terminal.String()
		if !strings.Contains(screen, c.shown) || strings.HasSuffix(screen, "run.go:7\n") {
			t.Errorf("want %q, and no frame of a library at the end:\n%s", c.shown, screen)
		}
		s := counterStory()
		s.Result.Findings = []Finding{f}
		if page, _, _ := strings.Cut(pageText(t, s), "<script"); !strings.Contains(page, c.shown) {
			t.Errorf("the page lacks %q", c.shown)
		}
		if !strings.HasSuffix(f.Summary(), c.summary) {
			t.Errorf("the summary is %q", f.Summary())
		}
	}
}
