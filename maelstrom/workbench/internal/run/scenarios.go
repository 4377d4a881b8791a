package workbench

import (
	"context"
	"fmt"
	"strconv"
	"sync"
	"time"

	"maelraft/maelstrom/workbench/history"
	"maelraft/maelstrom/workbench/internal/raftmsg"
	"maelraft/maelstrom/workbench/internal/scenario"
	"maelraft/maelstrom/workbench/report"
	"maelraft/maelstrom/workbench/workload"
	"maelraft/maelstrom/workbench/workload/linkv"
)

// runLoad runs the scenarios if there are any, and otherwise the workload's random operations.
func (b *bench) runLoad(ctx context.Context) error {
	if b.opts.Scenario == "" {
		return b.load.Load(ctx)
	}
	selected, _ := b.opts.selectScenarios() // validated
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
		if b.opts.caller.isLesson {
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
