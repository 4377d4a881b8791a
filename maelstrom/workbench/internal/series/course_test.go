package workbench

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"maelraft/internal/short"
	"maelraft/maelstrom/workbench/faults"
	"maelraft/maelstrom/workbench/internal/course"
	"maelraft/maelstrom/workbench/internal/raftcheck"
	"maelraft/maelstrom/workbench/internal/raftmsg"
	"maelraft/maelstrom/workbench/report"
	"maelraft/scripts/python"
)

func TestStageOptions(t *testing.T) {
	o := DefaultOptions()
	o.DataFlag, o.TimeLimit = "--state", 7
	for _, s := range course.Stages {
		plain := challengeRunner{opts: DefaultOptions()}.stageTests(s)
		flags := []string{"--data-flag", "--time-limit"}
		own := challengeRunner{opts: o, given: flags}.stageTests(s)
		for _, test := range plain {
			err := test.Validate()
			if err != nil || !test.Raft || !test.NoServices || (test.Rate > 0) != s.Clients {
				t.Errorf("%s: %v, with %+v", s.Name, err, test)
			}
			if got := commandLine(test); got != "maelraft test --challenge "+s.Name {
				t.Errorf("%s is repeated by %s", s.Name, got)
			}
		}
		want := [2]string{}
		if s.Durable {
			want = [2]string{"--data-dir", "--state"}
		}
		got := [2]string{plain[0].DataFlag, own[0].DataFlag}
		if got != want || plain[0].scenariosKill() != s.Durable {
			t.Errorf("%s: the data flags are %q, want %q", s.Name, got, want)
		}
		if own[0].TimeLimit != 7 {
			t.Errorf("%s ignores --time-limit", s.Name)
		}
	}
}

func TestStagesUnderFaults(t *testing.T) {
	want := map[string]string{
		"raft-safety": "partition,loss,reorder", "raft-persistence": "partition,loss,reorder,kill",
	}
	for _, s := range course.Stages {
		got := ""
		for _, o := range (challengeRunner{opts: DefaultOptions()}).stageTests(s) {
			got += strings.Join(o.faults(), ",")
			if o.judgesSafetyOnly() != (len(o.faults()) > 0) || o.FinalReads {
				t.Errorf("%s demands the wrong service: %+v", s.Name, o)
			}
		}
		if got != want[s.Name] {
			t.Errorf("%s has the faults %q, want %q", s.Name, got, want[s.Name])
		}
	}
}

