package availability

import (
	"context"
	"fmt"
	"time"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/cluster/clock"
	"maelraft/internal/bench/cluster/load"
	"maelraft/internal/bench/cluster/members"
	"maelraft/internal/bench/cluster/network"
	"maelraft/internal/bench/cluster/process"
	"maelraft/internal/bench/cluster/protocol"
	"maelraft/internal/bench/faults"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/workload"
	"maelraft/internal/bench/workload/linkv"
)

// opsPerKey keeps the check short, although many writes have an unknown outcome.
const opsPerKey = 200

// test is one run of a scenario. It connects the bench's parts as maelraft test does for lin-kv,
// and implements load.Cluster.
type test struct {
	scenario
	seed uint64
	dir  string // for the nodes' logs and data

	cluster  *process.Cluster
	recorder *history.Recorder
}

// run must be called in a bubble of testing/synctest. A history that is not valid is no error.
func (t *test) run(ctx context.Context, node contestant) (outcome, error) {
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	var err error
	t.cluster, err = process.Start(ctx, process.Config{
		Nodes: t.Nodes(), Launch: node(t),
		Network: network.Config{
			Clock: clock.New(), Sleep: clock.Sleep, Seed: t.seed,
			Delay:  network.Delay{Mean: t.latency, Dist: t.dist},
			Quirks: t.quirks, Redeliver: t.hasKills(),
		},
		LogDir: t.dir, LogLimit: 1 << 20, NoServices: true,
		Fail: fail, Note: func(v *protocol.Violation) { fail(v) }, Warn: func(string) {},
	})
	if err != nil {
		return outcome{}, err
	}
	defer t.cluster.Stop()

	// The wrapper hides the methods with which load would schedule the clients as Maelstrom does.
	work := struct{ workload.Workload }{linkv.New(t.groups, opsPerKey, false)}
	t.recorder = history.NewRecorder()
	clients := load.New(t, work, load.Options{
		Workload: "lin-kv", Seed: t.seed, TimeLimit: t.duration, Threads: 2 * t.nodes * t.groups,
		Gap: time.Duration(float64(time.Second) / t.rate), Patience: t.timeout,
		Reusable: true, Quirks: t.quirks,
	}, t.recorder)
	if err := clients.SetUp(ctx); err != nil {
		return outcome{}, err
	}
	t.recorder.Begin()
	faulty, stopFaults := context.WithCancel(ctx)
	injected := make(chan []faults.Phase)
	go func() { injected <- t.injectFaults(faulty) }()
	err = clients.Load(ctx)
	stopFaults()
	phases := <-injected
	if err != nil {
		return outcome{}, err
	}

	h := clients.History()
	o := newOutcome(t.scenario, h.Ops, newTimeline(t.Nodes(), phases))
	traffic := t.cluster.Net.Snapshot().Servers
	o.messages, o.bytes = traffic.Sent, int(traffic.Bytes)
	if result := work.Check(h).Strict; result.Verdict != checker.Valid {
		o.invalid = fmt.Errorf("the history is %v", result.Verdict)
		for _, a := range result.Anomalies {
			o.invalid = fmt.Errorf("%w\n%s: %s", o.invalid, a.Name, a.Meaning)
		}
	}
	return o, context.Cause(ctx)
}

// injectFaults runs the script or the nemesis, and returns what it has done.
func (t *test) injectFaults(ctx context.Context) []faults.Phase {
	if t.script != nil {
		t.script.start(t.cluster.Net, t.latency)
		if clock.Sleep(ctx, strikeAt) {
			t.requireLeader(ctx)
		}
		return t.script.phases(t.Nodes())
	}
	nemesis := &faults.Nemesis{
		Target: t.cluster, Nodes: t.Nodes(), Recorder: t.recorder, Limit: t.duration,
		Board: &members.Board{Now: t.recorder.Now}, Patient: members.StatusLimit(t.latency),
		Fail: t.cluster.Fail,
	}
	if t.hasKills() { // some are aimed at the leader
		nemesis.Askers = members.NewAskers(t.cluster.Net, t.Nodes(), nemesis.Board)
	}
	nemesis.Play(ctx, faults.Program{Seed: t.seed, Drawn: t.nemesis, Interval: t.interval})
	return nemesis.Record()
}

// requireLeader fails the test if a script has missed the leader.
func (t *test) requireLeader(ctx context.Context) {
	board := &members.Board{Now: t.recorder.Now}
	members.AskAll(ctx, members.NewAskers(t.cluster.Net, t.Nodes(), board), t.timeout)
	if got := board.Leader(0); got != leader {
		t.cluster.Fail(fmt.Errorf("the script needs %s as the leader, got %q", leader, got))
	}
}

// Nodes returns the names of the nodes.
func (t *test) Nodes() []string { return protocol.Names(t.nodes) }

// Connect connects a new client to a node.
func (t *test) Connect(node string) (string, workload.RoundTrip) {
	client := t.cluster.Net.AddClient()
	return client.ID, func(ctx context.Context, request []byte) ([]byte, error) {
		return client.RoundTrip(ctx, node, request)
	}
}

// Heal does nothing, because a test ends with its faults.
func (t *test) Heal(context.Context) error { return nil }
