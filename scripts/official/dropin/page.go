package main

import (
	"fmt"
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
under the official tool and under 'maelraft maelstrom', with a time limit of %d s. Both tools write
their stores, with plots and diagrams. The JVM has its default options; a tuned one needs less
memory.

The first test runs maelraft's node, and gives the medians of three runs. Any other runs once, on an
echo node that does almost no work. The time outside the limit covers start-up, checking and writing
the store. Memory is the peak resident size of the largest process.

| Test | Tool | Outside the limit (s) | Memory (MiB) | Operations/s |
|---|---|--:|--:|--:|
`

// page returns the results in Markdown.
func page(all []comparison, seconds int) string {
	b := &strings.Builder{}
	fmt.Fprintf(b, strings.ReplaceAll(introduction, "'", "`"), seconds)
	for _, c := range all {
		theirs, ours := c.official, c.ours
		fmt.Fprintf(b, "| `%s` | Maelstrom | %v |\n| | maelraft | %v |\n", c.options, theirs, ours)
		fmt.Fprintf(b, "| | ours / Maelstrom | %.3f | %.3f | %.2f |\n",
			ours.outside/theirs.outside, ours.memory/theirs.memory, ours.rate/theirs.rate)
	}
	return b.String()
}

// String returns the cells of a row.
func (f figures) String() string {
	return fmt.Sprintf("%.2f | %.0f | %.0f", f.outside, f.memory, f.rate)
}
