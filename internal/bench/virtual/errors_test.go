package virtual

import (
	"bufio"
	"context"
	"errors"
	"io"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"maelraft/internal/base/proc"
	"maelraft/internal/testkit/short"
)

func TestNodeErrors(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		flaw    string
		problem Problem
		text    string
	}{
		{"wall-clock", NotOptedIn, `"virtual_time":false`},
		{"exits-at-once", Exited, "exit status 2"},
		{"exits-at-once", Exited, "it was started with --data-dir"},
		{"ignores-init", BadOutput, "before it had answered init"},
		{"prints {\"wake\":9000000}\nlate", OutOfTurn, "outside its turn: late"},
		{"prints hello", BadOutput, "not JSON"},
		{`prints {"wake":1.5}`, BadOutput, "whole number"},
		{`prints {"wake":-1}`, BadOutput, "whole number"},
		{`prints {"wake":1,"x":2}`, BadOutput, "only field"},
		{`prints {"src":"n1","dest":"n0","body":{}}`, BadOutput, "own id"},
		{`prints {"src":"n0","dest":"lin-kv","body":{}}`, BadOutput, "no services"},
		{`prints {"wake":5}`, StuckTimer, `{"wake":5}`},
		{"endless-lines", BadOutput, `without a "wake"`},
		{"endless-line", BadOutput, `without a "wake"`},
	} {
		// The flaw shows in the last action, so no later input can reveal it.
		_, err := newDriver(t, fake(c.flaw)).Play(scheduleOf(1, do(Wake, "n0")), Exact)
		if !Is(err, c.problem) || !strings.Contains(err.Error(), c.text) {
			t.Errorf("%s: want %s with %q, got %v", c.flaw, c.problem, c.text, err)
		}
	}
}

func TestHang(t *testing.T) {
	t.Parallel()
	d := newDriver(t, fake("hangs"))
	c := play(t, d, scheduleOf(1), Exact)
	d.processes["n0"].timeout = time.Millisecond // the start may take longer
	_, err := c.Do(do(Wake, "n0"))
	if !Is(err, Hung) || !strings.Contains(err.Error(), "started with") {
		t.Errorf("want a hang with the node's stderr, got %v", err)
	}
	if _, err := d.Start(0, 1); err != nil {
		t.Errorf("the next cluster: %v", err)
	}
}

func TestCancelEndsTurnWithoutTimeout(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	config := fake("")
	config.Timeout = NoTimeout
	config.Commands = map[string][]string{"n1": {config.Bin, fakeFlag, "hangs"}}
	d, err := New(ctx, config)
	if err != nil {
		t.Fatal(err)
	}
	defer d.Close()
	c := play(t, d, scheduleOf(2, do(Wake, "n0")), Exact)
	cancel()
	if _, err := c.Do(do(Wake, "n1")); !errors.Is(err, context.Canceled) || c.Crashed() {
		t.Errorf("got %v, crashed: %v", err, c.Crashed())
	}
}

func TestCheckDeterminism(t *testing.T) {
	t.Parallel()
	s := scheduleOf(1, do(Read, "n0"), do(Wake, "n0"))
	if err := CheckDeterminism(t.Context(), fake(""), s); err != nil {
		t.Error(err)
	}
	for flaw, problem := range map[string]Problem{
		"random": NotDeterministic, "keeps-state": KeepsState,
	} {
		err := CheckDeterminism(t.Context(), fake(flaw), s)
		if !Is(err, problem) || !strings.Contains(err.Error(), "in action 2") ||
			strings.Count(err.Error(), "request_vote") != 2 {
			t.Errorf("%s: want %s with both lines, got %v", flaw, problem, err)
		}
	}
}

func TestExcerptsShowLateDifference(t *testing.T) {
	start := strings.Repeat("x", 5000)
	a, b := excerpts([]byte(start+"one"), []byte(start+"other"))
	if !strings.HasSuffix(a, "one") || !strings.HasSuffix(b, "other") {
		t.Errorf("got %q and %q", a, b)
	}
}

func TestHangShowsTheEvidence(t *testing.T) {
	t.Parallel()
	p, err := startProcess(t.Context(), "n0", "", []string{"sleep", "600"}, NoTimeout, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer p.stop()
	p.stdout = bufio.NewReader(io.MultiReader(
		strings.NewReader(`{"wake":5}`), iotest.ErrReader(os.ErrDeadlineExceeded)))
	err = p.turn([]byte("{}\n"), nil)
	if !Is(err, Hung) || !strings.Contains(err.Error(), `unfinished line is: {"wake":5}`) {
		t.Fatal(err)
	}
	if strings.Contains(err.Error(), "has not read any") != proc.KnowsUnread {
		t.Error(err)
	}
}

func TestBusyLoopIsAnError(t *testing.T) {
	short.Skip(t, "a process takes 6,000 turns")
	wakes := slices.Repeat([]Action{do(Wake, "n0")}, maxSpins)
	if _, err := newDriver(t, fake("")).Play(scheduleOf(1, wakes...), Exact); err != nil {
		t.Errorf("timers a second apart: %v", err)
	}
	d := newDriver(t, fake("spins"))
	if _, err := d.Play(scheduleOf(1, wakes[1:]...), Exact); err != nil {
		t.Errorf("below the limit: %v", err)
	}
	_, err := d.Play(scheduleOf(1, wakes...), Exact)
	if !Is(err, StuckTimer) || !strings.Contains(err.Error(), "busy loop") {
		t.Errorf("at the limit: got %v", err)
	}
}
