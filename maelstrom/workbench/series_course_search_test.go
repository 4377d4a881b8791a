package workbench

import (
	"bytes"
	"context"
	"io"
	"slices"
	"strings"
	"testing"

	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/internal/course"
	"maelraft/maelstrom/workbench/internal/search"
)

func TestCourseSearchAsksOnlyForItsStage(t *testing.T) {
	for _, s := range course.Stages {
		o := DefaultOptions()
		o.Seed = 99
		config := searchConfig(s, challengeRunner{opts: o}.stageTests(s)[0])
		restarts := config.Program.DataFlag != ""
		if restarts != s.Durable || config.NoRequests == s.Clients || config.Seed == o.Seed ||
			!slices.Equal(config.Ignored[:len(s.Postponed())], s.Postponed()) {
			t.Errorf("%s: %+v", s.Name, config)
		}
	}
}

// searchCard searches a program as a stage does, and returns the stage's card in one line.
func searchCard(t *testing.T, s course.Stage, bin string, args ...string) (stageGrade, string) {
	t.Helper()
	o := Options{Store: t.TempDir(), Bin: bin, NodeArgs: args}
	g := gradeOfStage(s, nil, nil, nil)
	if found := new(courseSearch).check(t.Context(), s, o, &g); found != nil {
		challengeRunner{}.addSearch(&g, *found)
	}
	return g, strings.Join(strings.Fields(stageCard(g)), " ")
}

func TestCourseSearchFailsOnlyForABrokenRule(t *testing.T) {
	stage := course.Stages[0]
	stage.Clusters = 10 // enough for a pass
	for _, c := range []struct {
		name   string
		edit   []string // an old and a new text of the program
		args   []string
		passed bool
		want   string // in the card
	}{
		{"later bug", nil, []string{"--bug", "vote-not-saved"}, true, "ok search: no rule"},
		{
			"bug", nil,
			[]string{"--bug", "two-votes-per-term"},
			false, "MISSED search: a rule is broken",
		},
		{"crash", []string{`if "body" in message:`, `if message["body"]:`}, nil, true, "exited"},
		{
			"no opt-in",
			[]string{`reply["virtual_time"] = True`, "pass"},
			nil,
			true, noteNoVirtualTime,
		},
		{"random", []string{`body["virtual_time"]["seed"]`, ""}, nil, true, "is not deterministic"},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := stage
			if !c.passed {
				s = course.Stages[0]
			}
			g, card := searchCard(t, s, pythonRaft(t, c.edit...), c.args...)
			if g.Passed != c.passed || !strings.Contains(card, c.want) {
				t.Errorf("passed is %v; want %v and %q in: %s", g.Passed, c.passed, c.want, card)
			}
			if !c.passed && g.Tests[0].Verdict != checker.Invalid {
				t.Errorf("the stored run is %s", g.Tests[0].Verdict)
			}
			if isUnchecked := c.edit != nil; strings.Contains(card, s.Searched) != isUnchecked {
				t.Errorf("the card is wrong about what was not checked: %s", card)
			}
		})
	}
}

// A solution of raft-replication has no election restriction yet, and may lose committed entries.
func TestReplicationIsSearchedOnlyForStalls(t *testing.T) {
	s := course.Find("raft-replication")[0]
	s.Clusters = 12
	g, card := searchCard(t, s, pythonRaft(t), "--bug", "vote-for-a-short-log")
	if !g.Passed || !strings.Contains(card, "ok search: no majority stalls") {
		t.Error(card)
	}
}

// The scenario that a stall has kept from its end must not be blamed on the machine.
func TestCourseTellsAStallOnABusyMachine(t *testing.T) {
	o := DefaultOptions()
	o.Store, o.Bin = t.TempDir(), pythonRaft(t, " * (1 + random.random())", "")
	run := func(context.Context, Options, io.Writer) (r Result, _ error) {
		r.Verdict, r.Busy = checker.Unknown, "the machine was busy"
		return r, context.DeadlineExceeded
	}
	out := &bytes.Buffer{}
	stages, err := challengeRunner{o, nil, run}.grade(t.Context(), "raft-election", out)
	_, answer, _ := strings.Cut(out.String(), "Result: INVALID")
	if err != nil || worstOf(stages) != checker.Invalid || strings.Contains(out.String(), "busy") ||
		!strings.Contains(answer, "Stalled: no-leader") {
		t.Errorf("%v:\n%s", err, out)
	}
}

func TestCourseClaimsOnlyWhatItsSearchCovered(t *testing.T) {
	skipped := search.Coverage{CalmSkipped: 9, Gaps: []search.Gap{
		{Rules: []string{search.GapProgress}, Clusters: 9, Why: "the members changed"},
	}}
	partly := skipped
	partly.CalmPassed = 4
	for _, c := range []struct {
		stage      string
		coverage   search.Coverage
		want, lack string
	}{
		{"raft-safety", partly, "no majority stalls in the 4 clusters", "warning"},
		{"raft-safety", partly, partly.Line(), "warning"},
		{"raft-safety", skipped, "no rule is broken in 13 clusters", "stalls"},
		{"raft-replication", partly, "no majority stalls", "no rule"},
		{"raft-replication", skipped, "the members changed", "ok "},
	} {
		s, grade := course.Find(c.stage)[0], stageGrade{}
		isChecked := gradeCoverage(s, 13, c.coverage, &grade)
		card := stageCard(grade)
		if isChecked != (c.coverage.CalmPassed > 0) || !strings.Contains(card, c.want) ||
			strings.Contains(card, c.lack) {
			t.Errorf("%s: want %q without %q, got %v and:\n%s",
				c.stage, c.want, c.lack, isChecked, card)
		}
	}
}

// On a terminal, a whole course prints no card of a stage that is passed.
func TestLastScreenSaysThatNoStageWasSearched(t *testing.T) {
	extra := courseSearch{off: true}
	for _, s := range course.Stages {
		extra.check(t.Context(), s, Options{}, &stageGrade{})
	}
	out, passed := &bytes.Buffer{}, []stageGrade{{verdict: checker.Valid}}
	x := challengeRunner{opts: DefaultOptions()}
	err := x.conclude(out, course.Name, passed, "", extra.caveats()...)
	if err != nil || !strings.Contains(out.String(), searchedInCourse) {
		t.Errorf("%v:\n%s", err, out)
	}
}
