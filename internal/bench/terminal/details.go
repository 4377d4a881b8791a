package terminal

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"text/tabwriter"

	"maelraft/internal/base/printable"
	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/cluster/load"
	"maelraft/internal/bench/faults"
	"maelraft/internal/bench/figures"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/result/wording"
	"maelraft/internal/bench/summary"
)

// The last line of the output. The texts are Maelstrom's, because scripts match them.
const (
	LineValid   = "Everything looks good! ヽ(‘ー`)ノ"
	LineInvalid = "Analysis invalid! (ﾉಥ益ಥ）ﾉ ┻━┻"
	LineUnknown = "Errors occurred during analysis, but no anomalies found. ಠ~ಠ"
)

// maxMessageTypes is how many types of message the report lists.
const maxMessageTypes = 8

// Conclude prints what a test has measured and found, and then an answer. A terminal gets a summary
// in place of the details.
func (p *Printer) Conclude(r result.Result, a summary.Answer) {
	if p.Brief() {
		p.summarize(r, a)
	} else {
		p.Details(r)
	}
	p.Answer(a)
}

// Details prints all figures and findings of a test. The text is built with printable.Fprintf, so
// that no text from a node starts a line.
func (p *Printer) Details(r result.Result) {
	if p.quiet {
		return
	}
	var b strings.Builder
	reportScenarios(&b, r.Scenarios)
	if r.HasFigures() {
		reportOperations(&b, r)
		reportFaults(&b, r)
		reportFinals(&b, r.Finals)
		reportLatency(&b, r)
		reportMessages(&b, r)
	}
	reportVerdict(&b, r)
	p.line(strings.TrimRight(b.String(), "\n"))
}

// Verdict prints the last line.
func (p *Printer) Verdict(v checker.Verdict) { p.write(colorOf(v), closingLine(v)) }

func closingLine(v checker.Verdict) string {
	switch v {
	case checker.Valid:
		return LineValid
	case checker.Invalid:
		return LineInvalid
	default:
		return LineUnknown
	}
}

func colorOf(v checker.Verdict) printable.Color {
	switch v {
	case checker.Valid:
		return printable.Green
	case checker.Invalid:
		return printable.Red
	default:
		return printable.Yellow
	}
}

// table writes aligned rows; cells are separated by tabs.
func table(b *strings.Builder, rows func(row func(format string, args ...any))) {
	w := tabwriter.NewWriter(b, 0, 0, 2, ' ', 0)
	rows(func(format string, args ...any) {
		_, _ = fmt.Fprintf(w, "  %s\n", printable.Sprintf(format, args...))
	})
	_ = w.Flush() // writing to a strings.Builder cannot fail
}

func reportOperations(b *strings.Builder, r result.Result) {
	f := r.Figures
	printable.Fprintf(b, "\n%s\n", operationsLine(f))
	WriteCounts(b, f.Operations, f.ByFunction)
	if f.Code13 > 0 {
		fmt.Fprintln(b, `  ("crash" is Maelstrom's name for error 13: the outcome is unknown.)`)
	}
	served := "Served"
	if r.Workload == "lin-kv" {
		served += " (ok, or refused with error 20 or 22)"
	}
	printable.Fprintf(b, "%s: %s of all requests\n", served, percent(f.ServedShare))
	halted := ""
	if f.UnansweredHalted > 0 {
		halted = fmt.Sprintf(" (%d at nodes that were paused or killed)", f.UnansweredHalted)
	}
	printable.Fprintf(b, "  timed out after %v: %d%s; error 11 (unavailable): %d; "+
		"error 13 (crash): %d; Maelstrom's ok-fraction: %.3f\n",
		r.Patience, f.Unanswered, halted, f.Code11, f.Code13, f.OKShare)
}

// operationsLine returns the line from which scripts read the number of operations.
func operationsLine(f figures.Figures) string {
	return fmt.Sprintf("Operations: %d in %.1f s (%.1f per second)",
		f.Operations.Total, f.Seconds, summary.PerSecond(f))
}

// WriteCounts writes a table of operations. Each operation counts in one column after the total.
func WriteCounts(b *strings.Builder, all figures.Counts, byFunction map[string]figures.Counts) {
	table(b, func(row func(string, ...any)) {
		counts := func(name string, c figures.Counts, errors string) {
			row("%s\t%d\t%d\t%d\t%d\t%d\t%s", name, c.Total, c.OK, c.Refused(), c.Unserved(), c.Info, errors)
		}
		row("\ttotal\tok\trefused\tunserved\tunknown\terrors")
		for _, name := range slices.Sorted(maps.Keys(byFunction)) {
			counts(name, byFunction[name], errorList(byFunction[name].Errors))
		}
		counts("all", all, "")
	})
}

