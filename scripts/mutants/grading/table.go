package main

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"maelraft/scripts/internal/stats"
)

// timeLimit is how long a run may take for its finding to count.
const timeLimit = time.Minute

// row is one bug, with its runs.
type row struct {
	bug  plantedBug
	args []string // of maelraft test
	runs []run
}

// table returns the rows in Markdown. The counts are seeds.
func table(rows []row) string {
	var out strings.Builder
	out.WriteString("| Bug | Its rule | Invalid | Rule named | Within 60 s | Named first |")
	out.WriteString(" Median s | Longest s |\n|---|---|---|---|---|---|---|---|\n")
	for _, r := range rows {
		out.WriteString(r.line())
	}
	return out.String()
}

func (r row) line() string {
	rule := r.bug.rule
	var invalid, named, inTime, namedFirst int
	var seconds []float64
	for _, run := range r.runs {
		seconds = append(seconds, run.took.Seconds())
		if run.verdict == "invalid" {
			invalid++
		}
		position := slices.Index(run.rules, rule)
		if position >= 0 {
			named++
		}
		if position >= 0 && run.took <= timeLimit {
			inTime++
		}
		if position == 0 {
			namedFirst++
		}
	}
	return fmt.Sprintf("| %s | %s | %d of %d | %d | %d | %d | %.0f | %.0f |\n",
		r.bug.name, rule, invalid, len(r.runs), named, inTime, namedFirst,
		stats.Median(seconds), slices.Max(seconds))
}
