package workbench

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/network"
)

// A failure to write the result files does not change the verdict.
func TestFullStore(t *testing.T) {
	t.Parallel()
	o := toyOptions(t, 1)
	r, text, err := run(t, "none", o, func(b *bench) {
		for _, name := range []string{resultsFile, "report.html"} { // a directory in its place makes the write fail
			if err := os.Mkdir(filepath.Join(b.dir, name), 0o700); err != nil {
				t.Fatal(err)
			}
		}
	})
	mentions := strings.Count(text, "could not be written")
	if err != nil || r.Verdict != checker.Valid || mentions != 3 {
		t.Errorf("%s %v", r.Verdict, err) // two warnings, and the line for the report
	}
	if _, err := os.Stat(filepath.Join(r.Store, resultsFile)); err == nil {
		t.Errorf("the failed %s is left", resultsFile)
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
	elsewhere := t.TempDir() // the bench reads its journal, and fullDisk has no end
	_, text, err := run(t, "none", toyOptions(t, 0.1), func(b *bench) {
		err := errors.Join(b.journal.Close(),
			os.Symlink(fullDisk, filepath.Join(b.dir, historyFile)),
			os.Symlink(fullDisk, filepath.Join(elsewhere, network.MessagesFile)))
		if err == nil {
			b.journal, err = network.OpenJournal(elsewhere, 1)
		}
		if err != nil {
			t.Error(err)
		}
	})
	for _, file := range []string{historyFile, network.MessagesFile} {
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
	o.behavior.jepsenStore = true
	copied := filepath.Join(o.Store, latestLink, "copied")
	if err := os.MkdirAll(copied, 0o700); err != nil {
		t.Fatal(err)
	}
	logs := func(args []string, g *gate, in io.Reader, out io.WriteCloser, errs io.Writer) int {
		io.WriteString(errs, "started\n")
		return runToy("none", args, g, in, out, errs)
	}
	r, text := mustRun(t, "none", o, using(launch(logs)), func(b *bench) {
		err := errors.Join(os.Mkdir(filepath.Join(b.dir, logsDir), 0o700),
			os.Remove(filepath.Join(b.dir, "jepsen.log")))
		for _, name := range []string{logsDir + "/n0.log", "jepsen.log", "results.edn"} {
			err = errors.Join(err, os.Symlink(fullDisk, filepath.Join(b.dir, name)))
		}
		if err != nil {
			t.Error(err)
		}
	})
	results := readFile(t, r.Store, resultsFile)
	for _, file := range []string{latestLink, "the log of n0", "jepsen.log", "Maelstrom's files"} {
		want := file + " could not be written"
		if !strings.Contains(text, want) || !strings.Contains(results, want) {
			t.Errorf("the output or %s lacks %q", resultsFile, want)
		}
	}
	if _, err := os.Stat(copied); err != nil {
		t.Error(err)
	}
}

// store/latest never returns to an older run. The link is checked after each run, because its last
// value is usually right by chance.
func TestLatestIsNewestOfConcurrentTests(t *testing.T) {
	t.Parallel()
	root, unstored := t.TempDir(), &storeErrors{}
	var (
		tests  sync.WaitGroup
		mu     sync.Mutex
		newest string
	)
	for range 200 {
		tests.Go(func() {
			dir, err := newStore(root, "echo", "20060102T150405.000000000", unstored)
			mu.Lock()
			defer mu.Unlock()
			newest = max(newest, dir)
			latest, _ := os.Readlink(filepath.Join(root, latestLink))
			if err != nil || filepath.Join(root, latest) < newest {
				t.Errorf("latest is %q after the start of %s: %v", latest, newest, err)
			}
		})
	}
	tests.Wait()
	latest, _ := os.Readlink(filepath.Join(root, latestLink))
	if filepath.Join(root, latest) != newest || len(unstored.list()) > 0 {
		t.Errorf("latest is %q, want %s; %v", latest, newest, unstored.list())
	}
}

// An unresponsive node is not a violation if the machine had no idle CPU time.
func TestBusyMachine(t *testing.T) {
	t.Parallel()
	o := toyOptions(t, 6.5)
	o.Rate = 50
	saturated := func(b *bench) {
		b.busy = func() func() bool { return func() bool { return true } }
	}
	r, said, err := run(t, "hang", o, saturated)
	if err != nil || r.Verdict != checker.Unknown || r.ViolationCount > 0 || !strings.Contains(r.Reasons[0], "fewer nodes") ||
		!strings.Contains(said, "this machine had no idle CPU time") {
		t.Errorf("%s %v %v", r.Verdict, r.Reasons, err)
	}
	// A node that exited was scheduled, so a crash gets no such note.
	_, text, err := run(t, "exit-0", o, saturated)
	if err == nil || strings.Contains(text, "may not have been scheduled") {
		t.Errorf("%v\n%s", err, text)
	}
}
