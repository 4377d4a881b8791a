package systemtest

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/internal/bench"
	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/series"
	"maelraft/internal/bench/series/exit"
)

// The toy node supports only echo, unique-ids and g-counter. The other challenges fail, and the run
// continues after them.
func TestReportCard(t *testing.T) {
	o := toyOptions(t, 1)
	o.Rate = 50
	x := take(t, "all", o, toys(t), "--time-limit", "--node-count", "--rate")
	code, err, challenges := exit.Code(x.grades.Verdict()), x.err, series.Challenges()
	lines := strings.Split(strings.TrimSpace(x.text), "\n")
	if !strings.HasPrefix(lines[0], "14 challenges with 19 tests, which take ") {
		t.Error(lines[0])
	}
	lines = lines[1:]
	_, answer, _ := strings.Cut(x.text, "\nResult: INVALID in --challenge 3a\n")
	if code != exit.Invalid || err != nil || lines[len(challenges)] != "" ||
		!strings.Contains(answer, "3 of 14 passed") {
		t.Fatalf("exit code %d, %v:\n%s", code, err, x.text)
	}
	for i, c := range challenges {
		ends := strings.HasSuffix(lines[i], " passed")
		if c.Name == "4" { // the toy does not answer during a partition
			ends = strings.Contains(lines[i], " passed; ") &&
				strings.HasSuffix(lines[i], "timed out.")
		}
		if can := slices.Contains([]string{"1", "2", "4"}, c.Name); !strings.HasPrefix(lines[i],
			c.Name+" ") || ends != can || !can && !strings.Contains(lines[i], "NOT PASSED: ") {
			t.Errorf("%s", lines[i])
		}
	}
}

func TestStoppedChallengeHasNoVerdict(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		ctx, stop := context.WithCancel(t.Context())
		defer time.AfterFunc(22*time.Second, stop).Stop() // while the last cut outlasts the load
		ctx = onMachine(ctx, launchSketch(broadcastReplica(gossiping)))
		o, out := toyOptions(t, 0), &strings.Builder{}
		_, err := series.Job{Request: o, Challenge: "3c", Runner: series.Test}.RunChallenge(ctx, out)
		if !errors.Is(err, context.Canceled) {
			t.Errorf("the error is %v", err)
		}
		wantInAnswer(t, out.String(), "NO VERDICT", "the test was stopped")
		stored := bench.CheckOptions{Files: []string{filepath.Join(o.Store, "latest")}}
		r, err := bench.Check(t.Context(), stored, io.Discard)
		if r.Verdict != checker.Unknown {
			t.Errorf("check says %q: %v", r.Verdict, err)
		}
	})
}

func TestJSONOfChallenge(t *testing.T) {
	for name, wantCode := range map[string]int{"1": exit.Valid, "3a": exit.Invalid} {
		x := take(t, name, withPage(toyOptions(t, 0.1)), toys(t), "--time-limit")
		doc := document(t, x.grades, x.err)
		if passed := wantCode == exit.Valid; doc.Passed != passed || len(doc.Stages) != 1 ||
			doc.Stages[0].Passed != passed {
			t.Fatalf("%s: %+v", name, doc)
		}
		if doc.Error == "" && doc.ExitCode != wantCode {
			t.Errorf("%s: exit code %d, want %d", name, doc.ExitCode, wantCode)
		}
		if got := doc.Stages[0].Tests[0].Command; strings.Contains(got, "--election-timeout") ||
			!strings.Contains(got, "--challenge "+name) {
			t.Errorf("%s is repeated by %s", name, got)
		}
		if _, err := os.Stat(doc.Stages[0].Tests[0].Report); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}
