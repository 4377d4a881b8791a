package report

import (
	"fmt"
	"strings"
	"time"

	"maelraft/maelstrom/internal/plain"
	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/figures"
	"maelraft/maelstrom/workbench/load"
	"maelraft/maelstrom/workbench/protocol"
)

// Result is the outcome of one test.
type Result struct {
	// Verdict is what is printed: the official one with quirks, else the
	// strict one.
	Verdict checker.Verdict `json:"verdict"`
	// Official is what Maelstrom would say; Strict is the strict verdict.
	Official checker.Verdict `json:"official"`
	Strict   checker.Verdict `json:"strict"`
	// Quirks says that the official verdict counts.
	Quirks bool `json:"quirks"`
	// Reasons says in words what is not valid about the test.
	Reasons []string `json:"reasons,omitempty"`
	// Checked is what the workload's checker found.
	Checked checker.Result `json:"checked"`
	// Violations lists the first violations of the protocol; ViolationCount
	// counts all. Without quirks the first one ends the test.
	Violations     []*protocol.Violation `json:"violations,omitempty"`
	ViolationCount int                   `json:"violation_count"`
	// Stderr has the last lines that nodes wrote to stderr, if the test is not valid.
	Stderr map[string][]string `json:"stderr,omitempty"`
	// LeaderWatched says whether nodes were asked who leads.
	LeaderWatched bool `json:"leader_watched"`
	// Saturated says that the machine had no processor time to spare during the load.
	Saturated bool `json:"saturated,omitempty"`
	// Figures are the measurements.
	Figures figures.Figures `json:"figures"`
	// Finals is what came of the last operations, after all faults, or nil if there were none.
	Finals *load.Finals `json:"finals,omitempty"`
	// Begun is when the load began, which is zero in all other times. Logs of nodes go by it.
	Begun time.Time `json:"begun,omitzero"`
	// Workload and Seed are those of the test, and Patience is how long clients waited.
	Workload string        `json:"workload"`
	Seed     uint64        `json:"seed"`
	Patience time.Duration `json:"patience_ns"`
	// Store is the directory with history, logs and this result.
	Store string `json:"store"`
}

// led says whether nodes have a leader, so that a majority and its outages mean something.
func (r Result) led() bool { return r.LeaderWatched || r.Workload == "lin-kv" }

// Counted is the reading whose anomalies tell why something is not valid: the official one with
// quirks and else the strict one, or the other if that one has none.
func Counted(r checker.Result, quirks bool) checker.Reading {
	counts, other := readings(r, quirks)
	if len(counts.Anomalies) == 0 {
		return other
	}
	return counts
}

func readings(r checker.Result, quirks bool) (counts, other checker.Reading) {
	if quirks {
		return r.Official, r.Strict
	}
	return r.Strict, r.Official
}

// advice says how to read a list of anomalies.
func advice(r checker.Result, quirks bool) string {
	counts, other := readings(r, quirks)
	switch {
	case len(counts.Anomalies) == 0 && len(other.Anomalies) > 0 && quirks:
		return "Maelstrom does not see this:"
	case len(counts.Anomalies) == 0 && len(other.Anomalies) > 0:
		return "Maelstrom alone objects to this:"
	case len(counts.Kinds()) > 1:
		return "Begin with the first of these: others may follow from it."
	}
	return ""
}

// finding is one kind of anomaly, and the first of it.
type finding struct {
	checker.Anomaly
	Times string // how many there are, in words
	// Case is the place of its picture among those that the page's script draws, or -1.
	Case int
}

// findings lists the kinds of anomalies of a reading. Those that have a name in common, but not
// what it means, have come about in several ways, and each is told.
func findings(r checker.Reading) (all []finding) {
	for _, name := range r.Kinds() {
		times := "once"
		if n := r.Counts[name]; n > 1 {
			times = fmt.Sprintf("%d times", n)
		}
		told := map[string]bool{}
		for _, a := range r.Anomalies {
			if a.Name == name && !told[a.Meaning] {
				all = append(all, finding{a, times, -1})
				told[a.Meaning], times = true, "in another way"
			}
		}
	}
	return all
}

// text tells it on a terminal.
func (f finding) text() string {
	b := &strings.Builder{}
	plain.Fprintf(b, "    %s, %s: %s\n", f.Name, f.Times, f.Meaning)
	for _, step := range f.Story {
		plain.Fprintf(b, "      %s\n", step)
	}
	if f.Table == nil {
		return b.String()
	}
	plain.Fprintf(b, "      %s\n", f.Table.Caption)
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
		plain.Fprintf(b, "      %s\n", strings.TrimRight(line, " \n"))
	}
	return b.String()
}

// maxTableRows is how many rows of a table a terminal shows.
const maxTableRows = 12
