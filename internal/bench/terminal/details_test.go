package terminal

import (
	"strings"
	"testing"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/evidence"
	"maelraft/internal/bench/result"
)

// The checker's output omits redundant lines, and lists each cause of an anomaly name separately.
func TestCheckerOutput(t *testing.T) {
	t.Parallel()
	r := checker.Result{
		Official: checker.Reading{Verdict: checker.Valid}, Strict: checker.Reading{Verdict: checker.Valid},
		Figures: []checker.Figure{
			{Name: "attempt-count", Value: 7},
			{Name: "lost-count"},
			{Name: "stable-latency 0.5", Value: 0, Unit: "ms"},
			{Name: "stable-latency 1", Value: 14.5, Unit: "ms"},
			{Name: "lost-latency 0", Value: 3, Unit: "ms"},
			{Name: "lost-latency 0.99", Value: 7, Unit: "ms"},
			{Name: "reads of a node per second", Value: 2.50000444},
		},
	}
	const figures = "    attempt-count: 7, reads of a node per second: 2.5\n    stable-latency: median 0 ms, max 14.5 ms\n" +
		"    lost-latency: min 3 ms, p99 7 ms\n"
	check := func(want string) {
		t.Helper()
		b := &strings.Builder{}
		WriteChecked(b, r, false)
		if b.String() != want {
			t.Errorf("got\n%s\nwant\n%s", b, want)
		}
	}
	check("Checker: no anomalies found\n" + figures)
	for _, meaning := range []string{"It is so.", "It is so.", "Or so."} {
		r.Strict.Add(checker.Anomaly{Name: "odd", Meaning: meaning})
	}
	check("Checker: no anomalies found by Maelstrom's rules, anomalies found by the strict rules\n" + figures +
		"    odd, 3 times: It is so.\n    odd, in another way: Or so.\n")
}

// After a single fault, the output says how to get more.
func TestSingleFaultHint(t *testing.T) {
	t.Parallel()
	for faults, want := range map[int]bool{0: false, 1: true, 2: false} {
		b, r := &strings.Builder{}, result.Result{}
		r.Figures.Outages.Cuts = faults
		if reportFaults(b, r); strings.Contains(b.String(), "Faults: 1 (a shorter --nemesis-interval") != want {
			t.Errorf("%d:\n%s", faults, b)
		}
	}
}

func TestErrorNamedCrashIsExplained(t *testing.T) {
	t.Parallel()
	for count := range 2 {
		b, r := &strings.Builder{}, result.Result{}
		r.Figures.Code13 = count
		reportOperations(b, r)
		if strings.Contains(b.String(), "Maelstrom's name for error 13") != (count > 0) {
			t.Error(b)
		}
	}
}

func TestMaelstromsReportHasTheEvidence(t *testing.T) {
	const line = "n0 printed on stderr: node.rb:3: no"
	r := result.Result{
		Verdict: checker.Invalid, Findings: []result.Finding{{Evidence: evidence.Remarks(line)}},
	}
	var text strings.Builder
	if NewPrinter(&text, false).DetailsMaelstrom(r, "{}"); !strings.Contains(text.String(), line) {
		t.Error(text.String())
	}
}
