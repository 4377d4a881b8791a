// Package report tells people how a test went: on the terminal, and on a page with pictures.
package report

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"

	"maelraft/maelstrom/internal/plain"
	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/faults"
	"maelraft/maelstrom/workbench/figures"
	"maelraft/maelstrom/workbench/load"
)

// Last lines, Maelstrom's own.
const (
	LineValid   = "Everything looks good! ヽ(‘ー`)ノ"
	LineInvalid = "Analysis invalid! (ﾉಥ益ಥ）ﾉ ┻━┻"
	LineUnknown = "Errors occurred during analysis, but no anomalies found. ಠ~ಠ"
)

// maxMessageTypes is how many types of message the report lists.
const maxMessageTypes = 8

// Report prints the final block; the verdict is its last line. The block is built with
// plain.Fprintf, so that no text from a node starts a line.
func (p *Printer) Report(r Result) {
	if !p.quiet {
		var b strings.Builder
		if r.Figures.Operations.Total > 0 {
			reportOperations(&b, r)
			reportFaults(&b, r)
			reportFinals(&b, r.Finals)
			reportLatency(&b, r)
			reportMessages(&b, r)
		}
		reportVerdict(&b, r)
		p.line(strings.TrimRight(b.String(), "\n"))
		p.line("")
	}
	p.Verdict(r.Verdict)
}

// Verdict prints the last line.
func (p *Printer) Verdict(v checker.Verdict) {
	switch v {
	case checker.Valid:
		p.line(LineValid)
	case checker.Invalid:
		p.line(LineInvalid)
	default:
		p.line(LineUnknown)
	}
}

// table writes aligned rows; cells are separated by tabs.
func table(b *strings.Builder, rows func(row func(format string, args ...any))) {
	w := tabwriter.NewWriter(b, 0, 0, 2, ' ', 0)
	rows(func(format string, args ...any) { _, _ = fmt.Fprintf(w, "  %s\n", plain.Sprintf(format, args...)) })
	_ = w.Flush() // a strings.Builder takes everything
}

func reportOperations(b *strings.Builder, r Result) {
	f := r.Figures
	plain.Fprintf(b, "\nOperations: %d in %.1f s (%.1f per second)\n", f.Operations.Total, f.Seconds, perSecond(f))
	WriteCounts(b, f.Operations, f.ByFunction)
	if r.led() {
		plain.Fprintf(b, "Served (ok, or rightly refused with 20 or 22): %s of all; %s of the %d that could be served\n",
			percent(f.ServedShare), percent(f.ServableShare), f.Servable)
	} else {
		plain.Fprintf(b, "Served: %s of all\n", percent(f.ServedShare))
	}
	halted := ""
	if f.UnansweredHalted > 0 {
		halted = fmt.Sprintf(" (%d at nodes that were stopped or killed)", f.UnansweredHalted)
	}
	plain.Fprintf(b, "  unanswered within %v: %d%s; code 11: %d; code 13: %d; ok-fraction as Maelstrom counts: %.3f\n",
		r.Patience, f.Unanswered, halted, f.Code11, f.Code13, f.OKShare)
	switch {
	case f.Unanswered == 0 || f.Outages.Cuts > 0:
	case r.Saturated:
		fmt.Fprintln(b, "  but this machine had no processor time to spare: take fewer nodes or a lower rate")
	default:
		fmt.Fprintln(b, "  and no fault was at work: does a node lose requests that it reads while it waits for an answer?")
	}
}

// WriteCounts writes a table of operations.
func WriteCounts(b *strings.Builder, all figures.Counts, byFunction map[string]figures.Counts) {
	table(b, func(row func(string, ...any)) {
		row("\ttotal\tok\tfailed\tunknown\tserved\terrors")
		for _, name := range slices.Sorted(maps.Keys(byFunction)) {
			c := byFunction[name]
			row("%s\t%d\t%d\t%d\t%d\t%d\t%s", name, c.Total, c.OK, c.Fail, c.Info, c.Served, errorList(c.Errors))
		}
		row("all\t%d\t%d\t%d\t%d\t%d\t", all.Total, all.OK, all.Fail, all.Info, all.Served)
	})
}

