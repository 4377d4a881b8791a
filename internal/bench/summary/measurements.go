package summary

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"maelraft/internal/bench/figures"
)

// LatencyRow is a line of the latency table.
type LatencyRow struct {
	Name, Where string
	figures.Quantiles
}

// LatencyRows returns a row for each function, and those for the leader and the followers.
func LatencyRows(f figures.Figures) []LatencyRow {
	var rows []LatencyRow
	for _, name := range slices.Sorted(maps.Keys(f.Latency)) {
		rows = append(rows, LatencyRow{name, "", f.Latency[name]})
		for _, part := range []struct {
			where string
			from  map[string]figures.Quantiles
		}{{"at the leader", f.LatencyAtLeader}, {"at a follower", f.LatencyAtFollowers}} {
			if q, ok := part.from[name]; ok {
				rows = append(rows, LatencyRow{name, part.where, q})
			}
		}
	}
	return rows
}

// DescribeEnds counts the operations by how they ended, under the names that the charts and the
// columns of the terminal use. refused is the text that follows the number of refusals.
func DescribeEnds(c figures.Counts, refused string) string {
	text := fmt.Sprintf("%d ok", c.OK)
	for _, end := range []struct {
		name string
		n    int
	}{{refused, c.Refused()}, {"unserved", c.Unserved()}, {"unknown", c.Info}} {
		if end.n > 0 {
			text += fmt.Sprintf(", %d %s", end.n, end.name)
		}
	}
	return text
}

// LargestFirst returns the names, such as types of message, with the largest amount first.
func LargestFirst[N int | float64](amounts map[string]N) []string {
	return slices.SortedFunc(maps.Keys(amounts), func(a, b string) int {
		return cmp.Or(cmp.Compare(amounts[b], amounts[a]), strings.Compare(a, b))
	})
}

// Ratio formats a quotient, which is undefined if its divisor is 0.
func Ratio(quotient float64, divisor int) string {
	if divisor == 0 {
		return "n/a"
	}
	return fmt.Sprintf("%.2f", quotient)
}

// PerSecond returns the rate of operations.
func PerSecond(f figures.Figures) float64 {
	if f.Seconds == 0 {
		return 0
	}
	return float64(f.Operations.Total) / f.Seconds
}

// maxShares is how many nodes are listed with their CPU time.
const maxShares = 7

// ProcessorShares lists the busiest nodes with their CPU time, and the least busy one.
func ProcessorShares(by map[string]float64) string {
	nodes := LargestFirst(by)
	var parts []string
	for _, id := range nodes[:min(len(nodes), maxShares)] {
		parts = append(parts, fmt.Sprintf("%s %.2f", id, by[id]))
	}
	if len(nodes) > maxShares {
		last := nodes[len(nodes)-1]
		parts = append(parts, fmt.Sprintf("... %s %.2f", last, by[last]))
	}
	return strings.Join(parts, ", ")
}
