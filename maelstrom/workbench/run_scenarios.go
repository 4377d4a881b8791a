package workbench

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"time"

	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/history"
	"maelraft/maelstrom/workbench/internal/raftmsg"
	"maelraft/maelstrom/workbench/internal/scenario"
	"maelraft/maelstrom/workbench/report"
	"maelraft/maelstrom/workbench/workload"
	"maelraft/maelstrom/workbench/workload/linkv"
)

// Defaults of the command line with --scenario.
const (
	// scenarioNodes is even, because only then can a candidate have exactly half of the votes. Its
	// minority is as large as that of the paper's five nodes.
	scenarioNodes = 6
	// scenarioSeconds leaves time to start the nodes and to check the run within one minute.
	scenarioSeconds = 55
)

// useScenarioDefaults adapts the options that the user has not given to --scenario.
func (o *Options) useScenarioDefaults(given []string) {
	if o.Scenario == "" {
		return
	}
	if !slices.Contains(given, "--node-count") {
		o.NodeCount = scenarioNodes
	}
	if !slices.Contains(given, "--time-limit") {
		o.TimeLimit = scenarioSeconds
	}
}

func (o Options) validateScenario() error {
	if o.Scenario == "" {
		return nil
	}
	_, err := scenario.Select(o.Scenario)
	switch {
	case err != nil:
		return fmt.Errorf("--scenario: %w", err)
	case o.Workload != linKV:
		return errors.New("--scenario requires --workload lin-kv")
	case len(o.Cluster) > 0:
		return errors.New("--scenario cannot control the messages of a running --cluster")
	case len(o.faults()) > 0:
		return errors.New("--scenario and --nemesis cannot be combined")
	case len(o.nodeNames()) < scenario.MinNodes:
		return fmt.Errorf("--scenario needs at least %d nodes, got %d",
			scenario.MinNodes, len(o.nodeNames()))
	}
	return nil
}

// scenariosKill reports whether a selected scenario kills nodes.
func (o Options) scenariosKill() bool {
	selected, _ := scenario.Select(o.Scenario) // Validate reports the error
	return slices.ContainsFunc(selected, func(s scenario.Scenario) bool { return s.Kills })
}

// hasDirectories reports whether each node is given a place of its own for its data.
func (o Options) hasDirectories() bool { return o.DataFlag != "" || o.hasNodeArg("{node}") }

// runLoad runs the scenarios if there are any, and otherwise the workload's random operations.
func (b *bench) runLoad(ctx context.Context) error {
	if b.opts.Scenario == "" {
		return b.load.Load(ctx)
	}
	selected, _ := scenario.Select(b.opts.Scenario) // validated
	return b.load.Script(ctx, func(ctx context.Context) {
		cfg := scenario.Config{
			Nodes: b.nodes, Network: b.cluster.Net, Seed: b.opts.Seed, Now: b.recorder.Now,
			Limit: seconds(b.opts.TimeLimit), Prologue: &b.prologue,
			Names:   raftmsg.ValidNames(b.opts.RaftNames),
			Done:    func(s report.Scenario) { b.out.Doing("Scenario %s: %s", s.Name, s.Outcome()) },
			Waiting: b.sayWaiting,
		}
		if b.opts.hasDirectories() {
			cfg.Kill = func(node string) func() { return b.nemesis.Kill(ctx, node) }
		}
		if b.opts.caller.narrate != nil {
			cfg.Pause = time.Duration(b.opts.Latency) * time.Millisecond
		}
		if b.opts.Rate > 0 {
			cfg.Client = scenarioClient{ctx, b, &sync.Mutex{}}
		}
		b.scenarios = scenario.Run(ctx, cfg, selected)
	})
}

// sayWaiting tells the user what a scenario has been waiting for.
func (p *plan) sayWaiting(what string, limit time.Duration) {
	text := fmt.Sprintf("up to %.0f s for %s ...", limit.Seconds(), what)
	p.out.Say("Waiting %s", text)
	if waiting := p.opts.caller.waiting; waiting != nil {
		waiting(text)
	}
}

// scenarioClient performs the operations of scenarios as part of the checked history.
type scenarioClient struct {
	ctx context.Context
	*bench
	mu *sync.Mutex // guards the workload's keys
}

func (c scenarioClient) Write(node string, key, value int) bool {
	c.mu.Lock()
	c.profile.Workload.(*linkv.Workload).Use(key)
	c.mu.Unlock()
	pair := linkv.Pair{Key: key, Value: []byte(strconv.Itoa(value))}
	return c.perform(node, &linkv.Write{Pair: pair}).Served()
}

func (c scenarioClient) Read(node string, key int) bool {
	return c.perform(node, &linkv.Read{Pair: linkv.Pair{Key: key}}).Served()
}

func (c scenarioClient) perform(node string, o workload.Operation) *history.Op {
	return c.load.Perform(c.ctx, node, o)
}

// judgeScenarios makes a test unknown if it has reached none of its scenarios: it has then tested
// nothing.
func (j *judgment) judgeScenarios(all []report.Scenario) {
	reached := func(s report.Scenario) bool { return s.Reached }
	if len(all) > 0 && !slices.ContainsFunc(all, reached) {
		j.add(checker.Unknown, report.NoScenarioReached)
	}
}
