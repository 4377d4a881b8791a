package systemtest

import (
	"compress/gzip"
	"fmt"
	"html"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"maelraft/internal/bench"
	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/judge"
	"maelraft/internal/bench/options"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/result/resultfile"
	"maelraft/internal/bench/terminal"
	"maelraft/internal/testkit/short"
)

var (
	closingLines = map[checker.Verdict]string{
		checker.Valid: terminal.LineValid, checker.Invalid: terminal.LineInvalid,
		checker.Unknown: terminal.LineUnknown,
	}
	saysInvalid = regexp.MustCompile(`(?m)^(Not valid|Anomaly): \S`)
	saysUnknown = regexp.MustCompile(`(?m)^Inconclusive: \S`)
	saysFinding = regexp.MustCompile(`(?m)^(Not valid|Inconclusive|    \S+, (once|\d+ times): )`)
	saysRules   = regexp.MustCompile(`(?m)^ *Passed by .* rules`)
)

const saysLenient = "Maelstrom's verdict may differ"

// checkTextAgrees requires that the reasons and the closing line of an output fit its verdict.
func checkTextAgrees(t *testing.T, verdict checker.Verdict, text string) {
	t.Helper()
	for fault, found := range map[string]bool{
		"another closing line":      !strings.HasSuffix(text, closingLines[verdict]+"\n"),
		"a wrong 'Not valid'":       saysInvalid.MatchString(text) != (verdict == checker.Invalid),
		"no 'Inconclusive'":         verdict == checker.Unknown && !saysUnknown.MatchString(text),
		"a wrong 'Inconclusive'":    verdict == checker.Valid && saysUnknown.MatchString(text),
		"a rejection without cause": strings.Contains(text, "names no anomaly"),
		"a wrong 'Passed by'":       verdict != checker.Valid && saysRules.MatchString(text),
		"a pass without its rules": verdict == checker.Valid && saysFinding.MatchString(text) &&
			!saysRules.MatchString(text) && !strings.Contains(text, saysLenient),
	} {
		if found {
			t.Errorf("the verdict is %s, but the output has %s:\n%s", verdict, fault, text)
		}
	}
}

// checkRunAgrees requires that the terminal, results.json and report.html give the same verdict for
// the same reason. run applies it to each toy run.
func checkRunAgrees(t *testing.T, r Result, text string) {
	t.Helper()
	if !r.Test.Output.Quiet && !r.Test.Caller.Answers {
		checkTextAgrees(t, r.Verdict, text)
	}
	checkFilesHaveVerdict(t, r)
}

// checkFilesHaveVerdict checks results.json, and report.html if the test has asked for it.
func checkFilesHaveVerdict(t *testing.T, r Result) {
	t.Helper()
	if len(r.StoreErrors) > 0 { // some tests make the store unwritable
		return
	}
	var stored struct {
		Verdict checker.Verdict
		Reasons []string
		Causes  result.Causes
	}
	decode(t, readFile(t, r.Store, resultfile.Name), &stored)
	if stored.Verdict != r.Verdict || stored.Causes.Verdict(r.Quirks) != r.Verdict ||
		!slices.Equal(stored.Reasons, stored.Causes.Reasons(r.Quirks)) {
		t.Errorf("the verdict is %s, but %s has %+v", r.Verdict, resultfile.Name, stored)
	}
	if r.Test.Caller.SkipsPage {
		return
	}
	_, header, _ := strings.Cut(readFile(t, r.Store, result.PageFile), `<header class="verdict `)
	header, _, _ = strings.Cut(header, "</header>")
	header = html.UnescapeString(header)
	passedByOne := r.Verdict == checker.Valid &&
		judge.GradedVerdict(r.Official, r.Causes) != r.Strict
	if !strings.HasPrefix(header, string(r.Verdict)+`"`) ||
		strings.Contains(header, `class="first"`) == (r.Verdict == checker.Valid) ||
		strings.Contains(header, "Passed by") != passedByOne {
		t.Errorf("the verdict is %s, but the page starts with %s", r.Verdict, header)
	}
}

