package workbench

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

	"maelraft/internal/testseed"
	"maelraft/maelstrom/workbench/process"
)

// toyOptions are those of a short test of a toy.
func toyOptions(t *testing.T, seconds float64) Options {
	t.Helper()
	o := DefaultOptions()
	bin, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	o.Bin, o.Store = bin, t.TempDir()
	o.NodeCount, o.Rate, o.TimeLimit, o.Seed = 3, 300, seconds, 7
	o.WatchLeader = watchOff
	return o
}

// run tests in-process toys in virtual time, so sleeps are free and machine load has no effect.
// Each step of prepare may modify the bench before it starts.
func run(
	t *testing.T, defect string, o Options, prepare ...func(*bench),
) (r Result, text string, err error) {
	t.Helper()
	if o.Seed == 0 {
		o.Seed = testseed.Get(t)
	}
	synctest.Test(t, func(t *testing.T) {
		out := &bytes.Buffer{}
		var b *bench
		if b, err = newToyBench(defect, o, out); err != nil {
			return
		}
		for _, step := range prepare {
			step(b)
		}
		start := time.Now()
		r, err = b.run(t.Context())
		t.Logf("%s took %v:\n%s", defect, time.Since(start), out)
		text = out.String()
		if err == nil {
			checkRunAgrees(t, r, text)
		}
	})
	return r, text, err
}

// mustRun is like run, but ends the test after an error.
func mustRun(t *testing.T, defect string, o Options, prepare ...func(*bench)) (Result, string) {
	t.Helper()
	r, text, err := run(t, defect, o, prepare...)
	if err != nil {
		t.Fatal(err)
	}
	return r, text
}

// using replaces the toys with other nodes.
func using(nodes process.Launcher) func(*bench) { return func(b *bench) { b.launch = nodes } }

// toyRunner returns a runner of challenges whose tests run in virtual time.
func toyRunner(t *testing.T, o Options, given []string, prepare ...func(*bench)) challengeRunner {
	runToys := func(_ context.Context, o Options, _ io.Writer) (Result, error) {
		r, _, err := run(t, "none", o, prepare...)
		return r, err
	}
	return challengeRunner{o, given, runToys}
}

// newToyBench returns a bench on virtual time.
func newToyBench(defect string, o Options, out io.Writer) (*bench, error) {
	b, err := newBench(o, out)
	if err != nil {
		return nil, err
	}
	b.useFunctions(launchToy(defect))
	return b, nil
}

// runProcesses runs a test of toys as real processes.
func runProcesses(ctx context.Context, t *testing.T, defect string, o Options) (Result, string, error) {
	t.Helper()
	out := &bytes.Buffer{}
	b, err := newBench(o, out)
	if err != nil {
		return Result{}, "", err
	}
	b.launch = process.Program(o.Bin, toyVariable+"="+defect)
	start := time.Now()
	r, err := b.run(ctx)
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
			Memory: func() int64 { return 0 },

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
