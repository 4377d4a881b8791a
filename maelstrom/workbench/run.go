package workbench

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"maelraft/maelstrom/transport"
	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/clock"
	"maelraft/maelstrom/workbench/faults"
	"maelraft/maelstrom/workbench/history"
	"maelraft/maelstrom/workbench/load"
	"maelraft/maelstrom/workbench/members"
	"maelraft/maelstrom/workbench/network"
	"maelraft/maelstrom/workbench/process"
	"maelraft/maelstrom/workbench/protocol"
	"maelraft/maelstrom/workbench/report"
	"maelraft/maelstrom/workbench/workload"
)

// Exit codes, the same as Maelstrom's.
const (
	// ExitValid, ExitInvalid and ExitUnknown are those of Result.ExitCode.
	ExitValid   = 0
	ExitInvalid = 1
	ExitUnknown = 2
	// ExitBadArguments is for options that Options.Validate refuses.
	ExitBadArguments = 254
	// ExitCrashed is for an error that Run returns.
	ExitCrashed = 255
)

// Errors of Run that callers can distinguish with errors.As.
type (
	// OptionError reports an option that is invalid or that the program under test does not
	// support. The command exits with ExitBadArguments.
	OptionError = members.OptionError
	// CrashError reports that a node exited before the end of the test.
	CrashError = process.CrashError
)

// Result is the outcome of one test.
type Result struct {
	report.Result
	// Options are those of the test, with the seed that was used.
	Options Options `json:"options"`
	// Challenge names the challenge that the test belongs to, if any.
	Challenge string `json:"challenge,omitempty"`

	// command repeats the test. Unlike Options, it has no values that the test has measured.
	command string
}

// ExitCode is 0 for valid, 1 for invalid and 2 for unknown.
func (r Result) ExitCode() int { return exitCode(r.Verdict) }

func exitCode(v checker.Verdict) int {
	switch v {
	case checker.Valid:
		return ExitValid
	case checker.Invalid:
		return ExitInvalid
	default:
		return ExitUnknown
	}
}

// bench holds the state of one running test.
type bench struct {
	opts     Options // with the seed that was drawn
	nodes    []string
	profile  profile
	threads  int
	clock    clock.Clock
	launch   process.Launcher
	sleep    clock.Sleeper
	out      *report.Printer
	dir      string
	fail     context.CancelCauseFunc
	watch    *clock.Watch
	busy     func() func() bool // starts a measurement of CPU saturation
	starved  func() bool        // reports whether the CPUs have been saturated since the test started
	gauge    gauge
	recorder *history.Recorder
	journal  *network.Journal

	cluster    *process.Cluster
	remote     *remote // nil if the bench starts the nodes
	load       *load.Run
	board      *members.Board
	watched    bool // nodes were polled for their status
	nemesis    *faults.Nemesis
	members    *faults.Membership // nil without the membership nemesis
	end        time.Duration      // when the last operation of the load had ended
	saturated  bool               // the CPUs were saturated during the load
	failure    error              // what ended the test early, if the test still gets a verdict
	stopped    bool               // the user interrupted the test
	net        *network.Stats     // message counts for the statistics; nil means all messages
	finals     *load.Finals
	scenarios  []report.Scenario
	processor  map[string]time.Duration // CPU time of each node during the load
	aborted    bool                     // a violation ended the test early
	violations violationLog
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
	return b.run(ctx)
}

func newBench(opts Options, stdout io.Writer) (*bench, error) {
	if err := opts.Validate(); err != nil {
		return nil, err
	}
	launch, remote, err := opts.findNodes()
	if err != nil {
		return nil, err
	}
	if opts.Seed == 0 {
		opts.Seed = drawSeed()
	}
	threads, err := opts.threads()
	if err != nil {
		return nil, err
	}
	b := &bench{
		opts: opts, nodes: opts.nodeNames(), threads: threads, profile: newWorkload(opts, threads),
		clock: clock.New(), launch: launch, remote: remote, sleep: clock.SleepExactly, busy: clock.Saturation,
		out: report.NewPrinter(stdout, opts.Quiet),
	}
	b.gauge.measure = b.strain
	if opts.dropIn {
		b.profile = withMaelstromFinals(opts.Workload, b.profile)
	}
	if err := b.openStore(); err != nil {
		return nil, err
	}
	b.journal, err = network.OpenJournal(b.dir, opts.MessagesLimit)
	return b, err
}