func perSecond(f figures.Figures) float64 {
	if f.Seconds == 0 {
		return 0
	}
	return float64(f.Operations.Total) / f.Seconds
}

func errorList(errors map[string]int) string {
	var parts []string
	for _, name := range slices.Sorted(maps.Keys(errors)) {
		parts = append(parts, fmt.Sprintf("%s %d", name, errors[name]))
	}
	return strings.Join(parts, ", ")
}

func percent(x float64) string { return fmt.Sprintf("%.2f %%", 100*x) }

func reportFaults(b *strings.Builder, r Result) {
	f := r.Figures
	o := f.Outages
	plain.Fprintf(b, "\nLongest time without a served operation other than a read: %.0f ms\n", f.LongestGapMS)
	reportMembership(b, f.Membership)
	if o.Cuts == 0 {
		return
	}
	plain.Fprintf(b, "Faults: %d", o.Cuts)
	if o.Cuts == 1 {
		fmt.Fprint(b, " (a shorter --nemesis-interval brings more)")
	}
	switch {
	case !r.led():
		fmt.Fprintln(b)
	case o.LeaderKnown == 0:
		fmt.Fprint(b, "; which node led is not known, so outages are not measured\n")
	case o.LeaderLost == 0:
		plain.Fprintf(b, "; none of the %d with a known leader took it from the majority\n", o.LeaderKnown)
	default:
		plain.Fprintf(b, "; %d took the leader from the majority: writing stopped for %.0f ms (median), %.0f ms (longest), %d did not recover\n",
			o.LeaderLost, o.MedianMS, o.LongestMS, o.Unended)
	}
	plain.Fprintf(b, "  operations with unknown outcome, without reads: %d", f.UnknownOutcomes)
	if o.NodesCutFromLeader > 0 {
		plain.Fprintf(b, ", %.2f for each of the %d times a node was cut from its leader", f.UnknownPerNodeCut, o.NodesCutFromLeader)
	}
	fmt.Fprintln(b)
	reportKills(b, f.Kills)
}

// reportMembership says what came of the changes of the membership.
func reportMembership(b *strings.Builder, m *figures.Membership) {
	if m == nil {
		return
	}
	plain.Fprintf(b, "Membership: %d changes asked for: %d done, %d refused, %d unknown", m.Asked, m.Done, m.Refused, m.Unknown)
	if len(m.Errors) > 0 {
		plain.Fprintf(b, " (%s)", errorList(m.Errors))
	}
	if len(m.Moves) > 0 {
		plain.Fprintf(b, "\n  moves: %s", errorList(m.Moves))
	}
	plain.Fprintf(b, "\n  voters at a time: %s; at last: %s\n", strings.Trim(fmt.Sprint(m.Sizes), "[]"), strings.Join(m.Last, " "))
}

func reportLatency(b *strings.Builder, r Result) {
	f := r.Figures
	fmt.Fprintln(b, "\nLatency of served operations (until the client has its answer), ms")
	table(b, func(row func(string, ...any)) {
		row("\tcount\tmean\tp50\tp95\tp99\tmax")
		for _, l := range latencyRows(f) {
			row("%s\t%d\t%.1f\t%.1f\t%.1f\t%.1f\t%.1f", strings.TrimSpace(l.Name+" "+l.Where), l.Count, l.Mean, l.P50, l.P95, l.P99, l.Max)
		}
	})
}

