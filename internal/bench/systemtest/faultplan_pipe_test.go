//go:build unix

package systemtest

import (
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"maelraft/internal/bench/faults/faultplan"
	"maelraft/internal/bench/store"
)

// pipePlan returns the path of a pipe with a short plan, as <(...) does in a shell.
func pipePlan(t *testing.T, plan string) string {
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = r.Close() })
	defer func() { _ = w.Close() }()
	if _, err := io.WriteString(w, plan); err != nil {
		t.Fatal(err)
	}
	return fmt.Sprint("/dev/fd/", r.Fd())
}

// The forms in which the manual shows a plan.
var (
	planTimes = `[\d.]+m?s +(?:[\d.]+m?s|end) +`
	planLines = regexp.MustCompile(`(?m)(?:^` + planTimes + `[a-z].*\n)+`)
	planQuote = regexp.MustCompile("[`'](" + planTimes + "[a-z][^`'\n]*)[`']")
	// faultQuote is a fault without its times, as in the table of faults. The shell also has kill.
	faultQuote = regexp.MustCompile("`((?:(?:partition|one-way|kill|pause|slow|wipe) [a-z]|" +
		"(?:loss|duplicate|reorder) [0-9])[^`\n]*)`")
)

// plansOfTheManual returns the plans in README.md and docs/.
func plansOfTheManual(t *testing.T) []string {
	manual := readFile(t, "../../..", "README.md")
	err := filepath.WalkDir("../../../docs", func(path string, _ fs.DirEntry, err error) error {
		if strings.HasSuffix(path, ".md") {
			manual += readFile(t, "", path)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	plans := planLines.FindAllString(manual, -1)
	for _, match := range planQuote.FindAllStringSubmatch(manual, -1) {
		plans = append(plans, match[1])
	}
	for _, match := range faultQuote.FindAllStringSubmatch(manual, -1) {
		plans = append(plans, "1s 2s "+strings.ReplaceAll(match[1], `\|`, "|"))
	}
	slices.Sort(plans)
	return slices.Compact(plans)
}

// injected returns the stored plan of each test, and the events of its faults.
func (typed typedTest) injected(t *testing.T) (all []string) {
	for _, test := range typed.stages[0].Tests {
		all = append(all, readFile(t, test.Store, store.FaultsFile))
		for line := range strings.Lines(readFile(t, test.Store, store.HistoryFile)) {
			if _, event, _ := strings.Cut(line, `"nemesis"`); strings.Contains(event, `"line"`) {
				all = append(all, leaderSeen.ReplaceAllString(event, ""))
			}
		}
	}
	return all
}

// leaderSeen matches the leader that a note mentions. A fault at 0 s races with the first poll for
// it, unless the fault names a role; the nodes or links of the note then show the leader.
var leaderSeen = regexp.MustCompile(`"leader":"\w+",`)

func wantSameFromAPipe(t *testing.T, flags, plan string) {
	t.Helper()
	nodes := pingers("n1", time.Minute)
	flags = "-w echo --rate 1 --concurrency 1 " + flags + " --nemesis-plan "
	fromFile := typeTest(t, flags+writePlan(t, plan), nodes).injected(t)
	fromPipe := typeTest(t, flags+pipePlan(t, plan), nodes).injected(t)
	if len(fromFile) <= strings.Count(strings.TrimSpace(plan), "\n")+1 ||
		!slices.Equal(fromFile, fromPipe) {
		t.Errorf("from a file:\n%s\nfrom a pipe:\n%s", fromFile, fromPipe)
	}
}

func TestPlansOfTheManualFromAFileAndFromAPipe(t *testing.T) {
	t.Parallel()
	plans := plansOfTheManual(t)
	if len(plans) < 10 {
		t.Fatalf("the manual has only %q", plans)
	}
	for _, plan := range plans {
		lines, _ := faultplan.Parse(plan) // the command reports an error
		if slices.ContainsFunc(lines.Faults(), faultplan.WatchesSyncs) {
			continue // these faults need real processes
		}
		flags := fmt.Sprint("--data-flag=--data --seed 1 --time-limit ", lines.Last()+time.Second)
		wantSameFromAPipe(t, flags, plan)
	}
}

func TestEachTestOfASeriesGetsThePlanOfAPipe(t *testing.T) {
	t.Parallel()
	for _, flags := range []string{"--seeds 1..2", "--seed 1 --test-count 2"} {
		wantSameFromAPipe(t, flags, "21 22 kill n0")
	}
}

func TestCommandAcceptsAnEmptyPipe(t *testing.T) {
	t.Parallel()
	flags := echoFlags + "--time-limit 1 --nemesis-plan " + pipePlan(t, "")
	_, text := mustType(t, flags, pingers("", time.Second))
	wantInAnswer(t, text, "The plan has no fault.")
}
