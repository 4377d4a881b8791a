package run

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"sync"
	"time"

	"maelraft/internal/bench/faults/faultplan"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/raft/raftmsg"
	"maelraft/internal/bench/raft/scenario"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/workload"
	"maelraft/internal/bench/workload/linkv"
)

// runLoad runs the scenarios if there are any, and otherwise the workload's random operations.
func (b *bench) runLoad(ctx context.Context) error {
	if len(b.spec.Load.Scenarios) == 0 {
		return b.load.Load(ctx)
	}
	return b.load.Script(ctx, func(ctx context.Context) {
		cfg := scenario.Config{
			Nodes: b.spec.Nodes.Names, Network: b.cluster.Net, Seed: b.spec.Seed,
			Now: b.recorder.Now, Limit: b.spec.Load.TimeLimit, Prologue: &b.prologue,
			Names: raftmsg.ValidNames(b.spec.Nodes.RaftNames),
			Done: func(s result.Scenario) {
				b.out.Doing("Scenario %s: %s", s.Name, s.Outcome())
			},
			Waiting: b.sayWaiting,
		}
		if b.spec.Nodes.HasDirectories {
			fault := cmp.Or(b.spec.Faults.InScenarios, faultplan.Kill)
			cfg.Kill = func(nodes ...string) func() { return b.nemesis.Kill(ctx, fault, nodes...) }
			cfg.Lag = b.nemesis.Lag
		}
		if b.spec.Caller.IsLesson {
			cfg.Pause = b.spec.Faults.Delay.Mean
		}
		if b.spec.Load.Gap != 0 {
			cfg.Client = scenarioClient{ctx, b, &sync.Mutex{}}
		}
		b.evidence.Scenarios = scenario.Run(ctx, cfg, b.spec.Load.Scenarios)
	})
}

// sayWaiting tells the user what a scenario has been waiting for.
func (b *bench) sayWaiting(what string, limit time.Duration) {
	text := fmt.Sprintf("up to %.0f s for %s ...", limit.Seconds(), what)
	b.out.Say("Waiting %s", text)
	if waiting := b.spec.Caller.Waiting; waiting != nil {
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
	c.workload.(*linkv.Workload).Use(key)
	c.mu.Unlock()
	pair := linkv.Pair{Key: key, Value: []byte(strconv.Itoa(value))}
	return c.perform(node, &linkv.Write{Pair: pair}).Served()
}

func (c scenarioClient) Read(node string, key int) bool {
	return c.perform(node, &linkv.Read{Key: key}).Served()
}

func (c scenarioClient) perform(node string, o workload.Operation) *history.Op {
	return c.load.Perform(c.ctx, node, o)
}
