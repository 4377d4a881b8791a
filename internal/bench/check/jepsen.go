package check

import (
	"bufio"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"maelraft/internal/bench/history"
	"maelraft/internal/bench/judge"
	"maelraft/internal/bench/options"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/store/browse"
)

// This file reads what the official Maelstrom and other Jepsen tests store beside a history.

const (
	jepsenLogFile     = "jepsen.log"
	jepsenResultsFile = "results.edn"
	jepsenTextFile    = "history.txt"
)

// jepsenHistoryFiles are the names of the history in Jepsen's directory, the most complete first.
var jepsenHistoryFiles = []string{"history.edn", "history.edn.gz", jepsenTextFile}

// recordedTest has the options that a run records outside its history.
type recordedTest struct {
	history.TestOptions
	// workloadFrom and optionsFrom name the origin of the workload, and of the other options.
	workloadFrom, optionsFrom string
}

// findRecordedTest completes the options that a file has itself, if it is a log, with those of the
// run that the file belongs to.
func findRecordedTest(file string, own history.TestOptions) (t recordedTest, err error) {
	t = recordedTest{TestOptions: own, optionsFrom: "the log"}
	dir := filepath.Dir(file)
	inRun := slices.Contains(jepsenHistoryFiles, filepath.Base(file))
	if inRun {
		t.optionsFrom = jepsenLogFile
		if t.TestOptions, err = readJepsenLog(filepath.Join(dir, jepsenLogFile)); err != nil {
			return t, err
		}
	}
	t.workloadFrom = t.optionsFrom
	// Other tests have their own workloads, whose names may equal Maelstrom's.
	if t.Maelstrom = t.Maelstrom && slices.Contains(options.Workloads, t.Workload); !t.Maelstrom {
		t.Workload, t.Availability = "", ""
	}
	if t.Workload == "" && inRun {
		t.Workload, t.workloadFrom = workloadOfPath(dir), "the directory's path"
	}
	return t, nil
}

// readJepsenLog returns no options if the log is missing: many repositories ignore *.log.
func readJepsenLog(file string) (history.TestOptions, error) {
	log, err := os.Open(file)
	if errors.Is(err, fs.ErrNotExist) {
		return history.TestOptions{}, nil
	}
	if err != nil {
		return history.TestOptions{}, &history.FileError{File: file, Err: errors.Unwrap(err)}
	}
	defer func() { _ = log.Close() }() // it was only read
	options, err := history.ReadTestOptions(log)
	if err != nil {
		return options, &history.FileError{File: file, Err: err}
	}
	return options, nil
}

// jepsenRunName matches the name of a run's directory, which is its start time.
var jepsenRunName = regexp.MustCompile(`^\d{8}T\d{6}`)

// workloadOfPath returns the workload of a directory such as store/echo/20260101T100000.000Z, or of
// a link to it. It returns "" for any other directory.
func workloadOfPath(dir string) string {
	dir, err := filepath.Abs(dir)
	if err == nil {
		dir, err = filepath.EvalSymlinks(dir)
	}
	name := filepath.Base(filepath.Dir(dir))
	isRun := err == nil && jepsenRunName.MatchString(filepath.Base(dir))
	if !isRun || !slices.Contains(options.Workloads, name) {
		return ""
	}
	return name
}

// remarks says which of the recorded options are used, and which ones a flag overrides.
func (t recordedTest) remarks(opts Options, workload string) (remarks []string) {
	add := func(flag, given, recorded, from string) {
		switch {
		case recorded == "":
		case given == "":
			remarks = append(remarks, fmt.Sprintf("%s %s is taken from %s", flag, recorded, from))
		case given != recorded:
			remarks = append(remarks,
				fmt.Sprintf("%s %s overrides %s from %s", flag, given, recorded, from))
		}
	}
	add("--workload", opts.workload(), t.Workload, t.workloadFrom)
	if options.IsTransactional(workload) {
		models := strings.Join(t.Models, ",")
		add("--consistency-models", opts.ConsistencyModels, models, t.optionsFrom)
	}
	return remarks
}

// addJepsenRun adds what the directory of Jepsen's run shows and its history does not.
func addJepsenRun(s *judge.Stored, dir string, t recordedTest) (err error) {
	h, log := s.History, filepath.Join(dir, jepsenLogFile)
	if t.Availability != "" {
		if s.LeastOK, err = options.ParseAvailability(t.Availability); err != nil {
			return &history.FileError{File: log, Err: err}
		}
		h.Remarks = append(h.Remarks,
			fmt.Sprintf("--availability %s is taken from %s", t.Availability, t.optionsFrom))
	}
	if _, err := os.Stat(filepath.Join(dir, jepsenResultsFile)); errors.Is(err, fs.ErrNotExist) {
		if crash := findNodeCrash(log); crash != "" {
			s.Crash = jepsenLogFile + " says: " + crash
		}
	}
	return nil
}

// remarkOnJepsenVerdict says if results.edn has another verdict than the check. That verdict is not
// taken over, because it also depends on whether gnuplot was there.
func remarkOnJepsenVerdict(h *history.History, dir string, causes result.Causes) {
	stored, err := browse.ReadJepsenResults(filepath.Join(dir, jepsenResultsFile))
	// Jepsen judges an incomplete history like any other.
	isIncomplete := func(c result.Cause) bool { return c.Subject == judge.Incomplete }
	official := slices.DeleteFunc(slices.Clone(causes), isIncomplete).Verdict(true)
	switch {
	case errors.Is(err, fs.ErrNotExist):
	case err != nil:
		h.Remarks = append(h.Remarks, fmt.Sprintf("%s cannot be read: %v", jepsenResultsFile, err))
	case int64(len(h.Ops)) < stored.Operations: // its verdict is that of another history
	case stored.Verdict != official:
		remark := fmt.Sprintf("the verdict in %s is %s", jepsenResultsFile, stored.Verdict)
		parts := append([]string{remark}, stored.Reasons...)
		h.Remarks = append(h.Remarks, strings.Join(parts, "; "))
	}
}

// nodeCrash matches Maelstrom's report of a node that exited during the test.
var nodeCrash = regexp.MustCompile(`Node \S+ crashed with exit status -?\d+`)

// findNodeCrash returns the first report of a crash in a log, or "". Maelstrom does not judge such
// a run. A run that lacks results for another reason, such as an interrupted analysis, is whole.
func findNodeCrash(file string) string {
	log, err := os.Open(file)
	if err != nil {
		return "" // readJepsenLog has reported any error but a missing file
	}
	defer func() { _ = log.Close() }() // it was only read
	lines := bufio.NewScanner(log)
	lines.Buffer(nil, history.MaxEventBytes)
	for lines.Scan() {
		if crash := nodeCrash.Find(lines.Bytes()); crash != nil {
			return string(crash)
		}
	}
	return ""
}
