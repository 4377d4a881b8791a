package main

import (
	"fmt"
	"math"
	"strings"

	"maelraft/scripts/internal/stats"
)

// row is a line of the table. Its target is that our figure is no worse than the peer's.
type row struct {
	name           string
	figure         figure
	ifNever        string // what the table shows for an infinite figure
	higherIsBetter bool
}

var (
	followerRows = []row{
		{name: "read, median, ms", figure: median(reads), ifNever: "failed"},
		{name: "read, p99, ms", figure: quantile(reads, 0.99), ifNever: "failed"},
		{name: "write, median, ms", figure: median(writes), ifNever: "failed"},
		{name: "write, p99, ms", figure: quantile(writes, 0.99), ifNever: "failed"},
		{name: "failover, median, ms", figure: median(failover), ifNever: "none"},
		{name: "failover, longest, ms", figure: quantile(failover, 1), ifNever: "none"},
	}
	leaderRows = []row{
		{name: "requests served, %", figure: servedPercent, higherIsBetter: true},
		{name: "recovery, median, ms", figure: median(recovery), ifNever: "none"},
	}
)

// table returns the results in Markdown.
func table(all map[experiment]results) string {
	b := &strings.Builder{}
	b.WriteString("| Slow node | At the other nodes | maelraft | our comparison node on etcd/raft" +
		" | Ours / peer | Target | Met |\n|---|---|--:|--:|--:|---|---|\n")
	for _, e := range experiments {
		rows := followerRows
		if e.slowLeader {
			rows = leaderRows
		}
		for _, r := range rows {
			cells := r.cells(r.figure(all[e][ours]), r.figure(all[e][peer]))
			fmt.Fprintf(b, "| %v | %s | %s |\n", e, r.name, strings.Join(cells, " | "))
		}
	}
	return b.String()
}

// cells returns both figures, their ratio, the target and the verdict.
func (r row) cells(ours, peer float64) []string {
	// Rounding against us keeps a missed target from looking met.
	target, met, round := "at most 1", ours <= peer, math.Ceil
	if r.higherIsBetter {
		target, met, round = "at least 1", ours >= peer, math.Floor
	}
	ratio := ""
	if max(ours, peer) != never && peer > 0 {
		ratio = stats.Ratio(ours/peer, round)
	}
	verdict := "no"
	switch {
	case min(ours, peer) == never:
		verdict = "both fail"
	case met:
		verdict = "yes"
	}
	return []string{r.format(ours), r.format(peer), ratio, target, verdict}
}

func (r row) format(x float64) string {
	switch {
	case x == never:
		return r.ifNever
	case x < 100 && r.higherIsBetter: // a share with a failed request must not look like 100 %
		return fmt.Sprintf("%.1f", math.Floor(10*x)/10)
	case x < 100:
		return fmt.Sprintf("%.1f", x)
	default:
		return fmt.Sprintf("%.0f", x)
	}
}

// summary returns the sentences that follow the table.
func summary(all map[experiment]results) string {
	var discarded [contestants]int
	var lateness float64
	for _, r := range all {
		for i, outcomes := range r {
			for _, o := range outcomes {
				discarded[i] += o.discarded
				lateness = max(lateness, o.lateness)
			}
		}
	}
	return fmt.Sprintf("Seeds 1 to %d. Every history was valid. Tests that were repeated because "+
		"the slow node had the\nwrong role: %d of maelraft, %d of the peer. "+
		"In the worst test, messages were on average\n%.1f ms later than their delay.\n",
		*seeds, discarded[ours], discarded[peer], lateness)
}
