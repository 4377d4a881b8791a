package series

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"maelraft/internal/bench/cluster/process"
	"maelraft/internal/bench/faults/disk"
	"maelraft/internal/bench/options"
	"maelraft/internal/bench/raft/course"
	"maelraft/internal/bench/raft/raftcheck"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/store"
	"maelraft/internal/testkit/short"
	"maelraft/scripts/python"
)

func TestStageOptions(t *testing.T) {
	o := plain()
	o.DataFlag, o.TimeLimit = "--state", 7
	for _, s := range course.Stages {
		usual := challengeRunner{opts: plain()}.stageTests(s)
		given := []string{"--data-flag", "--time-limit"}
		own := challengeRunner{opts: o, given: given}.stageTests(s)
		for _, test := range usual {
			err := test.Validate()
			if err != nil || !test.Raft || !test.NoServices || (test.Rate > 0) != s.Clients {
				t.Errorf("%s: %v, with %+v", s.Name, err, test)
			}
			if !slices.Equal(test.Added.Postponed, s.Postponed()) {
				t.Errorf("%s postpones %q", s.Name, test.Added.Postponed)
			}
			if got := test.Command(); got != "maelraft test --challenge "+s.Name {
				t.Errorf("%s is repeated by %s", s.Name, got)
			}
		}
		want := [2]string{}
		if s.Durable {
			want = [2]string{"--data-dir", "--state"}
		}
		got := [2]string{usual[0].DataFlag, own[0].DataFlag}
		if got != want || usual[0].Kills() != s.Durable {
			t.Errorf("%s: the data flags are %q, want %q", s.Name, got, want)
		}
		if own[0].TimeLimit != 7 {
			t.Errorf("%s ignores --time-limit", s.Name)
		}
	}
}

// pretendPowerCuts makes the course find that power cuts are available, or why they are not.
func pretendPowerCuts(t *testing.T, why error) {
	canCutPower = func() error { return why }
	t.Cleanup(func() { canCutPower = disk.CanWatch })
}

func TestPassSaysThatItHadNoPowerCuts(t *testing.T) {
	for _, why := range []error{nil, errors.New("it needs Linux")} {
		pretendPowerCuts(t, why)
		for _, s := range course.All {
			g := Stage{Passed: true}
			g.noteUncut(s)
			said := strings.Contains(fmt.Sprint(g.Answer.Notes), "it needs Linux")
			want := why != nil && s.Name == "raft-persistence"
			if said != want || (len(g.Unchecked) > 0) != want {
				t.Errorf("%s, %v: got %+v", s.Name, why, g)
			}
		}
	}
}

func TestStagesUnderFaults(t *testing.T) {
	pretendPowerCuts(t, nil)
	checkFaultsOfStages(t, "power-cut;partition,loss,reorder,power-cut")
	pretendPowerCuts(t, errors.New("no"))
	checkFaultsOfStages(t, "partition,loss,reorder,kill")
}

func checkFaultsOfStages(t *testing.T, ofPersistence string) {
	want := map[string]string{
		"raft-safety": "partition,loss,reorder", "raft-persistence": ofPersistence,
	}
	for _, s := range course.Stages {
		got := ""
		for _, o := range (challengeRunner{opts: plain()}).stageTests(s) {
			test := o.Preview()
			got = strings.Trim(got+";"+strings.Join(test.Faults.Names(), ","), ";")
			if test.Rules.SafetyOnly != (len(test.Faults.Drawn) > 0) || o.FinalReads {
				t.Errorf("%s demands the wrong service: %+v", s.Name, o)
			}
		}
		if got != want[s.Name] {
			t.Errorf("%s has the faults %q, want %q", s.Name, got, want[s.Name])
		}
	}
}

func TestCardOfAbortedStageHasRaftFindings(t *testing.T) {
	found := result.RaftFinding{Rule: "log-matching", Section: "§5.3", Text: "why"}
	run := func(context.Context, options.Request, io.Writer) (store.Result, error) {
		raft := &result.Raft{Messages: 1, Findings: []result.RaftFinding{found, found}}
		return store.Result{Raft: raft}, errors.New("crash")
	}
	x := challengeRunner{plain(), nil, run}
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
	return python.Edit(t, raftFile, edits...)
}

