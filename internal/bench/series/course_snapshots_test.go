package series

import (
	"bytes"
	"errors"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/options"
	"maelraft/internal/bench/raft/course"
	"maelraft/internal/testkit/short"
	"maelraft/scripts/python"
)

// The Rafts in Python.
var (
	raftDir, _    = filepath.Abs("../../../docs/course/solutions")
	raftFile      = raftDir + "/raft.py"
	snapshotsFile = raftDir + "/snapshots.py"
)

// takeSnapshotStage grades a program in Python, in at most a number of clusters. It has no way to
// run a test on the wall clock.
func takeSnapshotStage(t *testing.T, clusters int, args ...string) (Stage, string) {
	t.Helper()
	short.Skip(t, "a search takes seconds")
	s, o := course.SnapshotStage, plain()
	s.Clusters, s.Tables = min(s.Clusters, clusters), false
	o.Store, o.Bin = t.TempDir(), python.Require(t)
	o.NodeArgs = append([]string{"-S", "-B"}, args...)
	out := &bytes.Buffer{}
	stages, err := challengeRunner{opts: o}.runCourse(t.Context(), []course.Stage{s}, out)
	if err != nil || stages[0].Passed != (stages[0].verdict == checker.Valid) {
		t.Fatalf("%v, %+v:\n%s", err, stages, out)
	}
	return stages[0], out.String()
}

func TestSnapshotStagePassesOnlyOnEvidence(t *testing.T) {
	declines := python.Edit(t, raftFile, `reply["virtual_time"] = True`, "pass")
	for name, c := range map[string]struct {
		args   []string
		status searchStatus
		want   string
	}{
		"the solution":    {[]string{snapshotsFile}, searchPassed, "Stage raft-snapshots passed"},
		"no snapshots":    {[]string{raftFile}, searchPassed, "MISSED  catch-up"},
		"no virtual time": {[]string{declines}, searchNotOptedIn, "must support virtual time"},
		"a high threshold": {
			[]string{snapshotsFile, "--snapshot-entries=99"}, searchPassed, "10 applied",
		},
	} {
		t.Run(name, func(t *testing.T) {
			g, out := takeSnapshotStage(t, 8, c.args...)
			if g.Passed != (name == "the solution") || g.Search.Status != c.status ||
				!strings.Contains(out, c.want) || !strings.Contains(out, "Repeat: ") {
				t.Errorf("passed: %v, with the search %+v:\n%s", g.Passed, g.Search, out)
			}
		})
	}
}

func TestSnapshotStageDoesNotBlameVirtualTimeForACrash(t *testing.T) {
	g, out := takeSnapshotStage(t, 1, python.Edit(t, raftFile, "import os", "import nothing"))
	if g.Passed || !strings.Contains(out, "No module") || strings.Contains(out, "must support") {
		t.Error(out)
	}
}

func TestSnapshotStageSendsAStarterToTheFirstStage(t *testing.T) {
	idle := python.Edit(t, raftFile, "self.start_election()", "self.reset_election_timer()")
	g, out := takeSnapshotStage(t, 1, idle)
	if g.Passed || len(g.Hints) != 1 || !strings.Contains(g.Hints[0], "Begin with the first") {
		t.Error(out)
	}
}

func TestOnlyTheSnapshotStageTakesTheUsersSeed(t *testing.T) {
	short.Skip(t, "a search takes seconds")
	o := options.Request{Seed: 99, Store: t.TempDir(), Bin: python.Require(t)}
	o.NodeArgs = []string{"-S", "-B", raftFile, "--bug", "half-is-a-majority"}
	for _, c := range []struct {
		stage    course.Stage
		isSeeded bool
		want     string
	}{
		{course.SnapshotStage, true, "with seed 99,"},
		{course.SnapshotStage, false, "with seed 6,"},
		{course.Stages[0], true, "with seed 1,"},
	} {
		g := gradeOfStage(c.stage, nil, nil, nil)
		(&courseSearch{isSeeded: c.isSeeded}).check(t.Context(), c.stage, o, &g)
		if card := stageCard(g); !strings.Contains(card, c.want) {
			t.Errorf("%s, seeded: %v:\n%s", c.stage.Name, c.isSeeded, card)
		}
	}
}

// Make course does this for every planted bug.
func TestSnapshotStageFailsWithAStory(t *testing.T) {
	g, out := takeSnapshotStage(t, course.SnapshotStage.Clusters,
		snapshotsFile, "--bug", "snapshot-not-stored")
	if g.Search.Status != searchFailed || !strings.Contains(out, "a snapshot at n") ||
		!strings.Contains(out, "a restart of n") {
		t.Errorf("%+v:\n%s", g.Search, out)
	}
}

func TestStoryPointsToASnapshotThatIsNeverSent(t *testing.T) {
	silent := python.Edit(t, snapshotsFile, "self.install_snapshot(peer)", "pass")
	if _, out := takeSnapshotStage(t, 8, silent); !strings.Contains(out, "has probably taken one") {
		t.Errorf("got:\n%s", out)
	}
}

func TestFirstAndSixthStageEndWithTheTables(t *testing.T) {
	for _, s := range course.All {
		config := searchConfig(s, options.Request{})
		if want := s.Number() == 1 || s.Snapshots; (config.Length() > config.Clusters) != want {
			t.Errorf("%s has %d clusters in a budget of %d", s.Name, config.Length(), config.Clusters)
		}
	}
}

func TestSnapshotStageRefusesQuirks(t *testing.T) {
	o := plain()
	o.MaelstromQuirks = true
	_, err := challengeRunner{opts: o}.grade(t.Context(), course.SnapshotStage.Name, &bytes.Buffer{})
	if bad, ok := errors.AsType[*options.Error](err); !ok || bad.Option != "--maelstrom-quirks" {
		t.Errorf("got %v", err)
	}
}

func TestCourseOnlyMentionsTheSixthStageAfterAPass(t *testing.T) {
	var grades []Stage
	for _, s := range course.Find(course.Name) {
		grades = append(grades, Stage{Name: s.Name, Passed: true})
	}
	if got := courseSummary(grades); !strings.HasPrefix(got, "5 of 5 stages passed.") ||
		!strings.Contains(got, course.SnapshotStage.Name) {
		t.Errorf("after a pass: %s", got)
	}
	grades[4].Passed = false
	if got := courseSummary(grades); strings.Contains(got, course.SnapshotStage.Name) {
		t.Errorf("after a failure: %s", got)
	}
}

func TestSnapshotStageAdvisesOnARetry(t *testing.T) {
	g, out := takeSnapshotStage(t, 1, raftDir+"/retries.py", "--bug", "result-not-kept")
	advice := regexp.MustCompile(`^A node repeated a request .* See point 10 of '[^']+'\.$`)
	if g.Passed || len(g.Hints) != 1 || !advice.MatchString(g.Hints[0]) {
		t.Errorf("hints %q:\n%s", g.Hints, out)
	}
	if !strings.Contains(course.Page(g.Name), "\n10. Optional") {
		t.Error("the assignment lacks the point that the advice names")
	}
}
