package campaign

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"maelraft/internal/base/printable"
	"maelraft/internal/bench/faults"
	"maelraft/internal/bench/figures"
)

// Figures combine the measurements of all tests that have a verdict. Counts are totals.
type Figures struct {
	Tests      int `json:"tests"`
	Operations int `json:"operations"`
	Violations int `json:"violations"`
	// The next fields have one value from each test; see figures.Figures.
	ServedShare     Spread `json:"served_share"`
	ServableShare   Spread `json:"servable_share"`
	LongestGapMS    Spread `json:"longest_gap_ms"`
	LongestOutageMS Spread `json:"longest_outage_ms"`
	ServersPerOK    Spread `json:"servers_per_ok"`
	// Latency has, by function, the median over the tests of their median latency.
	Latency map[string]Latency `json:"latency_ms"`
	// OutageMS has one value for each failover; see figures.Outages.
	OutageMS Spread `json:"outage_ms"`

	Unanswered       int                      `json:"unanswered"`
	UnansweredHalted int                      `json:"unanswered_halted"`
	UnknownOutcomes  int                      `json:"unknown_outcomes"`
	NodesCutOff      int                      `json:"nodes_cut_from_leader"`
	Kills            map[string]figures.Kills `json:"kills"`
	FinalsAsked      int                      `json:"finals_asked"`
	FinalsServed     int                      `json:"finals_served"`
}

// Spread describes a list of values. All fields are 0 for an empty list.
type Spread struct {
	Count  int     `json:"count"`
	Least  float64 `json:"least"`
	Median float64 `json:"median"`
	Most   float64 `json:"most"`
}

func spreadOf(values []float64) Spread {
	n := len(values)
	if n == 0 {
		return Spread{}
	}
	slices.Sort(values)
	median := (values[(n-1)/2] + values[n/2]) / 2
	return Spread{n, values[0], median, values[n-1]}
}

// Latency is the latency of one function at all nodes and, if the leader is known, by role.
type Latency struct {
	All       float64 `json:"all"`
	Leader    float64 `json:"leader"`
	Followers float64 `json:"followers"`
}

func combine(outcomes []Outcome) Figures {
	sum := Figures{Latency: map[string]Latency{}, Kills: map[string]figures.Kills{}}
	var served, servable, gaps, longest, perOK, outages []float64
	all, leader, followers := medians{}, medians{}, medians{}
	for _, o := range outcomes {
		f := o.Figures
		if o.Aborted {
			continue
		}
		sum.Tests++
		sum.Operations += f.Operations.Total
		sum.Violations += o.Violations
		sum.Unanswered += f.Unanswered
		sum.UnansweredHalted += f.UnansweredHalted
		sum.UnknownOutcomes += f.UnknownOutcomes
		sum.NodesCutOff += f.Outages.NodesCutFromLeader
		sum.FinalsAsked += o.Finals.Asked
		sum.FinalsServed += o.Finals.Served
		for target, k := range f.Kills {
			old := sum.Kills[target]
			sum.Kills[target] = figures.Kills{Times: old.Times + k.Times, Nodes: old.Nodes + k.Nodes}
		}
		served = append(served, f.ServedShare)
		if f.Servable > 0 { // a share of no requests is not 0 %
			servable = append(servable, f.ServableShare)
		}
		if f.Operations.OK > 0 {
			perOK = append(perOK, f.ServersPerOK)
		}
		gaps = append(gaps, f.LongestGapMS)
		longest = append(longest, f.LongestOutage.MS())
		outages = append(outages, f.Outages.Each...)
		all.add(f.Latency)
		leader.add(f.LatencyAtLeader)
		followers.add(f.LatencyAtFollowers)
	}
	sum.ServedShare, sum.ServableShare = spreadOf(served), spreadOf(servable)
	sum.LongestGapMS, sum.ServersPerOK = spreadOf(gaps), spreadOf(perOK)
	sum.OutageMS = spreadOf(outages)
	sum.LongestOutageMS = spreadOf(longest)
	for name := range all {
		sum.Latency[name] = Latency{all.of(name), leader.of(name), followers.of(name)}
	}
	return sum
}

// medians collects, by function, the median latency of each test.
type medians map[string][]float64

func (m medians) add(byFunction map[string]figures.Quantiles) {
	for name, q := range byFunction {
		if q.Count > 0 {
			m[name] = append(m[name], q.P50)
		}
	}
}

func (m medians) of(name string) float64 { return spreadOf(m[name]).Median }

// write writes the figures, and leaves out the lines that do not apply to the campaign.
func (f Figures) write(b *strings.Builder) {
	if f.Operations == 0 {
		return
	}
	row := func(name, format string, args ...any) {
		fmt.Fprintf(b, "  %-20s %s\n", name, fmt.Sprintf(format, args...))
	}
	fmt.Fprintf(b, "\nFigures of %s with %s\n",
		printable.Count(f.Tests, "test", "tests"),
		printable.Count(f.Operations, "operation", "operations"))
	row("protocol violations", "%d", f.Violations)
	row("served", "least %.2f %%", 100*f.ServedShare.Least)
	row("timed out", "%d (%d at nodes that were paused or killed)", f.Unanswered, f.UnansweredHalted)
	if f.NodesCutOff > 0 {
		row("unknown outcomes", "%.2f per node cut off from the leader",
			float64(f.UnknownOutcomes)/float64(f.NodesCutOff))
	}
	row("longest outage", "median %.0f ms, most %.0f ms",
		f.LongestOutageMS.Median, f.LongestOutageMS.Most)
	for _, name := range slices.Sorted(maps.Keys(f.Latency)) {
		row(name+" latency", "%s", f.Latency[name].text())
	}
	if f.ServersPerOK.Count > 0 {
		row("messages per ok", "median %.1f between nodes", f.ServersPerOK.Median)
	}
	if len(f.Kills) > 0 {
		row("kills", "%s", f.killsText())
	}
	if f.FinalsAsked > 0 {
		row("final operations", "%d of %d answered", f.FinalsServed, f.FinalsAsked)
	}
}

func (l Latency) text() string {
	text := fmt.Sprintf("median %.1f ms", l.All)
	if l.Leader > 0 {
		text += fmt.Sprintf(", at the leader %.1f", l.Leader)
	}
	if l.Followers > 0 {
		text += fmt.Sprintf(", at followers %.1f", l.Followers)
	}
	return text
}

func (f Figures) killsText() string {
	sum, parts := figures.Kills{}, []string(nil)
	for _, target := range faults.Hits {
		k := f.Kills[target]
		sum.Times, sum.Nodes = sum.Times+k.Times, sum.Nodes+k.Nodes
		parts = append(parts, fmt.Sprintf("%s %d (%d)", target, k.Nodes, k.Times))
	}
	return fmt.Sprintf("%s (%s): %s", printable.Count(sum.Nodes, "process", "processes"),
		printable.Count(sum.Times, "fault", "faults"), strings.Join(parts, ", "))
}
