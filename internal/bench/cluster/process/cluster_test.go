package process

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/internal/base/proc"
	"maelraft/internal/bench/cluster/clock"
	"maelraft/internal/bench/cluster/network"
	"maelraft/internal/bench/cluster/protocol"
)

// printInitOK is the shell command with which n0 answers init.
const printInitOK = `printf '{"src":"n0","dest":"c0","body":{"type":"init_ok","in_reply_to":1}}\n'`

// testConfig returns the Config of a cluster whose failures and warnings are ignored.
func testConfig(t *testing.T, nodes int, launch Launcher, args ...string) Config {
	return Config{
		Nodes: protocol.Names(nodes), Launch: launch, Args: args, LogDir: t.TempDir(), LogLimit: 1000,
		Network: network.Config{Clock: clock.New(), Sleep: clock.Sleep},
		Fail:    func(error) {}, Note: func(*protocol.Violation) {}, Warn: func(string) {},
	}
}

// startScripts starts three nodes that run a shell script, and returns the error of Start.
func startScripts(t *testing.T, script string, limit time.Duration) error {
	t.Helper()
	return startAndFail(t, script, limit, func(error) {})
}

func startAndFail(t *testing.T, script string, limit time.Duration, fail func(error)) error {
	t.Helper()
	config := testConfig(t, 3, Program(t.TempDir(), "/bin/sh"), "-c", script)
	config.InitLimit, config.Fail = limit, fail
	c, err := Start(t.Context(), config)
	if err == nil {
		c.Stop()
	}
	return err
}

func TestCrashQuotesAnExceptionBeforeTheTail(t *testing.T) {
	t.Parallel()
	script := `read init; printf 'panic: no\n\t/app/main.go:15\n' >&2; seq 100 >&2; exit 2`
	err := startScripts(t, script, time.Minute)
	if err == nil || !strings.Contains(err.Error(), "main.go:15: panic: no") {
		t.Error(err)
	}
}

// A startup failure is reported promptly, and only once for all nodes.
func TestStartupErrors(t *testing.T) {
	t.Parallel()
	begun := time.Now()
	err := startScripts(t, "read init; echo no such module >&2; exit 3", time.Minute)
	if _, ok := errors.AsType[*CrashError](err); !ok || strings.Count(err.Error(), "no such module") != 1 {
		t.Error(err)
	}
	if took := time.Since(begun); took > 20*time.Second {
		t.Errorf("it took %v", took)
	}
	// A program that does not flush prints its reply when it exits.
	reply := `printf '{"src":"%s","dest":"%s","body":{"type":"init_ok","in_reply_to":1}}\n'`
	id := `$(echo "$all" | sed 's/.*"node_id":"\([^"]*\)".*/\1/')`
	client := `$(echo "$all" | sed 's/.*"src":"\([^"]*\)".*/\1/')`
	err = startScripts(t, "all=$(cat); "+reply+" "+id+" "+client, 300*time.Millisecond)
	if _, ok := errors.AsType[*BufferError](err); !ok {
		t.Error(err)
	}
	// A slow program also replies late, but gets a timeout and not a BufferError. Only its unread
	// input tells the two apart, so a system that does not show that names both causes.
	err = startScripts(t, "sleep 0.5; read all; "+reply+" "+id+" "+client, 100*time.Millisecond)
	var bad *BufferError
	isTimeout := errors.Is(err, context.DeadlineExceeded) && !errors.As(err, &bad)
	namesBoth := MayBeSlow(err) && strings.Contains(err.Error(), "may also have been slow")
	if !isTimeout && (proc.KnowsUnread || !namesBoth) {
		t.Error(err)
	}
	if err := startScripts(t, "sleep 60", 100*time.Millisecond); err == nil || !strings.Contains(err.Error(), "did not answer init within 100ms") {
		t.Error(err)
	}
	if err := startScripts(t, "read all; "+reply+" "+id+" "+client+"; cat", time.Minute); err != nil {
		t.Error(err)
	}
}