// Nodes that never answer fail the test without faults, and nothing in the test under faults.
func TestFaultsDemandNoService(t *testing.T) {
	silent := launchSketch(func(*sketch) {})
	for name, wantReasons := range map[string]bool{"raft-replication": true, "raft-safety": false} {
		o := challengeRunner{opts: toyOptions(t, 1)}.stageTests(course.Find(name)[0])[1]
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
	withoutScenarios := func(_ context.Context, o Options, _ io.Writer) (Result, error) {
		o.Scenario = "" // so that requests reach nodes that have no leader
		r, _, err := run(t, "replaced", o, using(crashing))
		return r, err
	}
	x := challengeRunner{toyOptions(t, 1), nil, withoutScenarios}
	out := &bytes.Buffer{}
	_, err := x.grade(t.Context(), "raft-safety", out)
	for _, want := range []string{"MISSED  protocol", "MISSED  nodes", "planted-crash"} {
		if err != nil || !strings.Contains(out.String(), want) {
			t.Errorf("the card lacks %q: %v\n%s", want, err, out)
		}
	}
}

func TestCardOfAbortedStageHasRaftFindings(t *testing.T) {
	found := report.RaftFinding{Rule: "log-matching", Section: "§5.3", Text: "why"}
	run := func(context.Context, Options, io.Writer) (Result, error) {
		raft := &report.Raft{Messages: 1, Findings: []report.RaftFinding{found, found}}
		return Result{Result: report.Result{Raft: raft}}, errors.New("crash")
	}
	x := challengeRunner{DefaultOptions(), nil, run}
	out := &bytes.Buffer{}
	_, err := x.grade(t.Context(), "raft-safety", out)
	if err != nil || strings.Count(out.String(), "rule log-matching: broken (§5.3): why") != 1 {
		t.Error(err, out)
	}
}

// pythonRaft returns the path of a copy of the Raft in Python, in which each pair of edits has
// replaced a text. It skips a test that cannot run it.
func pythonRaft(t *testing.T, edits ...string) string {
	t.Helper()
	python.Require(t)
	short.Skip(t, "each run takes seconds")
	return python.Edit(t, filepath.Join("testdata", "raft", "raft.py"), edits...)
}

// The stages grade variants of a Raft that is not ours, in real processes. Make course does this
// for all of its bugs.
func TestCourseOnPythonRaft(t *testing.T) {
	for _, c := range []struct {
		name, stage string
		edit        []string // an old and a new text of the program; without them, name is a --bug
		want        string   // in the output
	}{
		{"heartbeat-clears-vote", "raft-election", nil, "rule one-vote-per-term: broken"},
		{"old-acknowledgement-counts", "raft-safety", nil, ": broken"},
		{"deleted-entries-return", "raft-persistence", nil, ": broken"},
		{"read-before-commit", "raft-reads", nil, "not linearizable"},
		{
			"followers refuse", "raft-replication", // without a search, which has its own tests
			[]string{"self.leader is None", "True", `reply["virtual_time"] = True`, "pass"},
			"passed.",
		},
		{
			"unknown vote", "raft-replication",
			[]string{`"vote_granted"`, `"x"`},
			"lacks vote_granted",
		},
		{"unknown field", "raft-election", []string{`"success"`, `"x"`}, "lacks success"},
	} {
		t.Run(c.name, func(t *testing.T) {
			o := DefaultOptions()
			o.Seed, o.Store, o.Bin = 1, t.TempDir(), pythonRaft(t, c.edit...)
			if c.edit == nil {
				o.NodeArgs = []string{"--bug", c.name}
			}
			t.Parallel() // after the write: a file cannot be executed while a fork holds it open
			out := &bytes.Buffer{}
			_, err := challengeRunner{o, nil, Run}.grade(t.Context(), c.stage, out)
			card := strings.Join(strings.Fields(out.String()), " ")
			if err != nil || !strings.Contains(card, c.want) {
				t.Errorf("want %q: %v\n%s", c.want, err, out)
			}
		})
	}
}

func TestStagesNameKnownRules(t *testing.T) {
	cluster := raftcheck.Cluster{Nodes: []string{"n0", "n1"}}
	known, err := raftcheck.Check(strings.NewReader(""), cluster)
	if err != nil {
		t.Fatal(err)
	}
	for _, s := range course.Stages {
		for _, name := range s.Rules {
			hasName := func(r report.RaftRule) bool { return r.Name == name }
			if !slices.ContainsFunc(known.Rules, hasName) {
				t.Errorf("%s has the unknown rule %s", s.Name, name)
			}
		}
	}
}

func TestPostponedRuleLeavesVerdictValid(t *testing.T) {
	found := raftcheck.Result{Raft: report.Raft{
		Messages: 1, Rules: []report.RaftRule{{Name: "election-restriction", Violations: 1}},
	}}
	for name, wantReasons := range map[string]int{"raft-replication": 0, "raft-safety": 1} {
		var j judgment
		o := challengeRunner{opts: DefaultOptions()}.stageTests(course.Find(name)[0])[0]
		j.addRaft(found, o.caller.postponed)
		if len(j.causes.Reasons(false)) != wantReasons {
			t.Errorf("%s: the reasons are %q", name, j.causes.Reasons(false))
		}
	}
}

// The bench reads the pages' example messages as the messages of Raft that they are meant to be.
func TestCoursePagesShowReadableMessages(t *testing.T) {
	recognized := 0
	for _, name := range course.Names() {
		out := &bytes.Buffer{}
		if err := WriteHelp(out, name); err != nil {
			t.Fatal(err)
		}
		for line := range strings.Lines(out.String()) {
			if !strings.HasPrefix(line, `  {"src"`) {
				continue
			}
			var m struct {
				Src, Dest string
				Body      json.RawMessage
			}
			if err := json.Unmarshal([]byte(line), &m); err != nil {
				t.Errorf("%s: %v in %s", name, err, line)
			}
			_, isRaft := raftmsg.Decode(m.Src, m.Dest, m.Body)
			want := strings.Contains(line, `"request_vote`) ||
				strings.Contains(line, `"append_entries`) ||
				strings.Contains(line, `"install_snapshot`)
			if isRaft != want {
				t.Errorf("%s: Decode returns %v for %s", name, isRaft, line)
			}
			if isRaft {
				recognized++
			}
		}
	}
	if recognized == 0 {
		t.Error("the pages show no message of Raft")
	}
}

// proxy is a node without Raft. It asks lin-kv for a value as soon as it is initialized.
func proxy(n *sketch) {
	n.after(0, func() { n.call("lin-kv", "read", fields{"key": 0}, nil) })
}

func TestCourseFailsProxyToService(t *testing.T) {
	x := toyRunner(t, toyOptions(t, 1), nil, using(launchSketch(proxy)))
	out := &bytes.Buffer{}
	stages, err := x.grade(t.Context(), course.Name, out)
	doc := document(t, stages, err)
	if doc.Passed || doc.ExitCode != ExitInvalid || len(doc.Stages) != len(course.Stages) {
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
	if !strings.Contains(out.String(), "0 of 5 stages passed") {
		t.Error(out)
	}
}

func TestCourseSkipsStagesThatCannotBePassed(t *testing.T) {
	tests := 0
	run := func(context.Context, Options, io.Writer) (Result, error) {
		tests++
		return Result{}, nil // no message of Raft
	}
	x := challengeRunner{DefaultOptions(), nil, run}
	stages, err := x.grade(t.Context(), course.Name, io.Discard)
	if err != nil || tests != 1 || len(stages) != len(course.Stages) || countPassed(stages) != 0 {
		t.Errorf("%d tests: %+v, %v", tests, stages, err)
	}
}

func TestStoppedCoursePrintsItsReport(t *testing.T) {
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	dir, out := t.TempDir(), &bytes.Buffer{}
	run := func(context.Context, Options, io.Writer) (r Result, _ error) {
		stop()
		r.Store = dir
		return r, ctx.Err()
	}
	stages, err := challengeRunner{DefaultOptions(), nil, run}.grade(ctx, course.Name, out)
	hasPath := strings.Contains(out.String(), filepath.Join(dir, report.PageFile))
	if !errors.Is(err, context.Canceled) || len(stages) > 0 || !hasPath {
		t.Errorf("%d grades, %v:\n%s", len(stages), err, out)
	}
}

func TestCourseRefusesOtherFaults(t *testing.T) {
	x := challengeRunner{opts: DefaultOptions(), given: []string{"--nemesis"}}
	if _, err := x.grade(t.Context(), course.Name, io.Discard); !errors.As(err, new(*OptionError)) {
		t.Errorf("got %v", err)
	}
}

func TestCourseStopsIfTheProgramCannotStart(t *testing.T) {
	for last, want := range map[string]int{
		`{"node_ids":[]}`: 1, `{"type":"read"}`: len(course.Stages),
	} {
		tests, out := 0, &bytes.Buffer{}
		run := func(_ context.Context, o Options, _ io.Writer) (Result, error) {
			tests++
			o.caller.waiting("for a leader")
			return Result{}, &CrashError{Last: last, Tail: []string{"let x = ;", "        ^"}}
		}
		x := challengeRunner{DefaultOptions(), nil, run}
		_, _ = x.grade(t.Context(), course.Name, out) // the output shows the crash
		text := out.String()
		if tests != want || !strings.Contains(text, "let x = ;\n") ||
			!strings.Contains(text, "waiting for a leader") {
			t.Errorf("%d tests, want %d:\n%s", tests, want, text)
		}
	}
}

func TestFailedStageAlwaysHasAHint(t *testing.T) {
	crash := func(n *sketch) { n.after(time.Millisecond, func() { n.status = 1 }) }
	x := toyRunner(t, toyOptions(t, 1), nil, using(launchSketch(crash)))
	stages, err := x.grade(t.Context(), course.Stages[0].Name, io.Discard)
	s := document(t, stages, err).Stages[0]
	if len(s.Hints) != 1 || !strings.Contains(s.Hints[0], "first missed check") {
		t.Errorf("%+v", s)
	}
}
