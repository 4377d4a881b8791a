package workbench

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"maelraft/maelstrom/transport"
	"maelraft/maelstrom/workbench/clock"
	"maelraft/maelstrom/workbench/faults"
	"maelraft/maelstrom/workbench/history"
	"maelraft/maelstrom/workbench/internal/inprocess"
	"maelraft/maelstrom/workbench/internal/raftmsg"
	"maelraft/maelstrom/workbench/internal/scenario"
	"maelraft/maelstrom/workbench/load"
	"maelraft/maelstrom/workbench/members"
	"maelraft/maelstrom/workbench/network"
	"maelraft/maelstrom/workbench/network/services"
	"maelraft/maelstrom/workbench/process"
	"maelraft/maelstrom/workbench/protocol"
	"maelraft/maelstrom/workbench/workload"
)

// bench runs one test. It holds the parts that are running, and collects the evidence.
type bench struct {
	evidence

	// The bench's access to the machine, which tests replace.
	clock  clock.Clock
	launch process.Launcher
	sleep  clock.Sleeper
	busy   func() func() bool // starts a measurement of CPU saturation

	fail     context.CancelCauseFunc
	starved  func() bool // reports whether the CPUs have been saturated since the test started
	watch    *clock.Watch
	recorder *history.Recorder
	stale    *staleness
	cluster  *process.Cluster
	remote   *remote // nil if the bench starts the nodes
	load     *load.Run
	board    *members.Board
	nemesis  *faults.Nemesis
	members  *faults.Membership // nil without the membership nemesis
	prologue scenario.Prologue
	mayLoop  bool // the idle nodes kept sending, and no loop has been found yet

	overheard *raftmsg.Leadership // nil unless overhearLeader has returned a filter
}

// Run tests a program and writes a report to stdout. It returns after every process that it started
// has exited. An error means that there is no verdict: the options are invalid, a node failed to
// start or exited (*CrashError), the store could not be written, or ctx was canceled before the
// load. The command then exits with ExitCrashed. A node that fails after a protocol violation is
// invalid instead, unless MaelstromQuirks is set.
func Run(ctx context.Context, opts Options, stdout io.Writer) (Result, error) {
	b, err := newBench(opts, stdout)
	if err != nil {
		return Result{}, err
	}
	if nodes := inprocess.Nodes(ctx); nodes != nil {
		b.useFunctions(nodes)
	}
	return b.run(ctx)
}

// useFunctions prepares a bench for nodes that are functions under testing/synctest, where the
// machine's load has no effect.
func (b *bench) useFunctions(nodes process.Launcher) {
	b.launch, b.sleep = nodes, clock.Sleep
	b.busy = func() func() bool { return func() bool { return false } }
}

func newBench(opts Options, stdout io.Writer) (*bench, error) {
	opts.readFaultPlanOfProgram()
	if err := opts.validate(); err != nil {
		return nil, err
	}
	launch, remote, err := opts.findNodes()
	if err != nil {
		return nil, err
	}
	p, err := newPlan(opts, stdout)
	if err != nil {
		return nil, err
	}
	b := &bench{
		evidence: evidence{plan: p}, remote: remote,
		clock: clock.New(), launch: launch, sleep: clock.SleepExactly, busy: clock.Saturation,
	}
	b.gauge.measure = b.strain
	return b, nil
}

// findNodes returns the launcher for the nodes. With --cluster, it launches local proxies for the
// remote nodes.
func (o *Options) findNodes() (process.Launcher, *remote, error) {
	if len(o.Cluster) > 0 {
		remote, err := findRunning(o)
		if err != nil {
			return nil, nil, err
		}
		return process.Function(transport.Attach(remote.nodes, transport.NewTest())), remote, nil
	}
	if o.Bin == "" {
		return nil, nil, errors.New("no node program was given")
	}
	bin, err := filepath.Abs(o.Bin) // nodes run in another directory
	o.Bin = bin
	if o.behavior.maelstromLauncher {
		return process.MaelstromProgram(bin), nil, err
	}
	return process.Program(bin), nil, err
}

// run implements Run for validated options.
func (b *bench) run(ctx context.Context) (Result, error) {
	header := history.Header{Workload: b.opts.Workload, Nodes: b.nodes, Seed: b.opts.Seed}
	if isTransactional(b.opts.Workload) {
		header.Models = strings.Split(b.opts.ConsistencyModels, ",")
	}
	file, err := createHistory(b.dir, header)
	if err != nil {
		return Result{}, err
	}
	b.stale = newStaleness(b.opts.staleFrom())
	b.recorder = history.NewRecorder(file.Write, b.stale.observe)
	b.board = &members.Board{Now: b.recorder.Now}
	inner, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	b.fail, b.starved = fail, b.busy()
	b.watch = clock.NewWatch(inner, func(d time.Duration) { b.recorder.Note("standstill", d, nil) })
	b.gauge.start(starting)
	err = b.test(inner)
	b.gauge.stop()
	b.watch.Stop()
	b.unstored.add(network.MessagesFile, b.journal.Close())
	b.storeFaults()
	b.findSlowLoop() // the history ends here
	b.unstored.add(historyFile, file.close())
	defer b.out.Clear()
	defer b.unstored.warn(b.out) // the report may have filled the disk, in jepsen.log
	return b.finish(ctx, err)
}

