package series

import (
	"errors"
	"io"
	"strings"
	"testing"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/options"
	"maelraft/internal/bench/series/exit"
	"maelraft/internal/bench/store"
)

// --quiet omits the settings, so a failure must name its seed.
func TestFailedSeeds(t *testing.T) {
	t.Parallel()
	var results []store.Result
	for seed, verdict := range []checker.Verdict{checker.Valid, checker.Invalid} {
		r := store.Result{Command: "maelraft test"}
		r.Seed, r.Verdict, r.Store = uint64(40+seed), verdict, "store"
		results = append(results, r)
	}
	var text strings.Builder
	stages := Grades{plainGrade("echo", results[:1], nil), plainGrade("echo", results, nil)}
	stages.WriteFailedSeeds(&text)
	if want := "echo did not pass with seed 41. Repeat: maelraft test\n"; text.String() != want {
		t.Errorf("got %q, want %q", text.String(), want)
	}
}

func TestJSONWithoutVerdict(t *testing.T) {
	crash := errors.New("node n0 ended")
	doc := printed(t, Grades{plainGrade(options.LinKV, []store.Result{{}}, crash)}, crash)
	if doc.Passed || doc.ExitCode != exit.Crashed || doc.Stages[0].Passed ||
		doc.Stages[0].Error != crash.Error() {
		t.Errorf("after a crash: %+v", doc)
	}
	j := Job{Request: plain().With(flags{Bin: "./missing"})}
	stages, err := j.Run(t.Context(), io.Discard)
	doc = printed(t, stages, err)
	if doc.Passed || doc.ExitCode != exit.BadArguments || !strings.Contains(doc.Error, "missing") {
		t.Errorf("without a program: %+v", doc)
	}
}
