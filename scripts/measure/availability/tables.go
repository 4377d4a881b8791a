package availability

import (
	"fmt"
	"strings"
)

// result holds the outcomes of a scenario, by seed.
type result struct {
	scenario
	ours, peer []outcome
}

// target is a bound on our figure.
type target struct {
	name string
	met  func(ours, peer float64) bool
}

var (
	peersFigure = &target{"peer", func(ours, peer float64) bool { return ours <= peer }}
	belowPeer   = &target{"below peer", func(ours, peer float64) bool { return ours < peer }}
)

func atMost(limit float64) *target {
	return &target{fmt.Sprint(limit), func(ours, _ float64) bool { return ours <= limit }}
}

func (r result) verdict(f figure, t *target) string {
	if ours := f.of(r.ours); ours != never && t.met(ours, f.of(r.peer)) {
		return "yes"
	}
	return "**no**"
}

// tables returns the results in Markdown.
func tables(results []result) string {
	return strings.Join([]string{
		validity(results), mainTable(results), costTable(results), latencyTable(results),
	}, "\n")
}

// validity needs to count only the peer's histories, because one of ours would fail the benchmark.
func validity(results []result) string {
	var list string
	for _, r := range results {
		invalid := 0
		for _, o := range r.peer {
			if o.invalid != nil {
				invalid++
			}
		}
		if invalid > 0 {
			list += fmt.Sprintf("- %v: %d of %d\n", r.scenario, invalid, len(r.peer))
		}
	}
	if list == "" {
		return "Every history of both nodes was valid.\n"
	}
	return "Every history of maelraft was valid. These of the peer were not:\n\n" + list
}

func mainTable(results []result) string {
	table := line("Nodes, latency, faults", "Figure", "Ours", "Peer", "Floor", "At most", "Met") +
		"|---|---|--:|--:|--:|--:|---|\n"
	for _, r := range results {
		name := r.String()
		for _, row := range r.rows {
			var floor, target, met string
			f := row.figure
			if row.floor != nil {
				floor = fmt.Sprint(*row.floor)
			}
			if row.target != nil {
				target, met = row.target.name, r.verdict(f, row.target)
			}
			table += line(name, f.name, f.format(r.ours), f.format(r.peer), floor, target, met)
			name = ""
		}
	}
	return table
}

func costTable(results []result) string {
	table := "In every scenario, the targets are to miss no more than the peer, and to send fewer\n" +
		"messages between nodes per served request.\n\n" +
		line("Nodes, latency, faults", "Missed, %", "Peer", "Met", "Messages", "Peer", "Met") +
		"|---|--:|--:|---|--:|--:|---|\n"
	for _, r := range results {
		table += line(r.String(),
			missed.format(r.ours), missed.format(r.peer), r.verdict(missed, peersFigure),
			messages.format(r.ours), messages.format(r.peer), r.verdict(messages, belowPeer))
	}
	return table
}

func latencyTable(results []result) string {
	table := "Latencies are the median / p99, in ms. They leave out what a node has missed.\n\n" +
		line("Nodes, latency, faults", "Read", "Peer", "Write", "Peer") + "|---|--:|--:|--:|--:|\n"
	read := func(o []outcome) string { return readMedian.format(o) + " / " + readP99.format(o) }
	write := func(o []outcome) string { return writeMedian.format(o) + " / " + writeP99.format(o) }
	for _, r := range results {
		table += line(r.String(), read(r.ours), read(r.peer), write(r.ours), write(r.peer))
	}
	return table
}

func line(cells ...string) string { return "| " + strings.Join(cells, " | ") + " |\n" }