func errorList(errors map[string]int) string {
	var parts []string
	for _, name := range slices.Sorted(maps.Keys(errors)) {
		parts = append(parts, fmt.Sprintf("%s %d", name, errors[name]))
	}
	return strings.Join(parts, ", ")
}

func percent(x float64) string { return fmt.Sprintf("%.2f %%", 100*x) }

func reportFaults(b *strings.Builder, r result.Result) {
	f := r.Figures
	o := f.Outages
	printable.Fprintf(b, "\nLongest time without a served write "+
		"at a connected majority: %.0f ms\n", f.LongestOutage.MS())
	if f.NewLeaders > 0 {
		printable.Fprintf(b, "New leaders: %d\n", f.NewLeaders)
	}
	reportMembership(b, f.Membership)
	if o.Cuts == 0 {
		return
	}
	printable.Fprintf(b, "Faults: %d", o.Cuts)
	if o.Cuts == 1 && !r.Faults.Planned {
		fmt.Fprint(b, " (a shorter --nemesis-interval injects more)")
	}
	switch {
	case !r.HasLeader():
		fmt.Fprintln(b)
	case o.LeaderKnown == 0:
		fmt.Fprint(b, "; none began with a known leader\n")
	case o.LeaderLost == 0:
		printable.Fprintf(b,
			"; none of the %d with a known leader left a majority without a leader\n",
			o.LeaderKnown)
	default:
		printable.Fprintf(b, "; %d separated the leader from the majority\n", o.LeaderLost)
	}
	printable.Fprintf(b, "  writes with unknown outcome: %d", f.UnknownOutcomes)
	if o.NodesCutFromLeader > 0 {
		printable.Fprintf(b, ", %.2f for each of the %d times a node was cut off from the leader",
			f.UnknownPerNodeCut, o.NodesCutFromLeader)
	}
	fmt.Fprintln(b)
	reportKills(b, f.Kills)
}

// reportMembership writes the outcomes of the membership changes.
func reportMembership(b *strings.Builder, m *figures.Membership) {
	if m == nil {
		return
	}
	printable.Fprintf(b, "Membership: %s requested: %d done, %d refused, %d unknown",
		printable.Count(m.Asked, "change", "changes"), m.Done, m.Refused, m.Unknown)
	if len(m.Errors) > 0 {
		printable.Fprintf(b, " (%s)", errorList(m.Errors))
	}
	if len(m.Moves) > 0 {
		printable.Fprintf(b, "\n  done, by kind: %s", errorList(m.Moves))
	}
	printable.Fprintf(b, "\n  voter counts seen: %s; final voters: %s\n",
		strings.Trim(fmt.Sprint(m.Sizes), "[]"), strings.Join(m.Last, " "))
}

func reportLatency(b *strings.Builder, r result.Result) {
	f := r.Figures
	fmt.Fprintln(b, "\nLatency of served operations in ms, as seen by clients")
	table(b, func(row func(string, ...any)) {
		row("\tcount\tmean\tmedian\tp95\tp99\tmax")
		for _, l := range summary.LatencyRows(f) {
			row("%s\t%d\t%.1f\t%.1f\t%.1f\t%.1f\t%.1f", strings.TrimSpace(l.Name+" "+l.Where), l.Count, l.Mean, l.P50, l.P95, l.P99, l.Max)
		}
	})
}

