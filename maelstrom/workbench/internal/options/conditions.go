package workbench

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"maelraft/maelstrom/internal/base/printable"
	"maelraft/maelstrom/workbench/process"
)

// conditions describes the settings of a test, one topic per line.
func conditions(o Options, threads int) []string {
	rules, _ := rulesCondition(o)
	return append(setupConditions(o, threads), rules, fmt.Sprintf("seed     %d", o.Seed))
}

// setupConditions describes the task, the nodes' state, the load and the network.
func setupConditions(o Options, threads int) []string {
	network := "no delay between nodes"
	if o.Latency > 0 {
		network = fmt.Sprintf("%d ms delay between nodes (%s)", o.Latency, o.LatencyDist)
	}
	faults := "no faults"
	if o.NemesisPlan != "" {
		faults = printable.Count(len(o.planned.lines), "fault", "faults") + " from " + o.NemesisPlan
	} else if names := o.faults(); len(names) > 0 {
		faults = fmt.Sprintf("%s, each starting or ending every %g s on average",
			strings.Join(names, ", "), o.NemesisInterval)
	}
	lines := slices.Clone(o.caller.header)
	if len(o.Cluster) > 0 && slices.Contains(keyless, o.Workload) {
		lines = append(lines,
			"state    use a new cluster: data left by an earlier test is reported as an anomaly")
	}
	if o.Kills() && !o.hasDirectories() && len(o.Cluster) == 0 && o.Scenario == "" {
		lines = append(lines, "state    a killed node restarts without its data, "+
			"unless its arguments or --data-flag give it a directory")
	}
	if o.Redeliver {
		lines = append(lines,
			"restart  a restarted node receives the oldest ten messages that it missed")
	}
	clients := printable.Count(threads, "client thread", "client threads")
	load := fmt.Sprintf("%s, %g operations/s for %g s", clients, o.Rate, o.TimeLimit)
	if o.Scenario != "" {
		load = fmt.Sprintf("the operations of the scenarios, for at most %g s", o.TimeLimit)
		faults = "scenarios: " + strings.ReplaceAll(o.Scenario, ",", ", ")
	}
	lines = append(lines,
		fmt.Sprintf("load     %s, timeout %v", load, newWorkload(o, threads).replyTimeout),
		fmt.Sprintf("network  %s; %s", network, faults),
	)
	if cut := o.lastCut(); cut != nil {
		lines = append(lines, "added    a last cut: "+cut.String())
	}
	if from := o.staleFrom(); from > 0 {
		lines = append(lines, fmt.Sprintf(
			"added    staleness: from %g s on, seq-kv is as stale as it may be", from.Seconds()))
	}
	return lines
}

// rulesCondition says which rules decide the verdict, and whether these are the default.
func rulesCondition(o Options) (line string, isDefault bool) {
	switch {
	case o.behavior.fixedQuirks:
		return "rules    Maelstrom's; what only maelraft's strict rules find is a warning", false
	case o.MaelstromQuirks:
		return "rules    Maelstrom's (--maelstrom-quirks)", false
	}
	return "rules    strict", true
}

// briefConditions returns the conditions that a terminal shows. The report has all of them, and the
// command that repeats the test has the seed.
func briefConditions(o Options, threads int) []string {
	lines := setupConditions(o, threads)
	if o.caller.answers {
		return lines[:min(len(o.caller.header), 1)] // the task; its scorecard will have the targets
	}
	if rules, isDefault := rulesCondition(o); !isDefault {
		lines = append(lines, rules)
	}
	return lines
}

// header prints the settings of the test, and warns about suspect arguments for the nodes.
func (p *plan) header() {
	bin := p.opts.Bin
	if p.out.Brief() {
		bin = filepath.Base(bin)
	}
	of := strings.Join(append([]string{bin}, p.opts.NodeArgs...), " ")
	if len(p.opts.Cluster) > 0 {
		of = "the cluster at " + strings.Join(p.opts.Cluster, ", ")
	}
	nodes := printable.Count(len(p.nodes), "node", "nodes")
	p.out.Say("Testing %s on %s of %s", p.opts.Workload, nodes, of)
	lines := conditions(p.opts, p.threads)
	if p.out.Brief() {
		lines = briefConditions(p.opts, p.threads)
	}
	for _, line := range lines {
		p.out.Say("  %s", line)
	}
	dir := os.TempDir()
	if p.opts.behavior.maelstromLauncher {
		dir = process.MaelstromDir()
	}
	for _, arg := range p.opts.NodeArgs {
		if flag := mangledFlag(arg); flag != "" {
			p.out.Warn(fmt.Sprintf("WARN %s starts with a typographic dash, so it is an argument "+
				"for the nodes (did you mean %s?)", arg, flag))
		}
		if _, err := os.Stat(arg); err == nil && !filepath.IsAbs(arg) {
			full, _ := filepath.Abs(arg) // on error, the hint merely lacks the path
			p.out.Warn(fmt.Sprintf("WARN nodes run in %s and will not find %s there: "+
				"give its full path, %s", dir, arg, full))
		}
	}
}
