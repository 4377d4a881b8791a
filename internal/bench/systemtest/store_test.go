package systemtest

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/cluster/network"
	"maelraft/internal/bench/judge"
	"maelraft/internal/bench/result/resultfile"
	"maelraft/internal/bench/store"
)

// atStart calls a function with the directory of the test, before the test writes to it.
func atStart(prepare func(dir string)) func(*machine) {
	return func(m *machine) { m.Starting = func(dir string, _ func(error)) { prepare(dir) } }
}

// A failure to write the result files does not change the verdict.
func TestFullStore(t *testing.T) {
	t.Parallel()
	o := withPage(toyOptions(t, 0.2))
	r, text, err := run(t, "none", o, atStart(func(dir string) {
		// A directory in its place makes the write fail.
		for _, name := range []string{resultfile.Name, "report.html"} {
			if err := os.Mkdir(filepath.Join(dir, name), 0o700); err != nil {
				t.Fatal(err)
			}
		}
	}))
	mentions := strings.Count(text, "could not be written")
	if err != nil || r.Verdict != checker.Valid || mentions != 3 {
		t.Errorf("%s %v", r.Verdict, err) // two warnings, and the line for the report
	}
	if _, err := os.Stat(filepath.Join(r.Store, resultfile.Name)); err == nil {
		t.Errorf("the failed %s is left", resultfile.Name)
	}
}

// fullDisk is a file to which every write fails.
const fullDisk = "/dev/full"

// The history and the journal are buffered, so their errors show only when they are closed.
func TestErrorsOfHistoryAndJournalAreReported(t *testing.T) {
	t.Parallel()
	if _, err := os.Stat(fullDisk); err != nil {
		t.Skip(err)
	}
	toFullDisk := atStart(func(dir string) {
		err := errors.Join(os.Symlink(fullDisk, filepath.Join(dir, store.HistoryFile)),
			os.Symlink(fullDisk, filepath.Join(dir, network.MessagesFile)))
		if err != nil {
			t.Error(err)
		}
	})
	_, text, err := run(t, "none", toyOptions(t, 0.1), toFullDisk, func(m *machine) {
		m.Ended = func(e *judge.Evidence) { // the bench reads its journal, and fullDisk has no end
			_ = os.Remove(filepath.Join(e.Dir, network.MessagesFile))
		}
	})
	for _, file := range []string{store.HistoryFile, network.MessagesFile} {
		if err != nil || !strings.Contains(text, file+" could not be written") {
			t.Errorf("no warning about %s: %v", file, err)
		}
	}
}

// Each failure to write the store is in the output and in results.json.
func TestStoreErrorsAreReported(t *testing.T) {
	t.Parallel()
	if _, err := os.Stat(fullDisk); err != nil {
		t.Skip(err)
	}
	o := toyOptions(t, 0.2)
	o.Added.AsMaelstrom = true
	copied := filepath.Join(o.Store, store.LatestLink, "copied")
	if err := os.MkdirAll(copied, 0o700); err != nil {
		t.Fatal(err)
	}
	logs := func(args []string, g *gate, in io.Reader, out io.WriteCloser, errs io.Writer) int {
		io.WriteString(errs, "started\n")
		return runToy("none", args, g, in, out, errs)
	}
	r, text := mustRun(t, "none", o, using(launch(logs)), atStart(func(dir string) {
		err := errors.Join(os.Mkdir(filepath.Join(dir, store.LogsDir), 0o700),
			os.Remove(filepath.Join(dir, "jepsen.log")))
		for _, name := range []string{store.LogsDir + "/n0.log", "jepsen.log", "results.edn"} {
			err = errors.Join(err, os.Symlink(fullDisk, filepath.Join(dir, name)))
		}
		if err != nil {
			t.Error(err)
		}
	}))
	results := readFile(t, r.Store, resultfile.Name)
	files := []string{store.LatestLink, "the log of n0", "jepsen.log", "Maelstrom's files"}
	for _, file := range files {
		want := file + " could not be written"
		if !strings.Contains(text, want) || !strings.Contains(results, want) {
			t.Errorf("the output or %s lacks %q", resultfile.Name, want)
		}
	}
	if _, err := os.Stat(copied); err != nil {
		t.Error(err)
	}
}

// An unresponsive node is a violation, unless the machine had no idle CPU time.
func TestBusyMachine(t *testing.T) {
	t.Parallel()
	o := toyOptions(t, 6.5)
	o.Rate = 50
	r, _ := mustRun(t, "hang", o)
	if r.Strict != checker.Invalid || r.Official != checker.Valid ||
		!strings.Contains(r.Reasons[0], "answered nothing") {
		t.Errorf("on an idle machine: %v %v %v", r.Strict, r.Official, r.Reasons)
	}
	saturated := func(m *machine) { m.Saturated = true }
	r, said, err := run(t, "hang", o, saturated)
	if err != nil || r.Verdict != checker.Unknown || r.ViolationCount > 0 ||
		!strings.Contains(r.Reasons[0], "fewer nodes") ||
		!strings.Contains(said, "this machine had no idle CPU time") {
		t.Errorf("%s %v %v", r.Verdict, r.Reasons, err)
	}
	// A node that exited was scheduled, so a crash gets no such note.
	_, text, err := run(t, "exit-0", o, saturated)
	if err == nil || strings.Contains(text, "may not have been scheduled") {
		t.Errorf("%v\n%s", err, text)
	}
}
