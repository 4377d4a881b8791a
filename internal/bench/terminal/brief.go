package terminal

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"maelraft/internal/base/printable"
	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/figures"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/result/subject"
	"maelraft/internal/bench/summary"
)

// summarize prints the few lines that a terminal gets in place of the details. It leaves out the
// measurements that would push the start of a valid test off the screen.
func (p *Printer) summarize(r result.Result, a summary.Answer) {
	if p.quiet {
		return
	}
	var lines, measurements []string
	if r.HasFigures() {
		outcomes := summary.DescribeEnds(r.Figures.Operations,
			"refused (no such key, cas mismatch)")
		lines = []string{operationsLine(r.Figures), "  " + outcomes}
		measurements = []string{latencyLine(r.Figures), messagesLine(r.Figures)}
	}
	last := slices.Concat(scenarioLines(r.Scenarios), []string{basisLine(r)}, raftWarning(r))
	for _, line := range measurements {
		all := strings.Join(slices.Concat([]string{""}, lines, []string{line}, last), "\n")
		if line != "" && (r.Verdict != checker.Valid || p.fits(all, height(a, p.screen()))) {
			lines = append(lines, line)
		}
	}
	text := strings.Join(slices.Concat(lines, last), "\n")
	if r.Verdict == checker.Valid && summary.Remarks(r) != nil &&
		!p.fits(text, height(a, p.screen())) {
		// The answer's remarks on the requests take the place of the outcomes.
		text = strings.Join(slices.Concat(lines[:min(len(lines), 1)], last), "\n")
	}
	if r.Verdict != checker.Valid || p.fits("\n"+text, height(a, p.screen())) {
		text = "\n" + text // otherwise a note in the answer needs this row
	}
	p.line(text)
}

func latencyLine(f figures.Figures) string {
	var parts []string
	for _, name := range slices.Sorted(maps.Keys(f.Latency)) {
		parts = append(parts, printable.Sprintf("%s %.1f ms", name, f.Latency[name].P50))
	}
	if len(parts) == 0 {
		return ""
	}
	return "Median latency: " + strings.Join(parts, ", ")
}

func messagesLine(f figures.Figures) string {
	if f.Messages.Uncounted || f.Messages.Servers.Sent == 0 {
		return ""
	}
	return fmt.Sprintf("Messages between nodes: %d (%.2f per operation)",
		f.Messages.Servers.Sent, f.ServersPerInvocation)
}

// scenarioLines counts the scenarios, and names those that were not reached.
func scenarioLines(all []result.Scenario) (lines []string) {
	if len(all) == 0 {
		return nil
	}
	for _, s := range all {
		if !s.Reached {
			lines = append(lines, printable.Sprintf("  %s: %s", s.Name, s.Outcome()))
		}
	}
	count := fmt.Sprintf("Scenarios: %d of %d reached", len(all)-len(lines), len(all))
	return append([]string{count}, lines...)
}

// basisLine counts what each check has found.
func basisLine(r result.Result) string {
	reading, _ := result.Readings(r.Checked, r.Quirks)
	anomalies := 0
	for _, n := range reading.Counts {
		anomalies += n
	}
	history := printable.Count(anomalies, "anomaly", "anomalies")
	if reading.Verdict == checker.Unknown {
		history = "an inconclusive history"
	}
	text := fmt.Sprintf("Verdict based on: %s, %s", history,
		printable.Count(r.ViolationCount, "protocol violation", "protocol violations"))
	if r.MaxOutage > 0 && r.Figures.LongestOutage.Length >= r.MaxOutage {
		text += ", an outage beyond the limit"
	}
	if r.Raft != nil && (r.Raft.Counts || failsByRaft(r)) {
		checked, broken := tally(r.Raft)
		text += fmt.Sprintf(", %d of %d Raft rules broken", broken, checked)
	}
	return text
}

// failsByRaft reports whether a broken rule of Raft makes the test invalid.
func failsByRaft(r result.Result) bool {
	return slices.ContainsFunc(r.AllCauses(), func(c result.Cause) bool {
		return c.About().Kind == subject.Raft && c.Verdict(r.Quirks) == checker.Invalid
	})
}

// raftWarning names the first broken rule of Raft, if none counts for the verdict.
func raftWarning(r result.Result) []string {
	if r.Raft == nil || r.Raft.Counts || len(r.Raft.Findings) == 0 || failsByRaft(r) {
		return nil
	}
	f := r.Raft.CausesFirst()[0]
	why := cmp.Or(f.Warning, "Maelstrom does not check it")
	return []string{printable.Sprintf("WARN Raft's rule %s is broken, but %s.", f.Title(), why)}
}
