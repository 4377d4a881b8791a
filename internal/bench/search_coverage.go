package bench

import (
	"fmt"
	"slices"
	"strings"

	"maelraft/internal/base/printable"
	"maelraft/internal/bench/raft/raftcheck"
	"maelraft/internal/bench/summary"
	"maelraft/internal/bench/terminal"
	"maelraft/internal/bench/virtual/search"
)

// These limits keep the summary on a screen of 24 rows.
const (
	maxGaps     = 2
	maxGapRules = 5
)

// sayCoverage says what a search without a finding has shown, and what it has not. drift is in
// percent.
func sayCoverage(out *terminal.Printer, o search.Outcome, c search.Coverage, drift int) {
	out.Say("")
	clusters := printable.Count(o.Clusters-o.RetryClusters, "cluster", "clusters")
	if o.RetryClusters > 0 {
		clusters += fmt.Sprintf(", and %d for retries,", o.RetryClusters)
	}
	out.Say("Played: %s with %s and %s.", clusters,
		printable.Count(o.Actions, "action", "actions"),
		printable.Count(o.Served, "served request", "served requests"))
	for _, note := range summary.UnservedNotes(o.Unserved) {
		out.Say("%s", note)
	}
	out.Say("Seen: %s.", c.List())
	out.Say("Checked: %s.", describeChecks(o, c))
	for _, g := range c.Gaps[:min(len(c.Gaps), maxGaps)] {
		if slices.Contains(o.Inconclusive, g.Why) { // its example follows there
			g.Why = g.Reason
		}
		out.Say("%s", describeGap(g, o.Clusters))
	}
	if more := len(c.Gaps) - maxGaps; more > 0 {
		out.Say("Not checked for %s: see --json.",
			printable.Count(more, "more reason", "more reasons"))
	}
	for _, never := range c.Never {
		out.Say("Never happened: %s.", never)
	}
	clocks := "clock drift"
	if drift > 0 {
		clocks += fmt.Sprintf(" above %d%%", drift)
	}
	out.Say("Not searched: a crash within a step, %s, and other seeds.", clocks)
	out.Say("Nor were changes of members, or clusters of fewer than 3 or more than 5 nodes.")
	sayInconclusive(out, o.Inconclusive)
}

func describeChecks(o search.Outcome, c search.Coverage) string {
	checks := []string{fmt.Sprintf("%d of Raft's %d rules", len(c.Rules), len(raftcheck.Rules()))}
	if o.Served > 0 {
		checks = append(checks, "linearizability")
	}
	if c.CalmPassed > 0 {
		checks = append(checks,
			"progress in "+printable.Count(c.CalmPassed, "calm phase", "calm phases"))
	}
	return strings.Join(checks, ", ")
}

func describeGap(g search.Gap, clusters int) string {
	where := "Not checked"
	if g.Clusters < clusters {
		where += fmt.Sprintf(" in %d of %d clusters", g.Clusters, clusters)
	}
	rules := strings.Join(g.Rules, ", ")
	if len(g.Rules) > maxGapRules {
		const named = 2
		rules = fmt.Sprintf("%s and %d more rules",
			strings.Join(g.Rules[:named], ", "), len(g.Rules)-named)
	}
	return fmt.Sprintf("%s: %s, because %s.", where, rules, g.Why)
}
