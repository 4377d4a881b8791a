package workbench

import (
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/history"
	"maelraft/maelstrom/workbench/internal/resultfile"
	"maelraft/maelstrom/workbench/report"
)

// mustCheck checks a file or a run, and returns the result and the output.
func mustCheck(t *testing.T, opts CheckOptions, path string) (CheckResult, string) {
	t.Helper()
	var out strings.Builder
	opts.Files = []string{path}
	r, err := Check(t.Context(), opts, &out)
	if err != nil {
		t.Fatalf("%s: %v\n%s", path, err, &out)
	}
	return r, out.String()
}

func checkPath(t *testing.T, path string) CheckResult {
	t.Helper()
	r, _ := mustCheck(t, CheckOptions{}, path)
	return r
}

// copyRun returns a copy of a run that a release has stored.
func copyRun(t *testing.T, release, name string) string {
	t.Helper()
	dir := t.TempDir()
	stored := os.DirFS(filepath.Join("testdata", "runs", release, name))
	if err := os.CopyFS(dir, stored); err != nil {
		t.Fatal(err)
	}
	return dir
}

func TestCheckAgreesWithTest(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		defect, workload, availability string
		quirks                         bool
		want                           checker.Verdict
	}{
		{defect: "none", workload: linKV, want: checker.Valid},
		{defect: "none", workload: linKV, availability: "total", want: checker.Invalid},
		{defect: "mumble", workload: "echo", want: checker.Invalid},
		{defect: "extra-field", workload: "echo", want: checker.Invalid},
		{defect: "shy", workload: "echo", want: checker.Valid},
		{defect: "shy", workload: "echo", quirks: true, want: checker.Invalid},
		{defect: "exit-0", workload: linKV, want: checker.Unknown},
	} {
		o := toyOptions(t, 1)
		o.Workload, o.MaelstromQuirks = c.workload, c.quirks
		if c.availability != "" {
			o.Availability = c.availability
		}
		loadTarget, _, _ := run(t, c.defect, o)
		got := checkPath(t, loadTarget.Store)
		if loadTarget.Verdict != c.want || got.Verdict != c.want ||
			got.Official != loadTarget.Official || got.Strict != loadTarget.Strict {
			t.Errorf("%+v: test says %s (%s, %s), check says %s (%s, %s)", c,
				loadTarget.Verdict, loadTarget.Official, loadTarget.Strict,
				got.Verdict, got.Official, got.Strict)
		}
	}
}

func TestCheckShowsTheFirstLineOfACrash(t *testing.T) {
	t.Parallel()
	crashed := &storedRun{Run: resultfile.Run{
		Official: checker.Unknown, Strict: checker.Unknown,
		Reasons: []string{"node n0 ended.\nIts last stderr lines:\n  oops"},
	}}
	var j judgment
	j.addStoredRun(crashed, &history.History{}, false)
	want := []string{"node n0 ended. (results.json has the details)"}
	if got := j.causes.Reasons(false); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestRunsOfReleases(t *testing.T) {
	t.Parallel()
	for release, operations := range map[string]int{
		"d6e2edc": 28, "87d5c25": 41, "287e0d9b": 41, "e26bd8bd": 41, "88b39656": 41,
		"914abdb4": 41, "1111f312": 41, "04d31660": 41,
	} {
		dir := copyRun(t, release, "valid")
		r := checkPath(t, dir)
		if r.Verdict != checker.Valid || r.Histories[0].Operations.Total != operations {
			t.Errorf("%s: %+v", release, r)
		}
		lines := slices.Collect(strings.Lines(readFile(t, dir, historyFile)))
		writeFile(t, dir, historyFile, strings.Join(lines[:len(lines)-2], ""))
		if r := checkPath(t, dir); r.Verdict != checker.Unknown {
			t.Errorf("%s, without the last operation: %s", release, r.Verdict)
		}

		dir = copyRun(t, release, "unavailable")
		if r := checkPath(t, dir); r.Verdict != checker.Invalid || !r.Histories[0].Quirks {
			t.Errorf("%s, unavailable: %+v", release, r)
		}
		if r := checkPath(t, filepath.Join(dir, historyFile)); r.Verdict != checker.Valid {
			t.Errorf("%s, the history alone: %s", release, r.Verdict)
		}
	}
}

func TestRunWithoutResultsIsNotValid(t *testing.T) {
	t.Parallel()
	dir := copyRun(t, "87d5c25", "valid")
	for _, damaged := range []string{"", "{", "{}"} {
		writeFile(t, dir, resultsFile, damaged)
		if _, err := Check(t.Context(), CheckOptions{Files: []string{dir}}, io.Discard); err == nil {
			t.Errorf("the results %q are accepted", damaged)
		}
	}
	if err := os.Remove(filepath.Join(dir, resultsFile)); err != nil {
		t.Fatal(err)
	}
	if r := checkPath(t, dir); r.Verdict != checker.Valid {
		t.Errorf("a directory with only a history is %s", r.Verdict)
	}
	if err := os.Mkdir(filepath.Join(dir, logsDir), 0o700); err != nil {
		t.Fatal(err)
	}
	if r := checkPath(t, dir); r.Verdict != checker.Unknown {
		t.Errorf("an unfinished run is %s", r.Verdict)
	}
}

func TestMissedTargetsCount(t *testing.T) {
	t.Parallel()
	dir := copyRun(t, "87d5c25", "valid")
	s := score{
		challenge: challenge{name: "x", targets: []target{allOK}},
		results:   []Result{{Result: report.Result{Official: checker.Valid, Store: dir}}},
	}
	if err := s.storeMissed(); err != nil {
		t.Fatal(err)
	}
	if r := checkPath(t, dir); r.Verdict != checker.Invalid || s.verdict() != checker.Invalid {
		t.Errorf("check says %s, the challenge says %s", r.Verdict, s.verdict())
	}
}

func TestOtherModelsReplaceStoredAnomalies(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		reasons     []string
		otherModels bool
		want        checker.Verdict
	}{
		{[]string{"G2-item (3)"}, false, checker.Invalid},
		{[]string{"G2-item (3)"}, true, checker.Valid},
		{[]string{"G2-item (3)", "a node was mute"}, true, checker.Invalid},
	} {
		run := &storedRun{Run: resultfile.Run{
			Official: checker.Invalid, Strict: checker.Invalid, Reasons: c.reasons,
		}}
		run.Checked.Strict = resultfile.Reading{
			Verdict: checker.Invalid, Counts: map[string]int{"G2-item": 3},
		}
		j := judgment{}
		if j.addStoredRun(run, &history.History{}, c.otherModels); j.strict() != c.want {
			t.Errorf("%+v: %s", c, j.strict())
		}
	}
}

func TestIncompleteHistoryIsNotValid(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]checker.Verdict{
		"A write 1;A ok;B read":                               checker.Unknown,
		"A write 1;A ok;A write 2;A ok;A read;A ok 1;B write": checker.Invalid,
	} {
		if r := checkPath(t, script(t, text)); r.Official != want || r.Strict != want {
			t.Errorf("%s: %s, %s; want %s", text, r.Official, r.Strict, want)
		}
	}
}
