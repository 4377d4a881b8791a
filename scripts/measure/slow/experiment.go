package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"sync"
	"time"

	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/clock"
	"maelraft/maelstrom/workbench/history"
	"maelraft/maelstrom/workbench/load"
	"maelraft/maelstrom/workbench/workload/linkv"
)

// The network and the load.
const (
	latency   = 10 * time.Millisecond  // one way, between any two nodes
	slowDelay = 600 * time.Millisecond // added to each message to or from the slow node
	meanGap   = 10 * time.Millisecond  // between two requests
	// clientTimeout is Maelstrom's. A later reply counts only as the end of a failover.
	clientTimeout = time.Second
	// activeKeys and perKey keep the check short, although many writes have an unknown outcome.
	activeKeys, perKey = 4, 20
)

// The phases of a test.
const (
	warmUp   = 2 * time.Second  // before the node becomes slow
	rampTime = 3 * time.Second  // the start of window, if the delay grows gradually
	window   = 12 * time.Second // in which the requests count
)

// errWrongRole discards a test whose slow node did not have the role that the experiment needs.
var errWrongRole = errors.New("the slow node had the wrong role")

// experiment is a kind of test.
type experiment struct {
	nodes      int
	slowLeader bool // otherwise a follower is slow, and the leader is killed after the window
}

// String names the experiment in the table.
func (e experiment) String() string {
	if e.slowLeader {
		return fmt.Sprint("leader of ", e.nodes)
	}
	return fmt.Sprint("follower of ", e.nodes)
}

// ramp returns the time in which the delay grows. A follower becomes slow at once with odd seeds.
// A leader never does, because its followers would take the pause for a crash and replace it.
func (e experiment) ramp(seed uint64) time.Duration {
	if !e.slowLeader && seed%2 == 1 {
		return 0
	}
	return rampTime
}

// failoverLimit returns how long a test continues after the leader is killed. Of three nodes, the
// slow one is then needed for the majority, so each round of an election takes over a second.
func (e experiment) failoverLimit() time.Duration {
	if e.nodes == 3 {
		return 15 * time.Second
	}
	return 5 * time.Second
}

// test is one run of an experiment with one program.
type test struct {
	experiment
	seed     uint64
	cluster  *cluster
	recorder *history.Recorder
	workers  sync.WaitGroup
}

// runTest runs a test and checks its history. After a failure it keeps the nodes' logs.
func runTest(ctx context.Context, e experiment, program string, seed uint64) (outcome, error) {
	dir, err := os.MkdirTemp("", "maelraft-slow-")
	if err != nil {
		return outcome{}, err
	}
	running, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	var o outcome
	t := &test{experiment: e, seed: seed, recorder: history.NewRecorder()}
	if t.cluster, err = startCluster(running, program, e.nodes, seed, dir, fail); err == nil {
		o, err = t.run(running)
		t.cluster.Stop()
	}
	if err != nil && !errors.Is(err, errWrongRole) && ctx.Err() == nil {
		return o, fmt.Errorf("%w\nthe nodes' logs are in %s", err, dir)
	}
	return o, errors.Join(err, os.RemoveAll(dir))
}

func (t *test) run(ctx context.Context) (outcome, error) {
	nodes, err := t.cluster.byRole(ctx)
	if err != nil {
		return outcome{}, err
	}
	work := linkv.New(activeKeys, perKey, false)
	clients := load.New(t.cluster, work, load.Options{Patience: t.failoverLimit()}, t.recorder)
	t.recorder.Begin()
	var faults timeline
	var usable bool
	if err := clients.Script(ctx, func(ctx context.Context) {
		ctx, stop := context.WithCancel(ctx)
		t.workers.Go(func() { t.sendRequests(ctx, clients, work, nodes) })
		faults, usable = t.injectFaults(ctx, nodes)
		stop()
		t.workers.Wait()
	}); err != nil {
		return outcome{}, err
	}
	h := clients.History()
	if err := check(work, h); err != nil {
		return outcome{}, err
	}
	if !usable {
		return outcome{}, errWrongRole
	}
	o := newOutcome(h.Ops, faults)
	mean, _, _ := t.cluster.Net.Late.Summary()
	o.lateness = ms(mean)
	return o, nil
}

// sendRequests sends requests to random nodes until ctx is canceled. Each has its own client, so
// that a node which stalls gets no fewer requests. The leader is the first of nodes, so a seed
// sends each request to the same role in both programs.
func (t *test) sendRequests(ctx context.Context, r *load.Run, w *linkv.Workload, nodes []string) {
	draws := clock.Stream(t.seed, "requests", "")
	for due := time.Now(); clock.Sleep(ctx, time.Until(due)); {
		node, op := nodes[draws.IntN(len(nodes))], w.Next(draws)
		t.workers.Go(func() { r.Perform(ctx, node, op) })
		due = due.Add(clock.Gap(draws, meanGap))
	}
}

// injectFaults returns at the end of the test. It reports whether the slow node had its role.
func (t *test) injectFaults(ctx context.Context, nodes []string) (_ timeline, usable bool) {
	clock.Sleep(ctx, warmUp)
	if t.cluster.leader(ctx) != nodes[0] {
		return timeline{}, false
	}
	faults := timeline{slow: nodes[0], slowAt: t.recorder.Now()}
	if !t.slowLeader {
		faults.slow = nodes[1+clock.Stream(t.seed, "slow", "").IntN(len(nodes)-1)]
	}
	t.workers.Go(func() { slowDown(ctx, t.cluster.Net, faults.slow, t.ramp(t.seed)) })
	const lastReply = window + clientTimeout
	if t.slowLeader {
		clock.Sleep(ctx, lastReply)
		return faults, true
	}
	if !t.cluster.followsFor(ctx, faults.slow, lastReply) {
		return faults, false
	}
	leader := t.cluster.leader(ctx)
	t.cluster.Kill(leader)
	faults.killedAt = t.recorder.Now()
	clock.Sleep(ctx, t.failoverLimit())
	return faults, leader != faults.slow
}

// check returns an error unless the replies are well formed and the history is linearizable.
func check(work *linkv.Workload, h *history.History) error {
	for _, op := range h.Ops {
		if op.Code == history.Malformed {
			return fmt.Errorf("%s sent a malformed reply: %s", op.Node, op.Text)
		}
	}
	if result := work.Check(h).Strict; result.Verdict != checker.Valid {
		return fmt.Errorf("the history is %v: %+v", result.Verdict, result.Anomalies)
	}
	return nil
}