func reportMessages(b *strings.Builder, r result.Result) {
	f := r.Figures
	if f.Messages.Uncounted {
		printable.Fprintf(b,
			"\nMessages between nodes: unknown, because not all nodes report them\n")
		return
	}
	lost := ""
	if f.Messages.Dropped > 0 {
		lost = fmt.Sprintf(" (%d lost to partitions)", f.Messages.Dropped)
	}
	printable.Fprintf(b, "\nMessages between nodes: %d%s; "+
		"per operation: %s invoked, %s ok, %s served\n",
		f.Messages.Servers.Sent, lost, summary.Ratio(f.ServersPerInvocation, f.Operations.Total),
		summary.Ratio(f.ServersPerOK, f.Operations.OK), summary.Ratio(f.ServersPerServed,
			f.Operations.Served))
	kinds := summary.LargestFirst(f.Messages.ServersByType)
	var parts []string
	for _, kind := range kinds[:min(len(kinds), maxMessageTypes)] {
		parts = append(parts, fmt.Sprintf("%.60s %.2f", kind, f.PerServedByType[kind]))
	}
	if len(parts) > 0 && f.Operations.Served > 0 {
		printable.Fprintf(b, "  per served operation: %s\n", strings.Join(parts, ", "))
	}
	if n := f.Messages.ForeignReplies; n > 0 {
		printable.Fprintf(b, "  note: %s came directly from a node other than the one asked; "+
			"client links have no delay, so latencies are understated\n",
			printable.Count(n, "reply", "replies"))
	}
	if n := f.Messages.SpoofedSources; n > 0 {
		printable.Fprintf(b, "  note: %s had a src other than the sender's ID, "+
			"so latencies and message counts may be understated\n",
			printable.Count(n, "message", "messages"))
	}
	for _, name := range slices.Sorted(maps.Keys(f.Messages.Services)) {
		if u := f.Messages.Services[name]; u.Requests > 0 {
			printable.Fprintf(b, "  service %s: %s; %s stale, by up to %s\n", name,
				printable.Count(u.Requests, "request", "requests"),
				printable.Count(u.Stale, "reply was", "replies were"),
				printable.Count(u.Oldest, "write", "writes"))
		}
	}
	if f.RouterLateWorstMS > 0 {
		printable.Fprintf(b,
			"  extra delay caused by the bench: mean %.2f ms, p99 %.1f ms, max %.1f ms\n",
			f.RouterLateMeanMS, f.RouterLateP99MS, f.RouterLateWorstMS)
	}
	if f.StoodStillMS > 0 {
		printable.Fprintf(b, "  note: the bench was not scheduled for %.0f ms (busy machine?); "+
			"this time does not count toward timeouts\n", f.StoodStillMS)
	}
	if f.ProcessorSum > 0 {
		printable.Fprintf(b, "CPU time per operation: %.2f ms (%s)\n",
			f.ProcessorSum, summary.ProcessorShares(f.Processor))
	}
}

func reportVerdict(b *strings.Builder, r result.Result) {
	printable.Fprintf(b, "\nProtocol: %s",
		printable.Count(r.ViolationCount, "violation", "violations"))
	if n := r.Figures.Messages.SilencedLines; n > 0 {
		printable.Fprintf(b, "; %s ignored",
			printable.Count(n, "line of a silenced node was", "lines of silenced nodes were"))
	}
	fmt.Fprintln(b)
	WriteChecked(b, r.Checked, r.Quirks)
	WriteRaft(b, r.Raft)
	for _, c := range r.AllCauses().Listed(r.Quirks) {
		printable.Fprintf(b, "%s: %s\n", summary.Label(c, r.Quirks, summary.Maelstrom), c.Text)
	}
	reportOtherAdvice(b, r)
	reportStalls(b, r.Stalls)
	reportStderr(b, r.Stderr)
	printable.Fprintf(b, "Verdict: %s; seed %d\n", countingVerdict(r), r.Seed)
	printable.Fprintf(b, "Files: %s\n", r.Store)
}

// reportOtherAdvice writes the findings after the first that have advice. The answer has the first.
func reportOtherAdvice(b *strings.Builder, r result.Result) {
	given := map[string]bool{"": true, summary.FirstFinding(r).Advice: true}
	for _, f := range r.AllFindings() {
		if !given[f.Advice] {
			given[f.Advice] = true
			printable.Fprintf(b, "Also found: %s\n    %s\n",
				summary.Clip(f.Summary(), summary.MaxShownText), f.Advice)
		}
	}
}

// isOnlyLenient reports whether leniencies are all that there is to say against a test.
func isOnlyLenient(r result.Result) bool {
	return len(r.Causes) > 0 && len(r.Causes.AboutNodes()) == 0
}

// countingVerdict returns the verdict, and names its rules if the other rules have another one.
func countingVerdict(r result.Result) string {
	switch {
	case r.Official == r.Strict, isOnlyLenient(r):
		return string(r.Verdict)
	case r.Quirks:
		return string(r.Verdict) + " " + r.Raft.OfficialLabel()
	}
	return string(r.Verdict) + " as judged strictly"
}

// Verdicts formats the official and the strict verdict. If they differ, it labels them with
// officially and strictly.
func Verdicts(official, strict checker.Verdict, officially, strictly string) string {
	if official == strict {
		return string(strict)
	}
	return fmt.Sprintf("%s %s, %s %s", official, officially, strict, strictly)
}

func reportStalls(b *strings.Builder, stalls []string) {
	for _, stall := range stalls {
		printable.Fprintf(b, "%s\n", stall)
	}
}

// maxStderr is how many nodes' stderr is quoted.
const maxStderr = 3

