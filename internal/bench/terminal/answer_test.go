package terminal

import (
	"slices"
	"strings"
	"testing"

	"maelraft/internal/base/printable"
	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/figures"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/summary"
)

// fakeTerminal records what is written to a terminal of some size.
type fakeTerminal struct {
	strings.Builder
	printable.Screen
}

func newFakeTerminal(t *testing.T, columns, rows int) *fakeTerminal {
	t.Setenv("NO_COLOR", "1")
	return &fakeTerminal{Columns: columns, Rows: rows}
}

// kept returns the lines that were not overwritten.
func (f *fakeTerminal) kept() (lines []string) {
	for line := range strings.Lines(f.String()) {
		lines = append(lines, strings.TrimSuffix(line[strings.LastIndex(line, "\r")+1:], "\n"))
	}
	return lines
}

func longAnswer() summary.Answer {
	a := summary.Answer{
		Verdict: checker.Invalid, Report: "store/latest/report.html",
		Repeat: "maelraft test" + strings.Repeat(" --rate 100", 8),
		Finding: result.Finding{
			Name: "lost", Text: "It is gone.", Advice: strings.Repeat("Retry. ", 30) + "Done.",
		},
	}
	a.Finding.Evidence = sentences(12, 69)
	return a
}

func TestAnswerFitsTheScreen(t *testing.T) {
	for _, size := range [][2]int{{80, 24}, {60, 20}, {200, 20}} {
		terminal := newFakeTerminal(t, size[0], size[1])
		NewPrinter(terminal, false).Answer(longAnswer())
		rows := terminal.kept()[1:]
		text := strings.Join(rows, "\n")
		isWide := func(row string) bool { return printable.Width(row) > size[0] }
		if len(rows) >= size[1] || slices.ContainsFunc(rows, isWide) || rows[0] != "Result: INVALID" {
			t.Errorf("%v:\n%s", size, text)
		}
		for _, want := range []string{
			"lost: It is gone.", "step0", "more lines in the report", "Done.\nReport: store", "\nRepeat: ",
		} {
			if !strings.Contains(text, want) {
				t.Errorf("%v: %q is not in\n%s", size, want, text)
			}
		}
	}
}

// Neither a long story nor many calls push a request or its reply off the screen.
func TestAnswerKeepsTheOperationsMessages(t *testing.T) {
	f := longAnswer().Finding
	f.Evidence = slices.Concat(f.Evidence, f.Evidence, transcribed("add", 10), transcribed("read", 10))
	terminal := newFakeTerminal(t, 80, 24)
	r := result.Result{Verdict: checker.Invalid, Findings: []result.Finding{f}}
	NewPrinter(terminal, false).Answer(summary.AnswerOf(r))
	for _, want := range []string{"step0", "n0  add", "call0", "add_ok", "n0  read", "read_ok"} {
		if len(terminal.kept()) > 24 || !strings.Contains(terminal.String(), want) {
			t.Errorf("want %q on one screen:\n%s", want, terminal.String())
		}
	}
}

func TestPipeGetsTheWholeAnswer(t *testing.T) {
	t.Parallel()
	var pipe strings.Builder
	a := longAnswer()
	NewPrinter(&pipe, false).Answer(a)
	want := a.Finding.Evidence[11].String() + "\n  " + a.Finding.Advice + "\nReport: " + a.Report +
		"\nRepeat: " + a.Repeat + "\n" + LineInvalid + "\n"
	if !strings.HasSuffix(pipe.String(), want) {
		t.Error(pipe.String())
	}
}

// A run without a verdict has no closing line, and the last line of a traceback survives the cut.
func TestAnswerKeepsTheEndOfATraceback(t *testing.T) {
	terminal := newFakeTerminal(t, 80, 24)
	text := "n0 ended\n" + strings.Repeat("  File x\n", 40) + "KeyError: 0"
	NewPrinter(terminal, false).Answer(summary.Answer{Finding: result.Finding{Text: text}})
	rows := terminal.kept()[1:]
	if len(rows) != 23 || rows[0] != "Result: NO VERDICT" || rows[22] != "    KeyError: 0" {
		t.Error(terminal.String())
	}
}

// However many faults a valid test has, the screen keeps its first line. A pipe gets every event.
func TestValidTestFitsOneScreen(t *testing.T) {
	r := result.Result{Verdict: checker.Valid, Store: "store"}
	r.Figures.Operations = figures.Counts{Total: 10, OK: 4, Fail: 5, Info: 1, Served: 7}
	r.Figures.Latency, r.Figures.Messages.Servers.Sent = map[string]figures.Quantiles{"read": {}}, 5
	a := summary.AnswerOf(r)
	a.Repeat = longAnswer().Repeat
	terminal, pipe := newFakeTerminal(t, 80, 24), &strings.Builder{}
	for _, p := range []*Printer{NewPrinter(terminal, false), NewPrinter(pipe, false)} {
		for i := range 50 {
			p.Event("fault %d", i)
		}
		p.Conclude(r, a)
	}
	rows := terminal.kept()
	if len(rows)+promptRows > 24 || rows[0] != "fault 0" || !strings.Contains(terminal.String(), "fault 49") {
		t.Error(strings.Join(rows, "\n"))
	}
	if want := "  4 ok, 3 refused (no such key, cas mismatch), 2 unserved, 1 unknown"; !slices.Contains(rows, want) {
		t.Error(strings.Join(rows, "\n"))
	}
	if text := pipe.String(); strings.Count(text, "fault ") != 50 || !strings.Contains(text, "ok-fraction") {
		t.Error(text)
	}
}

func TestLenientTestFitsOneScreen(t *testing.T) {
	r := result.Result{Store: "store"}
	r.Figures.Operations = figures.Counts{Total: 10, OK: 10, Served: 10}
	const released = "a peer's message was held until init_ok, whereas Maelstrom delivers it at " +
		"once; 'maelraft maelstrom test' has no such leniency"
	r.Conclude(result.CausesOf([]string{released}, checker.Unknown, checker.Valid))
	a := summary.AnswerOf(r)
	a.Repeat = longAnswer().Repeat
	terminal := newFakeTerminal(t, 80, 24)
	p := NewPrinter(terminal, false)
	for i := range 50 {
		p.Event("fault %d", i)
	}
	p.Conclude(r, a)
	rows := terminal.kept()
	if len(rows)+promptRows > 24 || !slices.Contains(rows, "  "+summary.LeniencyNote(r.Causes)) {
		t.Error(strings.Join(rows, "\n"))
	}
}

func TestDetailsHaveTheOtherAdvice(t *testing.T) {
	t.Parallel()
	text := terminalText(result.Result{Verdict: checker.Invalid, Findings: []result.Finding{
		{Name: "lost", Advice: "Retry."}, {Name: "stale", Text: "It is old.", Advice: "Write first."},
	}})
	if strings.Count(text, "Retry.") != 1 || !strings.Contains(text, "stale: It is old.\n    Write first.\n") {
		t.Error(text)
	}
}
