package series

import (
	"context"
	"errors"
	"io"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"maelraft/internal/base/printable"
	"maelraft/internal/bench/cluster/process"
	"maelraft/internal/bench/options"
	"maelraft/internal/bench/raft/course"
	"maelraft/internal/bench/store"
)

// outputOf returns what a challenge prints on a screen. The zero screen is a pipe.
func outputOf(ctx context.Context, x challengeRunner, name string, s printable.Screen) string {
	out := &struct {
		strings.Builder
		printable.Screen
	}{Screen: s}
	_, _ = x.grade(ctx, name, out) // the output shows an error
	return out.String()
}

func TestCoursePrintsEachStackTraceOnce(t *testing.T) {
	o := plain()
	o.Bin = "/usr/bin/true" // it does not opt into virtual time
	for _, c := range []struct {
		name, challenge string
		busy            string // in the first stage, so that the second has the worse verdict
		stopIn          int
		traces          int
	}{
		{name: "one stage", challenge: "raft-election", traces: 1},
		{name: "all stages", challenge: course.Name, traces: 5},
		{name: "worse stage", challenge: course.Name, busy: "the machine was busy", traces: 5},
		{name: "stopped", challenge: course.Name, stopIn: 2, traces: 1},
	} {
		for _, screen := range []printable.Screen{{}, {Columns: 80, Rows: 24}} {
			ctx, stop := context.WithCancel(t.Context())
			tests := 0
			run := func(context.Context, options.Request, io.Writer) (r store.Result, _ error) {
				tests++
				if tests == c.stopIn {
					stop()
				}
				trace := []string{"frame-" + strconv.Itoa(tests)}
				crash := &process.CrashError{Last: `{"type":"read"}`, Tail: trace}
				if tests == 1 && c.busy != "" {
					r.Busy = c.busy
					return r, errors.Join(context.DeadlineExceeded, crash)
				}
				return r, crash
			}
			text := outputOf(ctx, challengeRunner{o, nil, run}, c.challenge, screen)
			stop()
			for i := range c.traces {
				if n := strings.Count(text, "frame-"+strconv.Itoa(i+1)); n != 1 {
					t.Errorf("%s: trace %d is printed %d times:\n%s", c.name, i+1, n, text)
				}
			}
		}
	}
}

func TestStagePrintsTheTraceOfItsSearchOnce(t *testing.T) {
	o := plain()
	o.Store, o.Bin, o.NodeArgs = t.TempDir(), pythonRaft(t), []string{"--bug", "stale-terms-count"}
	step := regexp.MustCompile(`(?m)^ +(\d+)\. n`)
	for _, screen := range []printable.Screen{{}, {Columns: 80, Rows: 20}} {
		text := outputOf(t.Context(), challengeRunner{o, nil, Test}, course.SnapshotStage.Name,
			screen)
		steps := step.FindAllStringSubmatch(text, -1)
		for i, match := range steps {
			if match[1] != strconv.Itoa(i+1) {
				t.Fatalf("step %s is in place %d:\n%s", match[1], i+1, text)
			}
		}
		above, answer, _ := strings.Cut(text, "Result: ")
		if len(steps) == 0 || step.MatchString(above) != screen.IsTerminal() {
			t.Errorf("only the small terminal must have steps above the answer:\n%s", text)
		}
		for _, want := range []string{"Broken: ", "Compare the term", " replay "} {
			if strings.Count(text, want) != 1 || !strings.Contains(answer, want) {
				t.Errorf("want %q only in the answer:\n%s", want, text)
			}
		}
	}
}
