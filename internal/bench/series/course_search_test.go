package series

import (
	"bytes"
	"context"
	"io"
	"slices"
	"strings"
	"testing"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/options"
	"maelraft/internal/bench/raft/course"
	"maelraft/internal/bench/raft/raftcheck"
	"maelraft/internal/bench/series/exit"
	"maelraft/internal/bench/store"
	"maelraft/internal/bench/summary"
	"maelraft/internal/bench/virtual/search"
)

func TestCourseSearchAsksOnlyForItsStage(t *testing.T) {
	for _, s := range course.Stages {
		o := plain()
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
func searchCard(t *testing.T, s course.Stage, bin string, args ...string) (Stage, string) {
	t.Helper()
	o := options.Request{Store: t.TempDir(), Bin: bin, NodeArgs: args}
	g := gradeOfStage(s, nil, nil, nil)
	if found := new(courseSearch).check(t.Context(), s, o, &g); found != nil {
		challengeRunner{}.addSearch(&g, *found)
	}
	return g, strings.Join(strings.Fields(stageCard(g)), " ")
}

func TestNodesThatOptInMustPassTheSearch(t *testing.T) {
	const (
		optIn  = `reply["virtual_time"] = True`
		answer = "self.net.reply(message, reply)"
	)
	for _, c := range []struct {
		name, old, new string // without a text of the program to replace, name is a --bug
		status         searchStatus
		want           string // in the card
	}{
		{"vote-not-saved", "", "", searchPassed, "ok search: no rule"},
		{"two-votes-per-term", "", "", searchFailed, "MISSED search: a rule is broken"},
		{"crash", `if "body" in message:`, `if message["body"]:`, searchFailed, "a node crashes"},
		{"no opt-in", optIn, "pass", searchNotOptedIn, noteNoVirtualTime},
		{"unknown fields", optIn, "sys.exit(1)", searchNotOptedIn, noteNoVirtualTime},
		{"random", `body["virtual_time"]["seed"]`, "", searchNoVerdict, "is not deterministic"},
		{"exit", answer, answer + "; self.net.flush(); sys.exit(1)", searchNoVerdict, "exited"},
		{"stray line", optIn, optIn + `; print("hello")`, searchNoVerdict, "invalid line"},
		{"bad wake", "int(delay * 1e6) + 1", "0.5", searchNoVerdict, "whole number"},
		{"stuck timer", "int(delay * 1e6) + 1", "0", searchNoVerdict, "times in a row"},
		{"no timer", "{self.virtual_now + int(delay * 1e6) + 1}", "null", searchNoVerdict, "Raft"},
		{"only n0", optIn, optIn + ` and body["node_id"] == "n0"`, searchNoVerdict, "n1 does not"},
	} {
		t.Run(c.name, func(t *testing.T) {
			s, edit, args := course.Stages[0], []string{c.old, c.new}, []string(nil)
			if c.old == "" {
				edit, args = nil, []string{"--bug", c.name}
			}
			if c.status == searchPassed {
				s.Clusters = 10
			}
			g, card := searchCard(t, s, pythonRaft(t, edit...), args...)
			doc := printed(t, Grades{g}, nil)
			got := doc.Stages[0].Search
			if got.Status != c.status || !strings.Contains(card, c.want) {
				t.Fatalf("got %+v; want %s and %q in: %s", got, c.status, c.want, card)
			}
			isExcused := c.status == searchNotOptedIn
			passes := isExcused || c.status == searchPassed
			if doc.Passed != passes || (doc.ExitCode == exit.Valid) != passes {
				t.Errorf("passed is %v, with exit code %d", doc.Passed, doc.ExitCode)
			}
			if c.status == searchFailed && g.Tests[0].Verdict != checker.Invalid {
				t.Errorf("the stored run is %s", g.Tests[0].Verdict)
			}
			texts := summary.Texts(Grades{g}.unchecked())
			if strings.Contains(strings.Join(texts, " "), s.Searched) != isExcused {
				t.Errorf("--quiet is wrong about what was not checked: %q", texts)
			}
			if strings.Contains(card, s.Searched) != isExcused {
				t.Errorf("the card is wrong about what was not checked: %s", card)
			}
		})
	}
}

func TestNeitherQuirksNorAnEarlierStageExcuseTheSearch(t *testing.T) {
	bin := pythonRaft(t, "int(delay * 1e6) + 1", "0.5")
	o := options.Request{Bin: bin, MaelstromQuirks: true}
	var extra courseSearch
	for _, s := range course.Stages[:2] {
		g := gradeOfStage(s, nil, nil, nil)
		if extra.check(t.Context(), s, o, &g); g.Passed || g.Search.Status != searchNoVerdict {
			t.Errorf("%+v", g)
		}
	}
}

func TestSearchToleratesQuirks(t *testing.T) {
	bin := pythonRaft(t, "if key not in self.values:",
		`if key not in self.values and op["type"] != "read":`,
		`"value": self.values[key]`, `"value": self.values.get(key)`)
	s := course.Find("raft-safety")[0]
	s.Clusters = 6
	g := gradeOfStage(s, nil, nil, nil)
	o := options.Request{Bin: bin, Store: t.TempDir(), MaelstromQuirks: true}
	if new(courseSearch).check(t.Context(), s, o, &g); !g.Passed || g.Note != noteQuirks {
		t.Errorf("%+v", g)
	}
}

func TestStagesThatAreNotSearchedHaveAStatus(t *testing.T) {
	noRaft := func(context.Context, options.Request, io.Writer) (store.Result, error) {
		return store.Result{}, nil
	}
	x := challengeRunner{plain(), nil, noRaft}
	stages, err := x.grade(t.Context(), course.Name, io.Discard)
	doc := printed(t, stages, err)
	for i := range course.Stages {
		if got := doc.Stages[i].Search; got.Status != searchSkipped || got.Reason == "" {
			t.Errorf("stage %d: %+v", i+1, got)
		}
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

func TestReplicationLeavesError11ToTheNextSearch(t *testing.T) {
	_, unchecked, _ := strings.Cut(course.Page("raft-replication"), "\nNot checked\n")
	if !strings.Contains(unchecked, "error 11") {
		t.Error("the assignment does not say that error 11 is unchecked")
	}
	const stepDown = "self.role, self.leader = FOLLOWER, None"
	bin := pythonRaft(t, stepDown, stepDown+`
            while self.waiting: self.net.reply(self.waiting.popitem()[1], error(11, "deposed"))`)
	g, card := searchCard(t, course.Find("raft-safety")[0], bin)
	if g.Search.Status != searchFailed {
		t.Error(card)
	}
}

// The scenario that a stall has kept from its end must not be blamed on the machine.
func TestCourseTellsAStallOnABusyMachine(t *testing.T) {
	o := plain()
	o.Store, o.Bin = t.TempDir(), pythonRaft(t, " * (1 + random.random())", "")
	run := func(context.Context, options.Request, io.Writer) (r store.Result, _ error) {
		r.Verdict, r.Busy = checker.Unknown, "the machine was busy"
		return r, context.DeadlineExceeded
	}
	out := &bytes.Buffer{}
	stages, err := challengeRunner{o, nil, run}.grade(t.Context(), "raft-election", out)
	_, answer, _ := strings.Cut(out.String(), "Result: INVALID")
	if err != nil || stages.Verdict() != checker.Invalid ||
		strings.Contains(out.String(), "busy") ||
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
		{"raft-safety", skipped, "progress could not be checked", "ok "},
		{"raft-replication", partly, "no majority stalls", "no rule"},
		{"raft-replication", skipped, "the members changed", "ok "},
	} {
		s, grade := course.Find(c.stage)[0], Stage{}
		outcome := search.Outcome{Clusters: 13, Checked: raftcheck.RuleNames()}
		if err := gradeCoverage(s, outcome, c.coverage, &grade); err != nil {
			grade.failUnsearched(err)
		}
		isChecked := grade.Search.Status == searchPassed
		card := stageCard(grade)
		if isChecked != (c.coverage.CalmPassed > 0) || !strings.Contains(card, c.want) ||
			strings.Contains(card, c.lack) {
			t.Errorf("%s: want %q without %q, got %v and:\n%s",
				c.stage, c.want, c.lack, isChecked, card)
		}
	}
}

func TestSearchMustCheckTheRulesOfItsStage(t *testing.T) {
	s := course.Find("raft-safety")[0]
	outcome := search.Outcome{Checked: s.Rules} // but not those of the earlier stages
	if gradeCoverage(s, outcome, search.Coverage{CalmPassed: 1}, &Stage{}) == nil {
		t.Error("the search is passed")
	}
}

// On a terminal, a whole course prints no card of a stage that is passed.
func TestLastScreenSaysThatNoStageWasSearched(t *testing.T) {
	extra := courseSearch{declined: "no opt-in"}
	for _, s := range course.Stages {
		extra.check(t.Context(), s, options.Request{}, &Stage{})
	}
	out, passed := &bytes.Buffer{}, Grades{{verdict: checker.Valid}}
	x := challengeRunner{opts: plain()}
	err := x.conclude(out, course.Name, passed, "", extra.caveats()...)
	if err != nil || !strings.Contains(out.String(), searchedInCourse) {
		t.Errorf("%v:\n%s", err, out)
	}
}
