package main

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

// timeLimit is how long a run may take for its finding to count.
const timeLimit = time.Minute

// row is one bug, with its runs.
type row struct {
	bug  string
	args []string // of maelraft test
	runs []run
}

// table returns the rows in Markdown.
func table(rows []row) string {
	var out strings.Builder
	out.WriteString("| Bug | Rule named first | Seeds named within 60 s | Seeds invalid |")
	out.WriteString(" Seconds, median | Seconds, longest |\n|---|---|---|---|---|---|\n")
	for _, r := range rows {
		out.WriteString(r.line())
	}
	return out.String()
}

func (r row) line() string {
	rules := map[string]int{}
	var named, invalid int
	var times []time.Duration
	for _, run := range r.runs {
		times = append(times, run.took)
		if run.verdict == "invalid" {
			invalid++
		}
		if run.rule == "" {
			continue
		}
		rules[run.rule]++
		if run.took <= timeLimit {
			named++
		}
	}
	slices.Sort(times)
	n := len(r.runs)
	return fmt.Sprintf("| %s | %s | %d of %d | %d | %.0f | %.0f |\n",
		r.bug, byFrequency(rules), named, n, invalid, times[n/2].Seconds(), times[n-1].Seconds())
}

// byFrequency lists the rules with their counts, the most frequent first.
func byFrequency(counts map[string]int) string {
	rules := slices.SortedFunc(maps.Keys(counts), func(a, b string) int {
		return cmp.Or(counts[b]-counts[a], cmp.Compare(a, b))
	})
	for i, rule := range rules {
		rules[i] = fmt.Sprintf("%s (%d)", rule, counts[rule])
	}
	return cmp.Or(strings.Join(rules, ", "), "none")
}
