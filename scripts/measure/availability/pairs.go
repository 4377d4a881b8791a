package availability

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
)

// tally is what the totals need of a drawn scenario. It is stored as JSON, for the comparison with
// another commit.
type tally struct {
	Seed             uint64
	Scenario         string
	Requests, Late   int
	Due, Missed      int
	Served, Messages int
	Waited           float64 // the sum of the latencies of the due requests that were served
	Gap              float64 // the longest
}

// newTally measures times in timeouts of the scenario's clients.
func newTally(seed uint64, s scenario, o outcome) tally {
	return tally{
		Seed: seed, Scenario: s.String(),
		Requests: o.requests, Late: o.late, Due: o.due, Missed: o.missed,
		Served: o.served, Messages: o.messages,
		Waited: o.waited / millis(s.timeout),
		Gap:    min(o.longestGap, millis(s.duration)) / millis(s.timeout),
	}
}

// total is a ratio of two sums over all scenarios. Lower is better.
type total struct {
	name  string
	terms func(tally) (dividend, divisor float64)
}

var totals = []total{
	{"missed, %", func(t tally) (float64, float64) {
		return 100 * float64(t.Missed), float64(t.Due)
	}},
	{"late, %", func(t tally) (float64, float64) {
		return 100 * float64(t.Late), float64(t.Requests)
	}},
	{"messages per served request", func(t tally) (float64, float64) {
		return float64(t.Messages), float64(t.Served)
	}},
	{"latency, % of the timeout", func(t tally) (float64, float64) {
		return 100 * t.Waited, float64(t.Due - t.Missed)
	}},
	{"longest gap, in timeouts", func(t tally) (float64, float64) { return t.Gap, 1 }},
}

// of returns the total, and how far each scenario moves it.
func (f total) of(all []tally) (value float64, pulls []float64) {
	var dividend, divisor float64
	for _, t := range all {
		a, b := f.terms(t)
		dividend, divisor = dividend+a, divisor+b
	}
	value = dividend / divisor
	for _, t := range all {
		a, b := f.terms(t)
		pulls = append(pulls, (a-value*b)/divisor)
	}
	return value, pulls
}

// pairs holds two runs of the same scenarios, in the same order.
type pairs struct {
	ours, other []tally
	otherName   string
	variants    []variant
}

// variant is a further run of our node, with other settings. Only its totals are shown.
type variant struct {
	name    string
	tallies []tally
}

// enoughScenarios is how many it takes for a verdict. With fewer, the margin itself is chance.
const enoughScenarios = 20

// totalsTable returns the totals in Markdown: a row for each run, and three that compare ours with
// the other. The margin is two standard errors of the paired differences, so a difference that only
// one scenario causes stays within it.
func (p pairs) totalsTable() string {
	names, ratios := []string{""}, []string{"Ours / " + strings.ToLower(p.otherName)}
	differences, verdicts := []string{"Difference"}, []string{"Ours is"}
	for _, f := range totals {
		ratio, difference, verdict := p.compare(f)
		names, ratios = append(names, f.name), append(ratios, ratio)
		differences, verdicts = append(differences, difference), append(verdicts, verdict)
	}
	table := line(names...) + "|---" + strings.Repeat("|--:", len(totals)) + "|\n" +
		totalsRow("Ours", p.ours)
	for _, v := range p.variants {
		table += totalsRow(v.name, v.tallies)
	}
	return table + totalsRow(p.otherName, p.other) +
		line(ratios...) + line(differences...) + line(verdicts...)
}

func totalsRow(name string, all []tally) string {
	cells := []string{name}
	for _, f := range totals {
		value, _ := f.of(all)
		cells = append(cells, decimal(value))
	}
	return line(cells...)
}

// compare returns the cells that compare a total of ours with that of the other run.
func (p pairs) compare(f total) (ratio, difference, verdict string) {
	ours, ourPulls := f.of(p.ours)
	other, otherPulls := f.of(p.other)
	var variance float64
	for i := range ourPulls {
		variance += math.Pow(ourPulls[i]-otherPulls[i], 2)
	}
	margin := 2 * math.Sqrt(variance)
	if other > 0 {
		ratio = decimal(ours / other)
	}
	switch {
	case len(p.ours) < enoughScenarios:
	case ours-other > margin:
		verdict = "**worse**"
	case other-ours > margin:
		verdict = "better"
	}
	return ratio, fmt.Sprintf("%+.2f ± %.2f", ours-other, margin), verdict
}

// worstTable returns in Markdown, for each total, up to count scenarios in which ours is furthest
// behind. A scenario with more requests weighs more, as it does in the total.
func (p pairs) worstTable(count int) string {
	type pair struct {
		tally
		ours, other, lag float64
	}
	table := line("Figure", "Seed", "Nodes, latency, faults, rate", "Ours", p.otherName) +
		"|---|--:|---|--:|--:|\n"
	for _, f := range totals {
		var behind []pair
		for i, t := range p.ours {
			a, m := f.terms(t)
			b, n := f.terms(p.other[i])
			if m > 0 && n > 0 && a/m > b/n {
				behind = append(behind, pair{t, a / m, b / n, (a/m - b/n) * min(m, n)})
			}
		}
		slices.SortStableFunc(behind, func(a, b pair) int { return cmp.Compare(b.lag, a.lag) })
		name := f.name
		for _, w := range behind[:min(count, len(behind))] {
			table += line(name, fmt.Sprint(w.Seed), w.Scenario, decimal(w.ours), decimal(w.other))
			name = ""
		}
	}
	return table
}

func decimal(x float64) string { return fmt.Sprintf("%.2f", x) }
