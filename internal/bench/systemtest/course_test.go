package systemtest

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"maelraft/internal/bench/faults"
	"maelraft/internal/bench/raft/course"
	"maelraft/internal/bench/series"
	"maelraft/internal/bench/series/exit"
	"maelraft/internal/testkit/short"
)

// secondTestOf returns the test of a stage that follows its scenarios.
func secondTestOf(t *testing.T, stage string) Request {
	firstOnly := func(ctx context.Context, o Request, w io.Writer) (Result, error) {
		if o.Scenario == "" {
			return Result{}, io.EOF
		}
		return toys(t, using(launchPlainRaft("", plainTimeout, 1)))(ctx, o, w)
	}
	return take(t, stage, toyOptions(t, 1).With(Flags{Rate: 10}), firstOnly).tests[1]
}

// Nodes that never answer fail the test without faults, and nothing in the test under faults.
func TestFaultsDemandNoService(t *testing.T) {
	short.Skip(t, "it plays the scenarios of two stages")
	silent := launchSketch(func(*sketch) {})
	for name, wantReasons := range map[string]bool{"raft-replication": true, "raft-safety": false} {
		o := secondTestOf(t, name)
		o.Raft, o.NemesisInterval = false, 1000
		if !wantReasons {
			o.Nemesis = faults.Reorder // so that the nodes could serve
		}
		r, text, err := run(t, "replaced", o, using(silent))
		reasons := strings.Join(r.Reasons, "\n")
		for _, reason := range []string{"answered nothing", "operation succeeded"} {
			if err != nil || strings.Contains(reasons, reason) != wantReasons {
				t.Errorf("%s: wrong about %q: %v\n%s", name, reason, err, text)
			}
		}
	}
}

// A crash after a violation of the protocol is no error of Run. The card must still show it.
func TestCardShowsCrashAfterViolation(t *testing.T) {
	crashing := launchSketch(func(n *sketch) {
		crash := func(letter) {
			_, _ = fmt.Fprintln(n.stdout, "no JSON")
			time.Sleep(time.Second) // virtual time: the bench reads the line first
			_, _ = fmt.Fprintln(n.stderr, "planted-crash")
			n.status = 1
		}
		n.on["read"], n.on["write"], n.on["cas"] = crash, crash, crash
	})
	withoutScenarios := func(_ context.Context, o Request, _ io.Writer) (Result, error) {
		o.Scenario = "" // so that requests reach nodes that have no leader
		r, _, err := run(t, "replaced", o, using(crashing))
		return r, err
	}
	x := take(t, "raft-safety", toyOptions(t, 1), withoutScenarios)
	for _, want := range []string{"MISSED  protocol", "MISSED  nodes", "planted-crash"} {
		if x.err != nil || !strings.Contains(x.text, want) {
			t.Errorf("the card lacks %q: %v\n%s", want, x.err, x.text)
		}
	}
}

// proxy is a node without Raft. It asks lin-kv for a value as soon as it is initialized.
func proxy(n *sketch) {
	n.after(0, func() { n.call("lin-kv", "read", fields{"key": 0}, nil) })
}

func TestCourseFailsProxyToService(t *testing.T) {
	x := take(t, course.Name, toyOptions(t, 1), toys(t, using(launchSketch(proxy))))
	doc := document(t, x.grades, x.err)
	if doc.Passed || doc.ExitCode != exit.Invalid || len(doc.Stages) != len(course.Stages) {
		t.Fatalf("%+v", doc)
	}
	found, hint := "lin-kv, which is off", "services are off"
	for i, s := range doc.Stages {
		if i > 0 { // a node that sends no Raft message blocks the later stages
			found, hint = "not run", "Pass raft-election first"
		}
		if s.Passed || !strings.Contains(s.Checks[0].Found, found) ||
			!strings.Contains(s.Hints[0], hint) {
			t.Errorf("%+v", s)
		}
	}
	if !strings.Contains(x.text, "0 of 5 stages passed") {
		t.Error(x.text)
	}
}

func TestFailedStageAlwaysHasAHint(t *testing.T) {
	crash := func(n *sketch) { n.after(time.Millisecond, func() { n.status = 1 }) }
	x := take(t, course.Stages[0].Name, toyOptions(t, 1), toys(t, using(launchSketch(crash))))
	s := document(t, x.grades, x.err).Stages[0]
	if len(s.Hints) != 1 || !strings.Contains(s.Hints[0], "first missed check") {
		t.Errorf("%+v", s)
	}
}

// Without pauses, the first two steps of the election would have the same virtual time.
func TestLessonPausesAtEachStep(t *testing.T) {
	lesson, _ := course.FindLesson("election")
	var r Result
	onPlainRaft := series.Runner(func(_ context.Context, o Request, _ io.Writer) (Result, error) {
		o.NodeArgs = nil
		r = runScenarios(t, o, launchPlainRaft("", time.Second, 1))
		return r, nil
	})
	_, taught := onPlainRaft.Teach(t.Context(), lesson, t.TempDir(), 1, io.Discard)
	captions, err := lesson.Captions(r.Scenarios)
	if err = errors.Join(taught, err); err != nil {
		t.Fatal(err)
	}
	for i, c := range captions[1:] {
		if gap := c.At - captions[i].At; gap < course.Latency {
			t.Errorf("only %v before %q", gap, c.Text)
		}
	}
}