// run implements Run for validated options.
func (b *bench) run(ctx context.Context) (Result, error) {
	header := history.Header{Workload: b.opts.Workload, Nodes: b.nodes, Seed: b.opts.Seed}
	if strings.HasPrefix(b.opts.Workload, "txn-") {
		header.Models = strings.Split(b.opts.ConsistencyModels, ",")
	}
	file, err := createHistory(b.dir, header)
	if err != nil {
		return Result{}, err
	}
	b.recorder = history.NewRecorder(file.Write)
	b.board = &members.Board{Now: b.recorder.Now}
	inner, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	b.fail, b.starved = fail, b.busy()
	b.watch = clock.NewWatch(inner, func(d time.Duration) { b.recorder.Note("standstill", d, nil) })
	b.gauge.start(starting)
	err = b.test(inner)
	b.gauge.stop()
	b.watch.Stop()                            // the history ends here
	if err := b.journal.Close(); err != nil { // an incomplete journal does not fail the test
		b.out.Warn("WARN " + network.MessagesFile + " is not complete: " + err.Error())
	}
	if err := file.close(); err != nil {
		b.out.Warn("WARN " + historyFile + " is not complete: " + err.Error())
	}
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
		return b.giveUp(err), err
	case b.violated():
		b.aborted, b.failure = true, err
	case b.excusesError(err):
		return b.concludeBusy(context.WithoutCancel(ctx), err)
	default:
		return b.giveUp(err), err
	}
	return b.conclude(context.WithoutCancel(ctx))
}

// violated reports whether a node has committed a protocol violation that counts for the verdict.
func (b *bench) violated() bool {
	_, count := b.violations.all()
	malformed := func(o *history.Op) bool { return o.Code == history.Malformed }
	return !b.opts.MaelstromQuirks &&
		(count > 0 || slices.ContainsFunc(b.load.History().Ops, malformed))
}

// test runs the nodes, the clients and the nemesis. Everything it starts has
// ended when it returns.
func (b *bench) test(ctx context.Context) error {
	b.header()
	b.load = load.New(loadTarget{b}, b.profile, load.Options{
		Workload: b.opts.Workload, Seed: b.opts.Seed, TimeLimit: seconds(b.opts.TimeLimit), Threads: b.threads,
		Gap: b.opts.gap(), Patience: b.profile.replyTimeout, Settle: b.profile.settle, Reusable: b.profile.reusable,
		Quirks: b.opts.MaelstromQuirks, Watch: b.watch, FinalPerThread: b.opts.finalReadPerThread(),
	}, b.recorder)
	cfg := b.clusterConfig()
	if err := b.probe(ctx, cfg); err != nil {
		return err
	}
	if b.opts.LogStderr {
		cfg.Stderr = os.Stderr
	}
	var err error
	if b.cluster, err = process.Start(ctx, cfg); err != nil {
		if cause := context.Cause(ctx); cause != nil {
			return cause
		}
		return err
	}
	defer b.cluster.Stop()
	if b.remote != nil {
		defer b.remote.start(b.cluster, b.out.Warn)()
	}
	return b.drive(ctx)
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
	if o.dropIn {
		return process.MaelstromProgram(bin), nil, err
	}
	return process.Program(bin), nil, err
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
		Fail: func(err error) { b.fail(err) }, Note: b.note, Warn: b.out.Warn,
	}
}

// loadTarget adapts the bench to the interface that package load needs.
type loadTarget struct{ *bench }

func (t loadTarget) Nodes() []string { return t.nodes }

func (t loadTarget) Connect(node string) (string, workload.RoundTrip) {
	c := t.cluster.Net.AddClient()
	return c.ID, func(ctx context.Context, request []byte) ([]byte, error) { return c.RoundTrip(ctx, node, request) }
}

func (t loadTarget) Heal(ctx context.Context) error {
	t.nemesis.Heal(ctx)
	return context.Cause(ctx)
}

