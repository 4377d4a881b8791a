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

// Exit codes, Maelstrom's.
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

// Errors of Run that callers may want to know apart.
type (
	// OptionError is an option that the program under test is not made for. Main
	// answers it with ExitBadArguments.
	OptionError = members.OptionError
	// CrashError says that a node ended before the test did.
	CrashError = process.CrashError
)

// Result is the outcome of one test.
type Result struct {
	report.Result
	// Options are those of the test, with the seed that was used.
	Options Options `json:"options"`
	// Challenge is the one that the test belongs to, if it does.
	Challenge string `json:"challenge,omitempty"`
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

// maxViolations is how many violations are kept.
const maxViolations = 20

// bench is one test while it runs.
type bench struct {
	opts     Options // with the seed that was drawn
	nodes    []string
	played   played
	threads  int
	clock    clock.Clock
	launch   process.Launcher
	sleep    clock.Sleeper
	out      *report.Printer
	dir      string
	fail     context.CancelCauseFunc
	watch    *clock.Watch
	busy     func() func() bool // watches whether the machine has time for the nodes
	starved  func() bool        // it has had none so far
	recorder *history.Recorder
	journal  *network.Journal

	cluster   *process.Cluster
	running   *running // nil if the bench starts the nodes
	load      *load.Run
	board     *members.Board
	watched   bool // nodes were asked who leads
	nemesis   *faults.Nemesis
	members   *faults.Membership // nil unless nodes come and go
	end       time.Duration      // when the last operation of the load had ended
	saturated bool               // the machine had no time to spare until then
	stopped   bool               // by the user, before its time
	net       *network.Stats     // the messages that the figures are about, if not all
	finals    *load.Finals
	processor map[string]time.Duration // what each node used of it until then

	mu         sync.Mutex
	violations []*protocol.Violation
	violationN int
}

// Run tests a program and writes what a person reads to stdout. It returns
// when every process that it started has ended. An error means that there is
// no verdict: options that make no sense, a node that could not be started or
// ended on its own (*CrashError), a store that could not be written, or ctx's
// own error; main answers it with ExitCrashed.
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
	launch, running, err := opts.findNodes()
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
		opts: opts, nodes: opts.nodeNames(), threads: threads, played: newWorkload(opts, threads),
		clock: clock.New(), launch: launch, running: running, sleep: clock.SleepExactly, busy: clock.Saturation,
		out: report.NewPrinter(stdout, opts.Quiet),
	}
	if b.dir, err = newStore(opts.Store, opts.Workload, time.Now()); err != nil {
		return nil, err
	}
	b.journal, err = network.OpenJournal(b.dir, opts.MessagesLimit)
	return b, err
}

// Run is Run, once the options are known to make sense.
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
	err = b.test(inner)
	b.watch.Stop()                            // the history ends here
	if err := b.journal.Close(); err != nil { // an incomplete one is no reason to fail a test
		b.out.Warn("WARN " + network.MessagesFile + " is not complete: " + err.Error())
	}
	if err := file.close(); err != nil {
		b.out.Warn("WARN " + historyFile + " is not complete: " + err.Error())
	}
	// A violation has a verdict, and so has what a user stops. Everything else that ends a test has
	// none.
	violation, malformed := (*protocol.Violation)(nil), (*workload.Malformed)(nil)
	b.stopped = ctx.Err() != nil && b.end > 0
	if err != nil && !b.stopped && !errors.As(err, &violation) && !errors.As(err, &malformed) {
		return b.giveUp(err), err
	}
	return b.conclude(context.WithoutCancel(ctx))
}

// test runs the nodes, the clients and the nemesis. Everything it starts has
// ended when it returns.
func (b *bench) test(ctx context.Context) error {
	b.header()
	b.load = load.New(tested{b}, b.played, load.Options{
		Workload: b.opts.Workload, Seed: b.opts.Seed, TimeLimit: seconds(b.opts.TimeLimit), Threads: b.threads,
		Gap: b.opts.gap(), Patience: b.played.patience, Settle: b.played.settle, Reusable: b.played.reusable,
		Quirks: b.opts.MaelstromQuirks, Watch: b.watch,
	}, b.recorder)
	cfg := b.clusterConfig()
	b.watched = b.wantsLeader()
	if b.opts.WatchLeader == watchAuto && (b.watched || b.running == nil && !b.opts.MaelstromQuirks) {
		var err error
		if b.watched, err = members.ProbeStatus(ctx, cfg, b.watched); err != nil {
			return err
		}
	}
	if b.opts.changesMembers() {
		if err := members.ProbeMembership(ctx, cfg); err != nil {
			return err
		}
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
	if b.running != nil {
		defer b.running.begin(b.cluster, b.out.Warn)()
	}
	return b.drive(ctx)
}

// findNodes returns what starts the nodes, or the stand-ins of those that run.
func (o *Options) findNodes() (process.Launcher, *running, error) {
	if len(o.Cluster) > 0 {
		running, err := findRunning(o)
		if err != nil {
			return nil, nil, err
		}
		return process.Function(transport.Attach(running.nodes, transport.NewTest())), running, nil
	}
	if o.Bin == "" {
		return nil, nil, errors.New("no node program was given")
	}
	bin, err := filepath.Abs(o.Bin) // nodes run in another directory
	o.Bin = bin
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
		RunFlag: b.opts.RunFlag, Run: filepath.Base(b.dir), MaxRSS: int64(b.opts.MaxRSS) << 20,
		Fail: func(err error) { b.fail(err) }, Note: func(v *protocol.Violation) { b.note(v, b.recorder.Now()) }, Warn: b.out.Warn,
	}
}

