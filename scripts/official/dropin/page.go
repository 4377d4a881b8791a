package main

import (
	"fmt"
	"runtime"
	"strings"
)

// comparison is one test under both tools.
type comparison struct {
	options        string
	official, ours figures
}

// heading is the heading of the section that the command rewrites.
const heading = "## Beside the official Maelstrom"

const introduction = `'make results-tester MAELSTROM=path/to/maelstrom' runs the same tests
under the official tool and under 'maelraft maelstrom', one after the other, and writes this
section. The time limit is %d s, on %d cores. The first test gives the medians of three runs, and
the others ran once. Both tools write their stores, with plots and diagrams. The JVM has its default
options; a tuned one needs less memory.

| | Maelstrom | maelraft | Factor |
|---|--:|--:|--:|
`

const explanation = `
Time and memory are those of the first test below, on three nodes of maelraft. The time outside the
limit covers start-up, checking and writing the store. Memory is the peak resident size of the
largest process. The highest rate is each tool's best on an echo node that does almost no work.

| Test | Tool | Outside the limit (s) | Memory (MiB) | Operations/s |
|---|---|--:|--:|--:|
`

// page returns the results in Markdown.
func page(ordinary comparison, saturated []comparison, seconds int) string {
	b := &strings.Builder{}
	fmt.Fprintf(b, strings.ReplaceAll(introduction, "'", "`"), seconds, runtime.NumCPU())
	row := func(name, format string, official, ours, factor float64) {
		fmt.Fprintf(b, "| %s | "+format+" | "+format+" | %.1f |\n", name, official, ours, factor)
	}
	theirs, ours := ordinary.official, ordinary.ours
	row("Time outside the time limit", "%.2f s", theirs.outside, ours.outside,
		theirs.outside/ours.outside)
	row("Peak memory", "%.0f MiB", theirs.memory, ours.memory, theirs.memory/ours.memory)
	var theirRate, ourRate float64
	for _, c := range saturated {
		theirRate, ourRate = max(theirRate, c.official.rate), max(ourRate, c.ours.rate)
	}
	row("Highest rate of operations", "%.0f/s", theirRate, ourRate, ourRate/theirRate)
	b.WriteString(explanation)
	for _, c := range append([]comparison{ordinary}, saturated...) {
		fmt.Fprintf(b, "| `%s` | Maelstrom | %v |\n| | maelraft | %v |\n", c.options, c.official, c.ours)
	}
	return b.String()
}

// String returns the cells of a row.
func (f figures) String() string {
	return fmt.Sprintf("%.2f | %.0f | %.0f", f.outside, f.memory, f.rate)
}