// drive runs set-up, load and final operations.
func (b *bench) drive(ctx context.Context) error {
	if err := b.load.SetUp(ctx); err != nil {
		return err
	}
	b.recorder.Begin()
	b.journal.Begin(b.clock.Now())
	before := b.cluster.Processor()
	if b.remote != nil {
		b.remote.before = b.remote.countMessages()
	}
	side, stop := context.WithCancel(ctx)
	saturated := b.busy()
	b.gauge.start(loading)
	defer b.gauge.stop()
	var wg sync.WaitGroup
	b.startNemesis(ctx, side, &wg)
	wg.Go(func() { b.out.Progress(side, b.progress) })
	err := b.runLoad(ctx)
	b.end, b.saturated, b.processor = b.recorder.Now(), saturated(), b.cluster.Processor()
	for id := range before {
		b.processor[id] -= before[id]
	}
	b.gauge.start(finishing)
	stop()
	wg.Wait()
	ends := len(b.profile.Final()) == 0
	if !ends || b.remote != nil {
		b.net = b.messages()
	}
	if err != nil || ends {
		return err
	}
	if b.profile.settle > 0 {
		b.out.Say("Load finished. Healing faults and waiting %v for nodes to converge before the final operations ...", b.profile.settle)
	}
	finals, err := b.load.Finish(ctx)
	b.finals = &finals
	if b.profile.ends {
		b.net = b.messages()
		if b.remote == nil {
			b.recorder.Note(history.Talk, b.cluster.Net.Talk(), nil)
		}
		if err == nil && !b.opts.MaelstromQuirks {
			b.findEcho(ctx)
		}
	}
	return err
}

// messages returns the message counts so far.
func (b *bench) messages() *network.Stats {
	s := b.cluster.Net.Snapshot()
	if b.remote != nil {
		b.remote.addMessages(&s)
	}
	return &s
}

// startNemesis starts the goroutines that run beside the clients until side is canceled: faults,
// membership changes and leader polling. Killed nodes are restarted under ctx instead, because the
// final operations need them, and canceling an init would make the node reply to a closed client.
func (b *bench) startNemesis(ctx, side context.Context, wg *sync.WaitGroup) {
	var askers []*members.Asker
	if b.watched {
		for _, a := range members.NewAskers(b.cluster.Net, b.nodes, b.board) {
			wg.Go(func() { a.Watch(side, b.profile.replyTimeout) })
		}
		askers = members.NewAskers(b.cluster.Net, b.nodes, b.board)
	}
	limit, interval := seconds(b.opts.TimeLimit), seconds(b.opts.NemesisInterval)
	b.nemesis = &faults.Nemesis{
		Target: b.cluster, Nodes: b.nodes, Recorder: b.recorder, Limit: limit,
		Board: b.board, Askers: askers, Patient: members.StatusLimit(b.opts.meanLatency()), Fail: b.cluster.Fail,
	}
	if len(b.profile.Final()) > 0 {
		b.nemesis.Test = ctx
	}
	if b.remote != nil {
		b.nemesis.Target = b.remote
	}
	for _, d := range faults.NewDisturbances(b.opts.faults(), b.nodes, interval, b.opts.Seed) {
		wg.Go(func() { b.nemesis.Run(side, d) })
	}
	if b.opts.changesMembers() {
		b.members = &faults.Membership{
			Client: b.cluster.Net.AddClient(), Nodes: b.nodes, Seed: b.opts.Seed, Interval: interval,
			Recorder: b.recorder, Limit: limit, Patient: b.profile.replyTimeout, Pause: members.StatusLimit(b.opts.meanLatency()),
			Judge: func(v *protocol.Violation) { b.cluster.Judge(b.cluster.Ctx, v) },
		}
		wg.Go(func() { b.members.Run(side) })
	}
}

// progress returns the current progress of the test.
func (b *bench) progress() report.Progress {
	invoked, ended := b.recorder.Counts()
	p := report.Progress{At: b.recorder.Now(), Limit: seconds(b.opts.TimeLimit), Invoked: invoked, Ended: ended}
	if b.remote == nil {
		p.Messages = fmt.Sprintf(", %d messages between nodes", b.cluster.Net.Snapshot().Servers.Sent)
	}
	return p
}