// tested is the cluster as the load sees it.
type tested struct{ *bench }

func (t tested) Nodes() []string { return t.nodes }

func (t tested) Connect(node string) (string, workload.RoundTrip) {
	c := t.cluster.Net.AddClient()
	return c.ID, func(ctx context.Context, request []byte) ([]byte, error) { return c.RoundTrip(ctx, node, request) }
}

func (t tested) Heal(ctx context.Context) error {
	t.nemesis.Heal(ctx)
	return context.Cause(ctx)
}

// wantsLeader says whether somebody would use the answers to status.
func (b *bench) wantsLeader() bool {
	switch b.opts.WatchLeader {
	case watchOn:
		return true
	case watchOff:
		return false
	}
	if b.running != nil && b.running.nodes[0].Status.Program != "" {
		return false // it may die of the question
	}
	return b.opts.Workload == linKV && !b.opts.MaelstromQuirks || slices.Contains(b.opts.faults(), faults.LeaderCut)
}

// drive runs set-up, load and final operations.
func (b *bench) drive(ctx context.Context) error {
	if err := b.load.SetUp(ctx); err != nil {
		return err
	}
	b.recorder.Begin()
	b.journal.Begin(b.clock.Now())
	before := b.cluster.Processor()
	if b.running != nil {
		b.running.before = b.running.countMessages()
	}
	side, stop := context.WithCancel(ctx)
	saturated := b.busy()
	var wg sync.WaitGroup
	b.disturb(ctx, side, &wg)
	wg.Go(func() { b.out.Progress(side, b.progress) })
	err := b.load.Load(ctx)
	b.end, b.saturated, b.processor = b.recorder.Now(), saturated(), b.cluster.Processor()
	for id := range before {
		b.processor[id] -= before[id]
	}
	stop()
	wg.Wait()
	ends := len(b.played.Final()) == 0
	if !ends || b.running != nil {
		b.net = b.messages()
	}
	if err != nil || ends {
		return err
	}
	if b.played.settle > 0 {
		b.out.Say("The load is over, and so are faults. Waiting %v for nodes to agree, then asking each once more ...", b.played.settle)
	}
	finals, err := b.load.Finish(ctx)
	b.finals = &finals
	if b.played.ends {
		b.net = b.messages()
		if b.running == nil {
			b.recorder.Note(history.Talk, b.cluster.Net.Talk(), nil)
		}
		if err == nil && !b.opts.MaelstromQuirks {
			b.findEcho(ctx)
		}
	}
	return err
}

// messages counts them until now.
func (b *bench) messages() *network.Stats {
	s := b.cluster.Net.Snapshot()
	if b.running != nil {
		b.running.addMessages(&s)
	}
	return &s
}

// disturb starts what goes on beside the clients until side ends: faults, changes of the members,
// and questions who leads. Nodes that were killed are started again under ctx: the final operations
// need them, and an init that is given up half way leaves a node that answers somebody who has
// gone.
func (b *bench) disturb(ctx, side context.Context, wg *sync.WaitGroup) {
	var askers []*members.Asker
	if b.watched {
		for _, a := range members.NewAskers(b.cluster.Net, b.nodes, b.board) {
			wg.Go(func() { a.Watch(side, b.played.patience) })
		}
		askers = members.NewAskers(b.cluster.Net, b.nodes, b.board)
	}
	limit, interval := seconds(b.opts.TimeLimit), seconds(b.opts.NemesisInterval)
	b.nemesis = &faults.Nemesis{
		Target: b.cluster, Nodes: b.nodes, Recorder: b.recorder, Limit: limit,
		Board: b.board, Askers: askers, Patient: members.StatusLimit(b.opts.meanLatency()), Fail: b.cluster.Fail,
	}
	if len(b.played.Final()) > 0 {
		b.nemesis.Test = ctx
	}
	if b.running != nil {
		b.nemesis.Target = b.running
	}
	for _, d := range faults.NewDisturbances(b.opts.faults(), b.nodes, interval, b.opts.Seed) {
		wg.Go(func() { b.nemesis.Run(side, d) })
	}
	if b.opts.changesMembers() {
		b.members = &faults.Membership{
			Client: b.cluster.Net.AddClient(), Nodes: b.nodes, Seed: b.opts.Seed, Interval: interval,
			Recorder: b.recorder, Limit: limit, Patient: b.played.patience, Pause: members.StatusLimit(b.opts.meanLatency()),
			Judge: func(v *protocol.Violation) { b.cluster.Judge(b.cluster.Ctx, v) },
		}
		wg.Go(func() { b.members.Run(side) })
	}
}

// progress tells how far the test is.
func (b *bench) progress() report.Progress {
	invoked, ended := b.recorder.Counts()
	p := report.Progress{At: b.recorder.Now(), Limit: seconds(b.opts.TimeLimit), Invoked: invoked, Ended: ended}
	if b.running == nil {
		p.Messages = fmt.Sprintf(", %d messages between nodes", b.cluster.Net.Snapshot().Servers.Sent)
	}
	return p
}

// note takes down a violation and when it was seen.
func (b *bench) note(v *protocol.Violation, at time.Duration) {
	b.mu.Lock()
	defer b.mu.Unlock()
	v.At = at
	b.violationN++
	if len(b.violations) < maxViolations {
		b.violations = append(b.violations, v)
	}
}