// A node that exits because the bench closed its stdin gets a timeout and not a CrashError.
func TestSlowNodeHasNotCrashed(t *testing.T) {
	t.Parallel()
	err := startAndFail(t, "cat >/dev/null", 100*time.Millisecond, func(err error) { t.Errorf("failed with %v", err) })
	if err == nil || !strings.Contains(err.Error(), "did not answer init") {
		t.Error(err)
	}
}

// startShell starts one node: a shell that runs first and then answers init.
func startShell(t *testing.T, first string) *Cluster {
	t.Helper()
	script := first + "; read init; " + printInitOK + "; cat"
	c, err := Start(t.Context(), testConfig(t, 1, Program(t.TempDir(), "/bin/sh"), "-c", script))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Stop)
	return c
}

// A node's CPU time survives kills and restarts.
func TestProcessorTimeSurvivesRestarts(t *testing.T) {
	t.Parallel()
	if !CanPause {
		t.Skip("this system does not report CPU time")
	}
	// The node computes until its time shows, which takes a second where ps rounds it to that.
	c := startShell(t, `{ while :; do :; done & }`)
	var alive time.Duration
	for end := time.Now().Add(time.Minute); alive == 0 && time.Now().Before(end); {
		alive = c.Processor()["n0"]
	}
	c.Kill("n0")
	dead := c.Processor()["n0"]
	if err := c.Restart("n0"); err != nil {
		t.Fatal(err)
	}
	if again := c.Processor()["n0"]; alive == 0 || dead < alive || again < dead {
		t.Errorf("%v, then %v, then %v", alive, dead, again)
	}
}

// LastWords keeps the end of stderr, where a traceback names the error.
func TestLastWords(t *testing.T) {
	t.Parallel()
	c := startShell(t, "for word in a b c d; do echo $word >&2; done")
	c.Stop()
	if words := c.LastWords()["n0"]; strings.Join(words, "") != "bcd" {
		t.Error(words)
	}
}

// A node that does not know its name yet may get requests only after a restart.
func TestViolationNamesRestart(t *testing.T) {
	t.Parallel()
	c, seen := startShell(t, "true"), make(chan *protocol.Violation, 3)
	c.Kill("n0")
	c.Note = func(v *protocol.Violation) { seen <- v }
	c.Args = []string{"-c", "echo early; echo init_ok; echo late; cat"}
	if err := c.Restart("n0"); err != nil {
		t.Fatal(err)
	}
	for _, want := range []bool{true, true, false} {
		if v := <-seen; strings.Contains(v.Why, "had been restarted") != want {
			t.Error(v)
		}
	}
}

// The system forgets the CPU time of a process that has exited, be it the node or its child.
func TestProcessorTimeNeverDecreases(t *testing.T) {
	var measured, most time.Duration
	p := &process{Running: &Running{Processor: func() time.Duration { return measured }}}
	for _, measured = range []time.Duration{5, 2, 7, 0} {
		most = max(most, measured)
		if got := p.processor(); got != most {
			t.Errorf("got %v, want %v", got, most)
		}
	}
}

func TestCrashedNodeHasItsProcessorTime(t *testing.T) {
	t.Parallel()
	const script = "i=0; while [ $i -lt 20000 ]; do i=$((i+1)); done"
	node, err := Program(t.TempDir(), "/bin/sh")("n0", []string{"-c", script})
	if err != nil {
		t.Fatal(err)
	}
	node.Wait()
	if spent := node.Processor(); spent <= 0 {
		t.Errorf("got %v", spent)
	}
	node.Kill()
	_, _, _ = node.Stdin.Close(), node.Stdout.Close(), node.Stderr.Close()
}

func TestSlowMeasurementsOfMemoryAreRare(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		var spent time.Duration
		measure := func(int64) int64 {
			time.Sleep(time.Second)
			spent += time.Second
			return 0
		}
		c := &Cluster{MaxRSS: 1}
		c.watchMemory(&process{ctx: ctx, Running: &Running{Memory: measure}})
		if spent != 6*time.Second {
			t.Errorf("measuring took %v of a minute", spent)
		}
	})
}
