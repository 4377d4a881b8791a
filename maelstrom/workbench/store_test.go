package workbench

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"maelraft/maelstrom/workbench/checker"
)

// A failure to write the result files does not change the verdict.
func TestFullStore(t *testing.T) {
	t.Parallel()
	o := toyOptions(t, 1)
	r, text, err := runIn(t, "none", o, func(b *bench) {
		for _, name := range []string{resultsFile, "report.html"} { // a directory in its place makes the write fail
			if err := os.Mkdir(filepath.Join(b.dir, name), 0o700); err != nil {
				t.Fatal(err)
			}
		}
	})
	if err != nil || r.Verdict != checker.Valid || strings.Count(text, "could not be written") != 2 {
		t.Errorf("%s %v", r.Verdict, err)
	}
}

// An unresponsive node is not a violation if the machine had no idle CPU time.
func TestBusyMachine(t *testing.T) {
	t.Parallel()
	o := toyOptions(t, 6.5)
	o.Rate = 50
	r, said, err := runIn(t, "hang", o, func(b *bench) {
		b.busy = func() func() bool { return func() bool { return true } }
	})
	if err != nil || r.Verdict != checker.Unknown || r.ViolationCount > 0 || !strings.Contains(r.Reasons[0], "fewer nodes") ||
		!strings.Contains(said, "  hint: this machine had no idle CPU time") {
		t.Errorf("%s %v %v", r.Verdict, r.Reasons, err)
	}
	// A node that exited was scheduled, so a crash gets no such note.
	_, text, err := runIn(t, "exit-0", o, func(b *bench) {
		b.busy = func() func() bool { return func() bool { return true } }
	})
	if err == nil || strings.Contains(text, "may not have been scheduled") {
		t.Errorf("%v\n%s", err, text)
	}
}