// reportStderr quotes the last stderr line of a few nodes, since the end of a traceback usually
// names the error.
func reportStderr(b *strings.Builder, by map[string][]string) {
	nodes := slices.Sorted(maps.Keys(by))
	for _, id := range nodes[:min(len(nodes), maxStderr)] {
		printable.Fprintf(b, "Last stderr line of %s: %s\n", id, by[id][len(by[id])-1])
	}
	if more := len(nodes) - maxStderr; more > 0 {
		printable.Fprintf(b, "%d more nodes wrote to stderr; see node-logs\n", more)
	}
}

// checkerOutcome describes the verdict of a workload's checker. It avoids the words valid and
// invalid, which are reserved for the verdict of the whole test.
func checkerOutcome(v checker.Verdict) string {
	switch v {
	case checker.Valid:
		return "no anomalies found"
	case checker.Invalid:
		return "anomalies found"
	default:
		return "inconclusive"
	}
}

// WriteChecked writes the checker's result and the first anomaly of each kind.
func WriteChecked(b *strings.Builder, r checker.Result, quirks bool) {
	WriteCheckedAs(b, r, quirks, summary.Maelstrom)
}

// WriteCheckedAs is like WriteChecked if the official verdict is that of the named tool.
func WriteCheckedAs(b *strings.Builder, r checker.Result, quirks bool, tool string) {
	outcome := checkerOutcome(r.Strict.Verdict)
	if r.Official.Verdict != r.Strict.Verdict {
		outcome = fmt.Sprintf("%s by %s's rules, %s by the strict rules",
			checkerOutcome(r.Official.Verdict), tool, outcome)
	}
	printable.Fprintf(b, "Checker: %s\n", outcome)
	if r.Summary != "" {
		printable.Fprintf(b, "    %s\n", r.Summary)
	}
	for _, line := range figureLines(r.Figures) {
		printable.Fprintf(b, "    %s\n", line)
	}
	if text := advice(r, quirks, tool); text != "" {
		printable.Fprintf(b, "    %s\n", text)
	}
	for _, f := range summary.KindsOf(result.Counted(r, quirks)) {
		b.WriteString(kindText(f))
	}
}

// figureLines formats a checker's measurements. The quantiles of each measurement get their own
// line, and zero counts are omitted.
func figureLines(figures []checker.Figure) (lines []string) {
	var parts, names []string
	quantiles := map[string][]string{}
	for _, f := range figures {
		value := strings.TrimSpace(fmt.Sprintf("%v %s", math.Round(1000*f.Value)/1000, f.Unit))
		if name, q, ok := wording.ParseQuantileName(f.Name); ok {
			if quantiles[name] == nil {
				names = append(names, name)
			}
			quantiles[name] = append(quantiles[name], quantileName(q)+" "+value)
		} else if f.Value != 0 || !strings.HasSuffix(name, "-count") {
			parts = append(parts, f.Name+": "+value)
		}
	}
	if len(parts) > 0 {
		lines = append(lines, strings.Join(parts, ", "))
	}
	for _, name := range names {
		lines = append(lines, name+": "+strings.Join(quantiles[name], ", "))
	}
	return lines
}

// quantileName returns the name that a quantile has in all output.
func quantileName(q float64) string {
	switch q {
	case 0:
		return "min"
	case 0.5:
		return "median"
	case 1:
		return "max"
	}
	return fmt.Sprintf("p%.4g", 100*q)
}

// reportFinals writes the result of the final operations, if there were any.
func reportFinals(b *strings.Builder, f *load.Finals) {
	if f == nil {
		return
	}
	refused := ""
	if f.Refused > 0 {
		refused = fmt.Sprintf(", and %d more left to another node", f.Refused)
	}
	printable.Fprintf(b, "Final operations: %d of %d answered within %.1f s "+
		"after the last fault%s; they are part of the checked history\n",
		f.Served, f.Asked, f.Seconds, refused)
}

// reportKills writes how many processes were killed, by kind of target.
func reportKills(b *strings.Builder, kills map[string]figures.Kills) {
	sum, parts := figures.Kills{}, []string(nil)
	for _, target := range faults.Hits {
		if k := kills[target]; k.Times > 0 {
			sum.Times, sum.Nodes = sum.Times+k.Times, sum.Nodes+k.Nodes
			parts = append(parts, fmt.Sprintf("%s %d (%d)", target, k.Nodes, k.Times))
		}
	}
	if sum.Times > 0 {
		printable.Fprintf(b, "Kills: %s in %s; processes (faults) by target: %s\n",
			printable.Count(sum.Nodes, "process", "processes"),
			printable.Count(sum.Times, "fault", "faults"),
			strings.Join(parts, ", "))
	}
}