func reportMessages(b *strings.Builder, r Result) {
	f := r.Figures
	if f.Messages.Uncounted {
		plain.Fprintf(b, "\nMessages between nodes: not known, as not all nodes say what they send\n")
		return
	}
	lost := ""
	if f.Messages.Dropped > 0 {
		lost = fmt.Sprintf(" (%d lost to partitions)", f.Messages.Dropped)
	}
	plain.Fprintf(b, "\nMessages between nodes: %d%s; per operation: %.2f invoked, %.2f ok, %.2f served\n",
		f.Messages.Servers.Sent, lost, f.ServersPerInvocation, f.ServersPerOK, f.ServersPerServed)
	kinds := byCount(f.Messages.ServersByType)
	var parts []string
	for _, kind := range kinds[:min(len(kinds), maxMessageTypes)] {
		parts = append(parts, fmt.Sprintf("%.60s %.2f", kind, f.PerServedByType[kind]))
	}
	if len(parts) > 0 {
		plain.Fprintf(b, "  per served operation: %s\n", strings.Join(parts, ", "))
	}
	if n := f.Messages.ForeignReplies; n > 0 {
		plain.Fprintf(b, "  note: %d replies came from a node that was not asked, over the clients' free links: latencies flatter\n", n)
	}
	if n := f.Messages.SpoofedSources; n > 0 {
		plain.Fprintf(b, "  note: %d messages carried somebody else's src: latencies and message counts flatter\n", n)
	}
	for _, name := range slices.Sorted(maps.Keys(f.Messages.Services)) {
		if u := f.Messages.Services[name]; u.Requests > 0 {
			plain.Fprintf(b, "  service %s: %d requests; %d answers lacked the latest writes, up to %d of them\n", name, u.Requests, u.Stale, u.Oldest)
		}
	}
	if f.RouterLateWorstMS > 0 {
		plain.Fprintf(b, "  the bench delivered delayed messages late by %.2f ms on average, by less than %.1f ms in 99 of 100 cases, by %.1f ms at worst\n",
			f.RouterLateMeanMS, f.RouterLateP99MS, f.RouterLateWorstMS)
	}
	if f.StoodStillMS > 0 {
		plain.Fprintf(b, "  the bench itself stood still for %.0f ms, which is held against nobody\n", f.StoodStillMS)
	}
	if f.ProcessorSum > 0 {
		plain.Fprintf(b, "Processor time per operation: %.2f ms; at %s\n", f.ProcessorSum, processorShares(f.Processor))
	}
}

// maxShares is how many nodes are named with their processor time.
const maxShares = 7

// processorShares says which nodes work most.
func processorShares(by map[string]float64) string {
	nodes := slices.SortedFunc(maps.Keys(by), func(a, b string) int {
		return cmp.Or(cmp.Compare(by[b], by[a]), strings.Compare(a, b))
	})
	var parts []string
	for _, id := range nodes[:min(len(nodes), maxShares)] {
		parts = append(parts, fmt.Sprintf("%s %.2f", id, by[id]))
	}
	if len(nodes) > maxShares {
		last := nodes[len(nodes)-1]
		parts = append(parts, fmt.Sprintf("... %s %.2f", last, by[last]))
	}
	return strings.Join(parts, ", ")
}

func reportVerdict(b *strings.Builder, r Result) {
	plain.Fprintf(b, "\nProtocol: %d violations", r.ViolationCount)
	if n := r.Figures.Messages.SilencedLines; n > 0 {
		plain.Fprintf(b, "; %d lines of silenced nodes were ignored", n)
	}
	fmt.Fprintln(b)
	WriteChecked(b, r.Checked, r.Quirks)
	WriteReasons(b, r.Reasons, r.Verdict, r.Quirks)
	reportStderr(b, r.Stderr)
	plain.Fprintf(b, "Verdict: %s; seed %d\n", Verdicts(r.Official, r.Strict, "as Maelstrom judges", "as judged strictly"), r.Seed)
	plain.Fprintf(b, "Files: %s\n", r.Store)
	plain.Fprintf(b, "All of it as a page: %s\n", filepath.Join(r.Store, PageFile))
}

// Verdicts names the official verdict and the strict one, and whose they are if they differ.
func Verdicts(official, strict checker.Verdict, officially, strictly string) string {
	if official == strict {
		return string(strict)
	}
	return fmt.Sprintf("%s %s, %s %s", official, officially, strict, strictly)
}

