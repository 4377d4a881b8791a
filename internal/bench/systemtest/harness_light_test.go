package systemtest

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/cluster/clock"
	"maelraft/internal/bench/cluster/load"
	"maelraft/internal/bench/cluster/members"
	"maelraft/internal/bench/cluster/network"
	"maelraft/internal/bench/cluster/process"
	"maelraft/internal/bench/cluster/protocol"
	"maelraft/internal/bench/faults"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/options/spec"
	"maelraft/internal/bench/workload"
	"maelraft/internal/bench/workload/benchtest"
)

// lightRun is a test with the bench's cluster, load and nemesis, but without its judge, advice,
// store and pages. It is the load.Cluster of its load.
type lightRun struct {
	spec    spec.Test
	cluster *process.Cluster
	nemesis *faults.Nemesis
}

// runLight tests nodes in virtual time, and returns the result of benchtest.Record.
func runLight(t *testing.T, test spec.Test, nodes process.Launcher) (r checker.Result) {
	t.Helper()
	logs := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		fail := func(err error) { t.Error(err) }
		cluster, err := process.Start(t.Context(), process.Config{
			Nodes: test.Nodes.Names, Launch: nodes, LogDir: logs,
			Network: network.Config{
				Clock: clock.New(), Sleep: clock.Sleep, Seed: test.Seed,
				Delay: test.Faults.Delay, Quirks: test.Rules.Quirks,
			},
			Fail: fail, Note: func(v *protocol.Violation) { fail(v) }, Warn: func(string) {},
		})
		if err != nil {
			t.Fatal(err)
		}
		defer cluster.Stop()
		run := &lightRun{spec: test, cluster: cluster}
		create := func([]string) workload.Workload { return test.Load.New() }
		r = benchtest.Record(t, test.Nodes.Names, create, run.drive)
	})
	return r
}

func (r *lightRun) drive(w workload.Workload, recorder *history.Recorder) error {
	ctx, l, f := r.cluster.Ctx, r.spec.Load, r.spec.Faults
	run := load.New(r, w, load.Options{
		Seed: r.spec.Seed, TimeLimit: l.TimeLimit, Threads: l.Threads, Gap: l.Gap,
		Patience: l.ReplyTimeout, Settle: l.Settle, Reusable: l.Reusable,
		Quirks: r.spec.Rules.Quirks,
	}, recorder)
	r.nemesis = &faults.Nemesis{
		Target: r.cluster, Nodes: r.Nodes(), Recorder: recorder, Limit: l.TimeLimit,
		Board: &members.Board{Now: recorder.Now}, Fail: r.cluster.Fail, Killed: run.Killed,
		Strict: true, HasState: f.HasState,
	}
	if err := run.SetUp(ctx); err != nil {
		return err
	}
	recorder.Begin()
	var schedules sync.WaitGroup // they end at the time limit
	schedules.Go(func() { r.nemesis.Play(ctx, f.Program(r.spec.Seed)) })
	err := run.Load(ctx)
	schedules.Wait()
	if err != nil {
		return err
	}
	_, err = run.Finish(ctx)
	return err
}

func (r *lightRun) Nodes() []string { return r.spec.Nodes.Names }

func (r *lightRun) Connect(node string) (string, workload.RoundTrip) {
	c := r.cluster.Net.AddClient()
	return c.ID, func(ctx context.Context, request []byte) ([]byte, error) {
		return c.RoundTrip(ctx, node, request)
	}
}

func (r *lightRun) Heal(ctx context.Context) error {
	r.nemesis.Heal(ctx)
	return nil
}
