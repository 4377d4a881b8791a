package workbench

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/internal/course"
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

func TestCourseSearchFailsOnlyForABrokenRule(t *testing.T) {
	source := pythonRaft(t)
	stage := course.Stages[0]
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
			bin := filepath.Join(t.TempDir(), "raft.py")
			o := Options{Store: t.TempDir(), Bin: bin, NodeArgs: c.args}
			program := strings.NewReplacer(c.edit...).Replace(string(source))
			if err := os.WriteFile(o.Bin, []byte(program), 0o755); err != nil {
				t.Fatal(err)
			}
			var extra courseSearch
			var grade course.Grade
			results := extra.check(t.Context(), stage, o, &grade)
			g := gradeOfStage(stage, grade, append([]Result{{}}, results...), nil)
			card := strings.Join(strings.Fields(stageCard(g)), " ")
			if g.Passed != c.passed || !strings.Contains(card, c.want) {
				t.Errorf("passed is %v; want %v and %q in: %s", g.Passed, c.passed, c.want, card)
			}
			if !c.passed && results[0].Verdict != checker.Invalid {
				t.Errorf("the stored run is %s", results[0].Verdict)
			}
			if grade.Note == noteNoVirtualTime {
				var next course.Grade
				if extra.check(t.Context(), stage, o, &next); next.Note != "" {
					t.Errorf("the next stage repeats the note: %s", next.Note)
				}
			}
		})
	}
}
