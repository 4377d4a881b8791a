package bench

import (
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/result/resultfile"
	"maelraft/internal/bench/store"
	"maelraft/scripts/compat"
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

func TestRunsOfReleases(t *testing.T) {
	t.Parallel()
	releases, err := compat.Releases()
	if err != nil {
		t.Fatal(err)
	}
	for _, r := range releases {
		release, operations := r.Commit, 41
		if r.Number == 1 {
			operations = 28
		}
		dir := copyRun(t, release, "valid")
		r := checkPath(t, dir)
		if r.Verdict != checker.Valid || r.Histories[0].Figures.Operations.Total != operations {
			t.Errorf("%s: %+v", release, r)
		}
		lines := slices.Collect(strings.Lines(readFile(t, dir, store.HistoryFile)))
		writeFile(t, dir, store.HistoryFile, strings.Join(lines[:len(lines)-2], ""))
		if r := checkPath(t, dir); r.Verdict != checker.Unknown {
			t.Errorf("%s, without the last operation: %s", release, r.Verdict)
		}

		dir = copyRun(t, release, "unavailable")
		if r := checkPath(t, dir); r.Verdict != checker.Invalid || !r.Histories[0].Quirks {
			t.Errorf("%s, unavailable: %+v", release, r)
		}
		if r := checkPath(t, filepath.Join(dir, store.HistoryFile)); r.Verdict != checker.Valid {
			t.Errorf("%s, the history alone: %s", release, r.Verdict)
		}
	}
}

func TestRunWithoutResultsIsNotValid(t *testing.T) {
	t.Parallel()
	dir := copyRun(t, "87d5c25", "valid")
	for _, damaged := range []string{"", "{", "{}"} {
		writeFile(t, dir, resultfile.Name, damaged)
		if _, err := Check(t.Context(), CheckOptions{Files: []string{dir}}, io.Discard); err == nil {
			t.Errorf("the results %q are accepted", damaged)
		}
	}
	if err := os.Remove(filepath.Join(dir, resultfile.Name)); err != nil {
		t.Fatal(err)
	}
	if r := checkPath(t, dir); r.Verdict != checker.Valid {
		t.Errorf("a directory with only a history is %s", r.Verdict)
	}
	if err := os.Mkdir(filepath.Join(dir, store.LogsDir), 0o700); err != nil {
		t.Fatal(err)
	}
	if r := checkPath(t, dir); r.Verdict != checker.Unknown {
		t.Errorf("an unfinished run is %s", r.Verdict)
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