// maxStderr is how many nodes are quoted with what they wrote to stderr.
const maxStderr = 3

// reportStderr quotes the last line of some nodes: the end of a traceback says most.
func reportStderr(b *strings.Builder, by map[string][]string) {
	nodes := slices.Sorted(maps.Keys(by))
	for _, id := range nodes[:min(len(nodes), maxStderr)] {
		plain.Fprintf(b, "%s wrote to stderr, at last: %s\n", id, by[id][len(by[id])-1])
	}
	if more := len(nodes) - maxStderr; more > 0 {
		plain.Fprintf(b, "and so did %d more; all of it is in node-logs\n", more)
	}
}

// WriteChecked says what the checker found, and tells the first anomaly of each kind.
func WriteChecked(b *strings.Builder, r checker.Result, quirks bool) {
	plain.Fprintf(b, "Answers: %s\n", Verdicts(r.Official.Verdict, r.Strict.Verdict, "as Maelstrom reads them", "as read strictly"))
	if r.Summary != "" {
		plain.Fprintf(b, "    %s\n", r.Summary)
	}
	for _, line := range figureLines(r.Figures) {
		plain.Fprintf(b, "    %s\n", line)
	}
	if text := advice(r, quirks); text != "" {
		plain.Fprintf(b, "    %s\n", text)
	}
	for _, f := range findings(Counted(r, quirks)) {
		b.WriteString(f.text())
	}
}

// figureLines lists what a checker has counted and measured: quantiles on a line of their own, and
// no counts of nothing.
func figureLines(figures []checker.Figure) (lines []string) {
	var parts, quantiles, values []string
	for _, f := range figures {
		f.Value = math.Round(1000*f.Value) / 1000
		name, quantile, _ := strings.Cut(f.Name, " ")
		if _, err := strconv.ParseFloat(quantile, 64); err == nil {
			quantiles, values = append(quantiles, quantile), append(values, fmt.Sprint(f.Value))
			lines = []string{fmt.Sprintf("%s %s: %s %s", name, strings.Join(quantiles, " / "), strings.Join(values, " / "), f.Unit)}
		} else if f.Value != 0 || !strings.HasSuffix(name, "-count") {
			parts = append(parts, strings.TrimSpace(fmt.Sprintf("%s: %v %s", f.Name, f.Value, f.Unit)))
		}
	}
	if len(parts) > 0 {
		lines = append([]string{strings.Join(parts, ", ")}, lines...)
	}
	return lines
}

// WriteReasons says why the verdict that counts is not valid, or why the other one is not.
func WriteReasons(b *strings.Builder, reasons []string, verdict checker.Verdict, quirks bool) {
	label := "Not valid"
	switch {
	case verdict != checker.Valid:
	case quirks:
		label = "Not valid if judged strictly"
	default:
		label = "Not valid as Maelstrom judges"
	}
	for _, reason := range reasons {
		plain.Fprintf(b, "%s: %s\n", label, reason)
	}
}

// reportFinals says how the final operations went, if there were any.
func reportFinals(b *strings.Builder, f *load.Finals) {
	if f != nil {
		plain.Fprintf(b, "Final operations: %d of %d answered within %.1f s after the last fault; they are checked with the rest\n",
			f.Served, f.Asked, f.Seconds)
	}
}

// reportKills says how many processes were killed, and in what company.
func reportKills(b *strings.Builder, kills map[string]figures.Kills) {
	sum, parts := figures.Kills{}, []string(nil)
	for _, whom := range faults.Hits {
		if k := kills[whom]; k.Times > 0 {
			sum.Times, sum.Nodes = sum.Times+k.Times, sum.Nodes+k.Nodes
			parts = append(parts, fmt.Sprintf("%s %d (%d)", whom, k.Nodes, k.Times))
		}
	}
	if sum.Times > 0 {
		plain.Fprintf(b, "Kills: %d processes at %d times; by target, processes (times): %s\n", sum.Nodes, sum.Times, strings.Join(parts, ", "))
	}
}