// historyFixtures returns the histories in all testdata directories of the bench.
func historyFixtures(t *testing.T) (paths []string) {
	t.Helper()
	isHistory := regexp.MustCompile(`testdata/.*(\.edn\.gz|/history\.(jsonl|edn))$`)
	err := filepath.WalkDir("..", func(path string, _ fs.DirEntry, err error) error {
		if isHistory.MatchString(filepath.ToSlash(path)) {
			paths = append(paths, path)
		}
		return err
	})
	if err != nil || len(paths) < 20 {
		t.Fatalf("%d fixtures: %v", len(paths), err)
	}
	return paths
}

// prefixes writes the first few lines of a gzipped history to files. Such short histories give the
// checkers too little to decide.
func prefixes(t *testing.T, path string) (files []string) {
	t.Helper()
	file, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = file.Close() }()
	unzipped, err := gzip.NewReader(file)
	if err != nil {
		t.Fatal(err)
	}
	text, err := io.ReadAll(unzipped)
	if err != nil {
		t.Fatal(err)
	}
	lines, dir := strings.SplitAfter(string(text), "\n"), t.TempDir()
	for _, n := range []int{1, 2, 8, 40} {
		prefix := strings.Join(lines[:min(n, len(lines))], "")
		files = append(files, writeFile(t, dir, fmt.Sprintf("first-%d.edn", n), prefix))
	}
	return files
}

func TestCheckAgreesWithItself(t *testing.T) {
	t.Parallel()
	for _, path := range historyFixtures(t) {
		t.Run(strings.TrimPrefix(path, "../"), func(t *testing.T) {
			if strings.HasSuffix(path, ".gz") {
				short.Skip(t, "a gzipped history is long, and is checked ten times")
			}
			t.Parallel()
			files, name := []string{path, filepath.Dir(path)}, ""
			if strings.HasSuffix(path, ".gz") {
				files = append(prefixes(t, path), path)
				for _, w := range options.Workloads {
					if strings.HasPrefix(filepath.Base(path), w) {
						name = w
					}
				}
			}
			for _, file := range files {
				for _, quirks := range []bool{false, true} {
					opts := bench.CheckOptions{Workload: name, MaelstromQuirks: quirks}
					r, text := mustCheck(t, opts, file)
					checkTextAgrees(t, r.Verdict, text)
				}
			}
		})
	}
}

func TestCheckAgreesWithTest(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		defect, workload, availability string
		quirks                         bool
		want                           checker.Verdict
	}{
		{defect: "none", workload: options.LinKV, want: checker.Valid},
		{defect: "none", workload: options.LinKV, availability: "total", want: checker.Invalid},
		{defect: "mumble", workload: "echo", want: checker.Invalid},
		{defect: "extra-field", workload: "echo", want: checker.Invalid},
		{defect: "shy", workload: "echo", want: checker.Valid},
		{defect: "shy", workload: "echo", quirks: true, want: checker.Invalid},
		{defect: "exit-0", workload: options.LinKV, want: checker.Unknown},
	} {
		o := withPage(toyOptions(t, 1)).With(Flags{Rate: 100})
		o.Workload, o.MaelstromQuirks = c.workload, c.quirks
		if c.availability != "" {
			o.Availability = c.availability
		}
		tested, _, _ := run(t, c.defect, o)
		got := checkPath(t, tested.Store)
		if tested.Verdict != c.want || got.Verdict != c.want ||
			got.Official != tested.Official || got.Strict != tested.Strict {
			t.Errorf("%+v: test says %s (%s, %s), check says %s (%s, %s)", c,
				tested.Verdict, tested.Official, tested.Strict,
				got.Verdict, got.Official, got.Strict)
		}
	}
}