// The stages grade variants of a Raft that is not ours, in real processes. Make course does this
// for all of its bugs.
func TestCourseOnPythonRaft(t *testing.T) {
	const tooEarly = "the message left too early"
	for _, c := range []struct {
		name, stage string
		edit        []string // an old and a new text of the program; without them, name is a --bug
		want        string   // in the output
	}{
		{"heartbeat-clears-vote", "raft-election", nil, "rule one-vote-per-term: broken"},
		{"never syncs", "raft-persistence", []string{"os.fsync(descriptor)", "pass"}, tooEarly},
		{
			"stores its vote after the reply", "raft-persistence",
			[]string{
				`self.vote_for(body["candidate_id"])`, "pass",
				`"vote_granted": granted,
        })`, `"vote_granted": granted,
        })
        if granted:
            self.vote_for(body["candidate_id"])`,
			},
			"sent its vote to",
		},
		{
			"does not store its own entries", "raft-persistence",
			[]string{
				"self.store.replace_after(self.store.last_index(), [entry])",
				"self.store.log.append(entry)",
			},
			"rule acknowledged-entries-stay: broken",
		},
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
			if err := disk.CanWatch(); err != nil && c.stage == "raft-persistence" {
				t.Skip(err)
			}
			o := plain()
			o.Seed, o.Store, o.Bin = 1, t.TempDir(), pythonRaft(t, c.edit...)
			if c.edit == nil {
				o.NodeArgs = []string{"--bug", c.name}
			}
			t.Parallel() // after the write: a file cannot be executed while a fork holds it open
			out := &bytes.Buffer{}
			_, err := challengeRunner{o, nil, Test}.grade(t.Context(), c.stage, out)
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
			hasName := func(r result.RaftRule) bool { return r.Name == name }
			if !slices.ContainsFunc(known.Rules, hasName) {
				t.Errorf("%s has the unknown rule %s", s.Name, name)
			}
		}
	}
}

func TestCourseSkipsStagesThatCannotBePassed(t *testing.T) {
	tests := 0
	run := func(context.Context, options.Request, io.Writer) (store.Result, error) {
		tests++
		return store.Result{}, nil // no message of Raft
	}
	x := challengeRunner{plain(), nil, run}
	stages, err := x.grade(t.Context(), course.Name, io.Discard)
	if err != nil || tests != 1 || len(stages) != len(course.Stages) || stages.countPassed() != 0 {
		t.Errorf("%d tests: %+v, %v", tests, stages, err)
	}
}

func TestStoppedCoursePrintsItsReport(t *testing.T) {
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	dir, out := t.TempDir(), &bytes.Buffer{}
	run := func(context.Context, options.Request, io.Writer) (r store.Result, _ error) {
		stop()
		r.Store = dir
		return r, ctx.Err()
	}
	stages, err := challengeRunner{plain(), nil, run}.grade(ctx, course.Name, out)
	hasPath := strings.Contains(out.String(), filepath.Join(dir, result.PageFile))
	if !errors.Is(err, context.Canceled) || len(stages) > 0 || !hasPath {
		t.Errorf("%d grades, %v:\n%s", len(stages), err, out)
	}
}

func TestCourseRefusesOtherFaults(t *testing.T) {
	x := challengeRunner{opts: plain(), given: []string{"--nemesis"}}
	_, err := x.grade(t.Context(), course.Name, io.Discard)
	if !errors.As(err, new(*options.Error)) {
		t.Errorf("got %v", err)
	}
}

func TestCourseStopsIfTheProgramCannotStart(t *testing.T) {
	for last, want := range map[string]int{
		`{"node_ids":[]}`: 1, `{"type":"read"}`: len(course.Stages),
	} {
		tests, out := 0, &bytes.Buffer{}
		run := func(_ context.Context, o options.Request, _ io.Writer) (store.Result, error) {
			tests++
			o.Added.Waiting("for a leader")
			tail := []string{"let x = ;", "        ^"}
			return store.Result{}, &process.CrashError{Last: last, Tail: tail}
		}
		x := challengeRunner{plain(), nil, run}
		_, _ = x.grade(t.Context(), course.Name, out) // the output shows the crash
		text := out.String()
		if tests != want || !strings.Contains(text, "let x = ;\n") ||
			!strings.Contains(text, "waiting for a leader") {
			t.Errorf("%d tests, want %d:\n%s", tests, want, text)
		}
	}
}
