package terminal

import (
	"strings"

	"maelraft/internal/base/printable"
	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/summary"
)

// WriteCauses writes each reason under the label of its own verdict. tool is the tool whose verdict
// is the official one.
func WriteCauses(all result.Causes, b *strings.Builder, quirks bool, tool string) {
	for _, c := range all.Listed(quirks) {
		printable.Fprintf(b, "%s: %s\n", summary.Label(c, quirks, tool), c.Text)
	}
	if text := summary.PassedBy(all, quirks, tool); text != "" {
		printable.Fprintf(b, "%s\n", text)
	}
}

// advice returns the sentence that introduces a list of anomalies, or "".
func advice(r checker.Result, quirks bool, tool string) string {
	counts, other := result.Readings(r, quirks)
	switch {
	case len(counts.Anomalies) == 0 && len(other.Anomalies) > 0 && quirks:
		return "Only the strict rules report this:"
	case len(counts.Anomalies) == 0 && len(other.Anomalies) > 0:
		return "Only " + tool + "'s rules report this:"
	case len(counts.Kinds()) > 1:
		return "Start with the first anomaly: the others may be consequences of it."
	}
	return ""
}

// kindText formats a kind of anomaly.
func kindText(f summary.Kind) string {
	b := &strings.Builder{}
	printable.Fprintf(b, "    %s, %s: %s\n", f.Name, f.Times, f.Meaning)
	for _, step := range f.Story.Strings() {
		printable.Fprintf(b, "      %s\n", step)
	}
	if f.Table == nil {
		return b.String()
	}
	printable.Fprintf(b, "      %s\n", f.Table.Caption)
	rows := &strings.Builder{}
	table(rows, func(row func(string, ...any)) {
		row("%s", strings.Join(f.Table.Head, "\t"))
		for _, r := range f.Table.Rows[:min(len(f.Table.Rows), maxTableRows)] {
			line := r.Name
			for _, c := range r.Cells {
				line += "\t" + c.Text
			}
			row("%s", line)
		}
		if more := len(f.Table.Rows) - maxTableRows; more > 0 {
			row("(and %d more)", more)
		}
	})
	for line := range strings.Lines(rows.String()) {
		printable.Fprintf(b, "      %s\n", strings.TrimRight(line, " \n"))
	}
	return b.String()
}

// maxTableRows is how many rows of a table a terminal shows.
const maxTableRows = 12
