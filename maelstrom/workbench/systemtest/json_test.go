package workbench

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"os"
	"strings"
	"testing"

	"maelraft/maelstrom/workbench/internal/course"
)

// document returns what --json prints for the stages, as an autograder reads it.
func document(t *testing.T, stages []stageGrade, err error) grades {
	t.Helper()
	out := &bytes.Buffer{}
	if err := writeGrades(out, stages, verdictError(exitCode(worstOf(stages)), err)); err != nil {
		t.Fatal(err)
	}
	var doc grades
	if err := json.Unmarshal(out.Bytes(), &doc); err != nil || strings.Contains(out.String(), ": null") {
		t.Fatalf("%v in %s", err, out)
	}
	return doc
}

func TestJSONOfChallenge(t *testing.T) {
	for name, wantCode := range map[string]int{"1": ExitValid, "3a": ExitInvalid} {
		x := toyRunner(t, toyOptions(t, 0.1), []string{"--time-limit"})
		stages, err := x.grade(t.Context(), name, io.Discard)
		doc := document(t, stages, err)
		if passed := wantCode == ExitValid; doc.Passed != passed || len(doc.Stages) != 1 || doc.Stages[0].Passed != passed {
			t.Fatalf("%s: %+v", name, doc)
		}
		if doc.Error == "" && doc.ExitCode != wantCode {
			t.Errorf("%s: exit code %d, want %d", name, doc.ExitCode, wantCode)
		}
		if got := doc.Stages[0].Tests[0].Command; strings.Contains(got, "--election-timeout") || !strings.Contains(got, "--challenge "+name) {
			t.Errorf("%s is repeated by %s", name, got)
		}
		if _, err := os.Stat(doc.Stages[0].Tests[0].Report); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestJSONWithoutVerdict(t *testing.T) {
	crash := errors.New("node n0 ended")
	doc := document(t, []stageGrade{plainGrade(linKV, []Result{{}}, crash)}, crash)
	if doc.Passed || doc.ExitCode != ExitCrashed || doc.Stages[0].Passed || doc.Stages[0].Error != crash.Error() {
		t.Errorf("after a crash: %+v", doc)
	}
	command := TestCommand{JSON: true, Options: DefaultOptions()}
	command.Bin = "./missing"
	stages, err := command.grade(t.Context(), nil, io.Discard)
	doc = document(t, stages, err)
	if doc.Passed || doc.ExitCode != ExitBadArguments || !strings.Contains(doc.Error, "missing") {
		t.Errorf("without a program: %+v", doc)
	}
}

func TestAnswerOfAStageCountsTheHintsThatItOmits(t *testing.T) {
	t.Parallel()
	g := stageGrade{Checks: course.Checks{{Name: "missed"}}, Hints: []string{"a", "b", "c"}}
	got := challengeRunner{}.stageAnswer(g, nil).Finding.Advice
	if want := "a\nb\n(1 more hint above)"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
