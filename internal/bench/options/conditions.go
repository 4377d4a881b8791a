package options

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"maelraft/internal/base/printable"
	"maelraft/internal/bench/faults/faultplan"
	"maelraft/internal/bench/options/spec"
)

// headers returns the header of a test, and the brief one for a terminal. The report has all the
// conditions, and the command that repeats the test has the seed.
func (o Request) headers(t spec.Test) (full, brief spec.Header) {
	setup := o.setupConditions(t)
	rules, isDefault := o.rulesCondition()
	full.Title, brief.Title = o.title(o.Bin), o.title(filepath.Base(o.Bin))
	full.Conditions = slices.Concat(setup, []string{rules, fmt.Sprintf("seed     %d", o.Seed)})
	switch {
	case o.Added.Answers: // the task; its scorecard will have the targets
		brief.Conditions = setup[:min(len(o.Added.Purpose), 1)]
	case isDefault:
		brief.Conditions = setup
	default:
		brief.Conditions = append(setup, rules)
	}
	return full, brief
}

// title says what is tested. bin names the program.
func (o Request) title(bin string) string {
	of := strings.Join(append([]string{bin}, o.NodeArgs...), " ")
	if len(o.Cluster) > 0 {
		of = "the cluster at " + strings.Join(o.Cluster, ", ")
	}
	nodes := printable.Count(len(o.nodeNames()), "node", "nodes")
	return fmt.Sprintf("Testing %s on %s of %s", o.Workload, nodes, of)
}

// setupConditions describes the task, the nodes' state, the load and the network.
func (o Request) setupConditions(t spec.Test) []string {
	network := "no delay between nodes"
	if o.Latency > 0 {
		network = fmt.Sprintf("%d ms delay between nodes (%s)", o.Latency, o.LatencyDist)
	}
	faults := "no faults"
	if o.NemesisPlan != "" {
		faults = printable.Count(len(o.plan.Lines), "fault", "faults") + " from " + o.NemesisPlan
	} else if names := o.faults(); len(names) > 0 {
		faults = o.drawnCondition(names)
	}
	lines := slices.Clone(o.Added.Purpose)
	if len(o.Cluster) > 0 && IsKeyless(o.Workload) {
		lines = append(lines,
			"state    use a new cluster: data left by an earlier test is reported as an anomaly")
	}
	if o.Kills() && o.mayLoseData() && o.Scenario == "" {
		lines = append(lines, "state    a killed node restarts without its data, "+o.dataRemedy())
	}
	if t.Faults.Redeliver {
		lines = append(lines,
			"restart  a restarted node receives the oldest ten messages that it missed")
	}
	clients := printable.Count(t.Load.Threads, "client thread", "client threads")
	load := fmt.Sprintf("%s, %g operations/s for %g s", clients, o.Rate, o.TimeLimit)
	if o.Scenario != "" {
		load = fmt.Sprintf("the operations of the scenarios, for at most %g s", o.TimeLimit)
		faults = "scenarios: " + strings.ReplaceAll(o.Scenario, ",", ", ")
	}
	lines = append(lines,
		fmt.Sprintf("load     %s, timeout %v", load, t.Load.ReplyTimeout),
		fmt.Sprintf("network  %s; %s", network, faults),
	)
	if cut := t.Faults.LastCut; cut != nil {
		lines = append(lines, "added    a last cut: "+cut.String())
	}
	if from := t.Faults.StaleFrom; from > 0 {
		lines = append(lines, fmt.Sprintf(
			"added    staleness: from %g s on, seq-kv is as stale as it may be", from.Seconds()))
	}
	return lines
}

// drawnCondition says how often the named faults come.
func (o Request) drawnCondition(names []string) string {
	if o.Added.AsMaelstrom { // kills and pauses share a schedule
		names = strings.Split(strings.Replace(o.Nemesis, "kill,pause", "kill or pause", 1), ",")
	}
	if i := slices.Index(names, faultplan.PowerCut); i >= 0 && o.firstFaults().PacesCuts {
		const paced = "power-cut, again after every few served requests"
		others := slices.Delete(slices.Clone(names), i, i+1)
		if len(others) == 0 {
			return paced
		}
		return o.drawnCondition(others) + "; " + paced
	}
	return fmt.Sprintf("%s, each starting or ending every %g s on average",
		strings.Join(names, ", "), o.interval())
}

// mayLoseData reports whether the bench starts the nodes, and knows of no place for their data.
// maelraft's own node needs none.
func (o Request) mayLoseData() bool {
	return len(o.Cluster) == 0 && !o.hasDirectories() && !isOwnProgram(o.Bin)
}

// dataRemedy says how a killed node gets a directory. maelstrom test has no --data-flag.
func (o Request) dataRemedy() string {
	if o.Added.AsMaelstrom {
		return "unless its arguments give it a directory"
	}
	return "except for its files; --data-flag gives it a data directory"
}

// rulesCondition says which rules decide the verdict, and whether these are the default.
func (o Request) rulesCondition() (line string, isDefault bool) {
	switch {
	case o.Added.AsMaelstrom:
		return "rules    Maelstrom's; what only maelraft's strict rules find is a warning", false
	case o.MaelstromQuirks:
		return "rules    Maelstrom's (--maelstrom-quirks)", false
	}
	return "rules    strict", true
}