// finish ends a test for which b.test returned err. The test gets a verdict in spite of an error
// if a node has violated the protocol, if the user interrupted the load, or if starvation may have
// caused the error.
func (b *bench) finish(ctx context.Context, err error) (Result, error) {
	violation, malformed := (*protocol.Violation)(nil), (*workload.Malformed)(nil)
	b.stopped = ctx.Err() != nil && b.end > 0
	b.aborted = errors.As(err, &violation) || errors.As(err, &malformed)
	switch badOption := (*OptionError)(nil); {
	case err == nil || b.stopped || b.aborted:
	case ctx.Err() != nil || errors.As(err, &badOption):
		return b.abort(err)
	case b.violated():
		b.aborted, b.failure = true, err
	case b.mayBeStarvation(err):
		return b.concludeBusy(context.WithoutCancel(ctx), err)
	default:
		return b.abort(err)
	}
	return b.conclude(context.WithoutCancel(ctx))
}

// violated reports whether a node has committed a protocol violation that counts for the verdict.
func (b *bench) violated() bool {
	_, count := b.violations.all()
	return !b.opts.MaelstromQuirks &&
		(count > 0 || slices.ContainsFunc(b.load.History().Ops, hasViolation))
}

// test runs the nodes, the clients and the nemesis. Everything it starts has
// ended when it returns.
func (b *bench) test(ctx context.Context) error {
	b.header()
	target := &loadTarget{bench: b, timeouts: map[connection]int{}}
	b.load = load.New(target, b.loadWorkload(), load.Options{
		Workload: b.opts.Workload, Seed: b.opts.Seed, TimeLimit: seconds(b.opts.TimeLimit), Threads: b.threads,
		Gap: b.opts.gap(), Patience: b.profile.replyTimeout, Settle: b.profile.settle, Reusable: b.profile.reusable,
		Quirks: b.opts.MaelstromQuirks, Watch: b.watch,
		FinalPerThread: b.opts.behavior.maelstromPhases,
	}, b.recorder)
	b.load.MayRecover = target.mayRecover
	cfg := b.clusterConfig()
	if err := b.probe(ctx, cfg); err != nil {
		return err
	}
	if b.opts.LogStderr {
		cfg.Stderr = os.Stderr
	}
	cfg.Network.Filter = b.overhearLeader() // from the start, when the first election takes place
	if b.opts.Scenario != "" {              // it has no faults to aim
		cfg.Network.Filter = b.prologue.Filter
	}
	var err error
	if b.cluster, err = process.Start(ctx, cfg); err != nil {
		if cause := context.Cause(ctx); cause != nil {
			return cause
		}
		return err
	}
	defer b.stopNodes()
	if b.remote != nil {
		b.remote.missed = b.noteMissedFault
		defer b.remote.start(b.cluster, b.out.Alert)()
	}
	return b.drive(ctx)
}

// stopNodes kills the nodes, and warns if a process may be left.
func (b *bench) stopNodes() {
	b.cluster.Stop()
	if err := b.cluster.Confirm(); err != nil {
		b.out.Alert("WARN a process may still be running, because " + err.Error())
	}
}

func (b *bench) clusterConfig() process.Config {
	return process.Config{
		Nodes: b.nodes, Launch: b.launch, Args: b.opts.NodeArgs, Watch: b.watch,
		Network: network.Config{
			Clock: b.clock, Sleep: b.sleep, Seed: b.opts.Seed, Delay: network.Delay{Mean: b.opts.meanLatency(), Dist: b.opts.LatencyDist},
			Quirks: b.opts.MaelstromQuirks, ShowSent: b.opts.LogNetSend, ShowReceived: b.opts.LogNetRecv, Journal: b.journal,
			Redeliver: b.opts.Redeliver,
		},
		LogDir: filepath.Join(b.dir, logsDir), LogLimit: int64(b.opts.LogLimit) << 20, DataFlag: b.opts.DataFlag, DataDir: filepath.Join(b.dir, dataDir),
		RunFlag: b.opts.RunFlag, Run: filepath.Base(b.dir), MaxRSS: int64(b.opts.MaxRSS) << 20, NoServices: b.opts.NoServices,
		MustRead: b.opts.Raft,
		Views: func(node, key string) services.View {
			return b.stale.view(b.recorder.Now(), node, key)
		},
		// The node needs no leniency, which would leave Maelstrom's verdict unknown.
		EarlyPeers: b.opts.caller.ownNode,
		Fail:       func(err error) { b.fail(err) }, Note: b.note, Warn: b.out.Warn,
		LogFailed: func(node string, err error) { b.unstored.add("the log of "+node, err) },
	}
}

// strain starts to measure the strain on the machine.
func (b *bench) strain() func() clock.Strain { return b.watch.Strain(b.busy) }

// note records a violation that happens now. It prints the first of each rule at once, so that the
// user need not wait for the end of the test.
func (b *bench) note(v *protocol.Violation) {
	v.At = b.recorder.Now()
	if b.violations.add(v) && !b.opts.MaelstromQuirks {
		b.out.Warn("WARN " + v.Error())
	}
}
