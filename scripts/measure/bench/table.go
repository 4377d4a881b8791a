package main

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"maelraft/scripts/internal/stats"
)

// result is a row with the pairs of each run, or with the reason why it has no figure.
type result struct {
	row
	runs [][]pair
	err  error
}

// add adds a run. A missing figure is a failure, because zero would look like the best time.
func (r *result) add(pairs []pair, err error) {
	incomplete := func(p pair) bool {
		needed := []float64{p.Ours}
		if r.peer != "" {
			needed = append(needed, p.Peer, p.OurCPU, p.PeerCPU)
		}
		return !(slices.Min(needed) > 0) || math.IsInf(slices.Max(needed), 1)
	}
	if err == nil && (len(pairs) == 0 || slices.ContainsFunc(pairs, incomplete)) {
		err = errors.New("the measurement gave no figure")
	}
	r.runs = append(r.runs, pairs)
	r.err = err
}

// byRun returns the median of a figure in each run, in the order of the runs.
func (r result) byRun(figure func(pair) float64) (medians []float64) {
	for _, pairs := range r.runs {
		medians = append(medians, medianOf(pairs, figure))
	}
	return medians
}

// median returns the median of the runs' medians.
func (r result) median(figure func(pair) float64) float64 { return stats.Median(r.byRun(figure)) }

// table returns the results in Markdown. scripts/measure/plots.gnuplot depends on the order of the
// columns.
func table(results []result) string {
	b := &strings.Builder{}
	b.WriteString("| Row | Figure | Peer | maelraft | Peer's figure | Ours / peer | Each run " +
		"| Range | CPU, ours / peer | Better |\n|---|---|---|--:|--:|--:|--:|--:|--:|---|\n")
	for _, r := range results {
		c := r.cells()
		fmt.Fprintf(b, "| `%s` | %s | %s | %s | %s | %s | %s | %s | %s | %s |\n",
			r.name, r.figure, cmp.Or(r.peer, "none"), c.ours, c.peer, c.ratio, c.byRun, c.spread,
			c.cpu, r.better)
	}
	return b.String()
}

// cells is the measured part of a line of the table.
type cells struct{ ours, peer, ratio, byRun, spread, cpu string }

func (r result) cells() cells {
	if r.err != nil {
		return cells{ours: "failed"}
	}
	ours := r.median(func(p pair) float64 { return p.Ours })
	if r.peer == "" {
		return cells{ours: fmt.Sprintf("%.0f", ours)}
	}
	ratioOf := func(p pair) float64 { return p.Ours / p.Peer }
	ratios := sorted(slices.Concat(r.runs...), ratioOf)
	cpu := r.median(func(p pair) float64 { return p.OurCPU / p.PeerCPU })
	// Rounding against us keeps a lost row from looking even.
	round := math.Ceil
	if r.better == higher {
		round = math.Floor
	}
	var byRun []string
	for _, ratio := range r.byRun(ratioOf) {
		byRun = append(byRun, stats.Ratio(ratio, round))
	}
	return cells{
		ours:   twoDigits(ours),
		peer:   twoDigits(r.median(func(p pair) float64 { return p.Peer })),
		ratio:  stats.Ratio(r.median(ratioOf), round),
		byRun:  strings.Join(byRun, ", "),
		spread: stats.Ratio(ratios[0], round) + " to " + stats.Ratio(ratios[len(ratios)-1], round),
		cpu:    stats.Ratio(cpu, math.Ceil),
	}
}

// sorted returns a figure of each pair, in ascending order.
func sorted(pairs []pair, figure func(pair) float64) (all []float64) {
	for _, p := range pairs {
		all = append(all, figure(p))
	}
	slices.Sort(all)
	return all
}

func medianOf(pairs []pair, figure func(pair) float64) float64 {
	return stats.Median(sorted(pairs, figure))
}

// twoDigits formats a positive number with two significant digits.
func twoDigits(x float64) string {
	decimals := 1 - int(math.Floor(math.Log10(x)))
	unit := math.Pow10(-decimals)
	return strconv.FormatFloat(math.Round(x/unit)*unit, 'f', max(decimals, 0), 64)
}

// figuresHeading is the heading of the section that the command rewrites.
const figuresHeading = "## Figures"

// figuresSection returns the contents of that section.
func figuresSection(all []result, provenance string) string {
	return fmt.Sprintf("%s, in %d runs of %d pairs.\n\n%s\n"+
		"![The ratios and their ranges](speed.svg)\n",
		provenance, *runs, *pairs, table(all))
}
