package systemtest

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/internal/bench/cluster/process"
	"maelraft/internal/bench/judge"
	"maelraft/internal/bench/options"
	"maelraft/internal/bench/run/inprocess"
	"maelraft/internal/bench/series"
	"maelraft/internal/bench/store"
	"maelraft/internal/testkit/testseed"
)

// The tests use these types in most of their lines.
type (
	Flags   = options.Flags
	Request = options.Request
	Result  = store.Result
	machine = inprocess.Machine
)

// How long a client waits for a reply, and how long the nodes get to converge, in most workloads.
const replyTimeout, settle = 5 * time.Second, 10 * time.Second

// toyOptions are those of a short test of a toy, without report.html.
func toyOptions(t *testing.T, seconds float64) Request {
	t.Helper()
	o := Request{Flags: options.Default()}
	bin, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	o.Bin, o.Store = bin, t.TempDir()
	o.NodeCount, o.Rate, o.TimeLimit, o.Seed = 3, 300, seconds, 7
	o.WatchLeader = options.WatchOff
	o.Added.SkipsPage = true
	return o
}

// withPage makes a test write report.html, which takes a fifth of its time.
func withPage(o Request) Request {
	o.Added.SkipsPage = false
	return o
}

// onMachine returns a context in which the bench runs these nodes. It needs testing/synctest.
func onMachine(ctx context.Context, nodes process.Launcher) context.Context {
	return inprocess.With(ctx, machine{Nodes: nodes})
}

// run tests in-process toys in virtual time, so sleeps are free and machine load has no effect.
// Each step of prepare may modify the machine before the test starts.
func run(
	t *testing.T, defect string, o Request, prepare ...func(*machine),
) (r Result, text string, err error) {
	t.Helper()
	if o.Seed == 0 {
		o.Seed = testseed.Get(t)
	}
	synctest.Test(t, func(t *testing.T) {
		out, m := &bytes.Buffer{}, machine{Nodes: launchToy(defect)}
		for _, step := range prepare {
			step(&m)
		}
		start := time.Now()
		r, err = series.Test(inprocess.With(t.Context(), m), o, out)
		t.Logf("%s took %v:\n%s", defect, time.Since(start), out)
		text = out.String()
		if err == nil {
			checkRunAgrees(t, r, text)
		}
	})
	return r, text, err
}

// mustRun is like run, but ends the test after an error.
func mustRun(t *testing.T, defect string, o Request, prepare ...func(*machine)) (Result, string) {
	t.Helper()
	r, text, err := run(t, defect, o, prepare...)
	if err != nil {
		t.Fatal(err)
	}
	return r, text
}

// using replaces the toys with other nodes.
func using(nodes process.Launcher) func(*machine) { return func(m *machine) { m.Nodes = nodes } }

// keeping stores the evidence of the test in e.
func keeping(e **judge.Evidence) func(*machine) {
	return func(m *machine) { m.Ended = func(ended *judge.Evidence) { *e = ended } }
}

// runProcesses runs a test of toys as real processes.
func runProcesses(
	ctx context.Context, t *testing.T, defect string, o Request,
) (Result, string, error) {
	t.Helper()
	o.NodeArgs = []string{toyFlag, defect}
	out, start := &bytes.Buffer{}, time.Now()
	r, err := series.Test(ctx, o, out)
	t.Logf("%s took %v:\n%s", defect, time.Since(start), out)
	return r, out.String(), err
}

// launchToy starts toys as functions.
func launchToy(defect string) process.Launcher {
	return launch(func(args []string, g *gate, in io.Reader, out io.WriteCloser, errs io.Writer) int {
		return runToy(defect, args, g, in, out, errs)
	})
}

// launch starts nodes that are functions.
func launch(node func([]string, *gate, io.Reader, io.WriteCloser, io.Writer) int) process.Launcher {
	return func(_ string, args []string) (*process.Running, error) {
		in, stdin := io.Pipe()
		stdout, out := io.Pipe()
		stderr, errs := io.Pipe()
		status := make(chan int, 1)
		g := newGate()
		go func() {
			code := node(args, g, in, out, errs)
			for _, f := range []io.Closer{in, out, errs} {
				_ = f.Close()
			}
			status <- code
		}()
		return &process.Running{
			Stdin: stdin, Stdout: stdout, Stderr: stderr,
			Wait: func() string { return fmt.Sprintf("exit status %d", <-status) },
			Kill: func() {
				for _, f := range []io.Closer{stdin, stdout, stderr} {
					_ = f.Close()
				}
				g.close(false)
			},
			Pause:  g.close,
			Memory: func(int64) int64 { return 0 },

			Processor: func() time.Duration { return 0 },
		}, nil
	}
}

// gate pauses an in-process toy, as SIGSTOP pauses a process.
type gate struct {
	mu     sync.Mutex
	opened sync.Cond
	closed bool
}

func newGate() *gate {
	g := &gate{}
	g.opened.L = &g.mu
	return g
}

func (g *gate) pass() {
	g.mu.Lock()
	defer g.mu.Unlock()
	for g.closed {
		g.opened.Wait()
	}
}

func (g *gate) close(closed bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.closed = closed
	g.opened.Broadcast()
}
