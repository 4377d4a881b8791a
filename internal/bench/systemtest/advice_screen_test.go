package systemtest

import (
	"flag"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/options"
	bench "maelraft/internal/bench/run"
	"maelraft/internal/bench/summary"
	"maelraft/internal/testkit/short"
	"maelraft/internal/testkit/testterminal"
)

var update = flag.Bool("update", false, "rewrite testdata/screens with the current output")

var screensDir = filepath.Join("testdata", "screens")

var notInFileName = regexp.MustCompile(`[^a-z0-9]+`)

// storedAt matches the name of a test's directory, which depends on the time zone.
var storedAt = regexp.MustCompile(`/\d{8}T\d{6}\.\d{3}[^/]*`)

// screenFile returns the path of a mistake's screen. t is the test that has its table.
func screenFile(t *testing.T, m mistake) string {
	name := strings.Trim(notInFileName.ReplaceAllString(strings.ToLower(m.name), "-"), "-")
	return filepath.Join(screensDir, t.Name(), name+".txt")
}

// checkScreenFiles checks that each screen of a test belongs to one of its mistakes.
func checkScreenFiles(t *testing.T, all []mistake) {
	var used []string
	for _, m := range all {
		if slices.Contains(used, screenFile(t, m)) {
			t.Errorf("two mistakes share %s", screenFile(t, m))
		}
		used = append(used, screenFile(t, m))
	}
	files, _ := filepath.Glob(filepath.Join(screensDir, t.Name(), "*")) // it is well formed
	for _, file := range files {
		if !slices.Contains(used, file) && (!*update || os.Remove(file) != nil) {
			t.Errorf("no mistake has the screen %s; -update removes it", file)
		}
	}
}

// checkScreen runs the test of a mistake on a terminal, and compares its last screen with a file.
func (m mistake) checkScreen(t *testing.T, workload, golden string) Result {
	golden, err := filepath.Abs(golden)
	if err != nil {
		t.Fatal(err)
	}
	m.page = true
	r, output := m.runOnScreen(t, workload)
	if r.Failure == nil {
		checkFilesHaveVerdict(t, r)
	}
	term, fitted := emulate(t, output), output
	if m.linked { // what precedes the answer has Maelstrom's form, at any width
		fitted = output[max(strings.LastIndex(output, "Result: "), 0):]
	}
	if err := emulate(t, fitted).CheckLayout("Result: ", "Report: ", "Repeat: "); err != nil {
		t.Error(err)
	}
	advice := testterminal.Flatten(summary.FirstFinding(r.Result).Advice)
	if !strings.Contains(term.Text(), advice) {
		t.Errorf("the screen lacks the advice %q", advice)
	}
	if r.Verdict == checker.Valid && term.Scrolled() {
		t.Error("a valid run does not fit on one screen")
	}
	got := strings.TrimSuffix(term.Screen(), "\n") // the last row is the prompt's
	got = storedAt.ReplaceAllString(got, "/20000101T000000.000")
	if *update {
		_ = os.MkdirAll(filepath.Dir(golden), 0o755) // WriteFile reports the failure
		if err := os.WriteFile(golden, []byte(got), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if want, err := os.ReadFile(golden); err != nil || got != string(want) {
		t.Errorf("the screen differs from %s; -update rewrites that.\ngot:\n%s\nwant:\n%s",
			golden, got, want)
	}
	return r
}

// runOnScreen runs the test with the default store, in a new working directory. The length of a
// temporary path would change the layout.
func (m mistake) runOnScreen(t *testing.T, workload string) (Result, string) {
	t.Chdir(t.TempDir())
	o := m.testOptions(t, workload)
	o.Store = options.Default().Store
	if o.NemesisPlan != "" {
		o.NemesisPlan = writeFile(t, "", "plan.txt", readFile(t, "", o.NemesisPlan))
		o = o.ReadPlan()
	}
	out := newScreen()
	var r Result
	synctest.Test(t, func(t *testing.T) {
		if err := o.Validate(); err != nil {
			t.Fatal(err)
		}
		o.Bin = "/home/me/node"
		ctx := onMachine(t.Context(), m.launcher())
		r, _ = bench.Test(ctx, o.Preview(), out) // r and the screen describe any error
	})
	return r, out.String()
}

func emulate(t *testing.T, output string) *testterminal.Terminal {
	term, err := testterminal.Emulate(output)
	if err != nil {
		t.Fatal(err)
	}
	return term
}

func TestScreensOfValidRuns(t *testing.T) {
	short.Skip(t, "a screen needs the process's working directory")
	all := []mistake{
		{name: "counter", options: Flags{Workload: "g-counter"}, node: counterInSeqKV},
		{name: "partitions", options: cutOften, node: floodingUntilAcknowledged},
	}
	checkScreenFiles(t, all)
	for _, m := range all {
		golden := screenFile(t, m)
		t.Run(m.name, func(t *testing.T) {
			if r := m.checkScreen(t, "broadcast", golden); r.Verdict != checker.Valid {
				t.Errorf("%s: %q", r.Verdict, r.Reasons)
			}
		})
	}
}
