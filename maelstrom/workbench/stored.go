package workbench

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/history"
)

// storedRun is the part of results.json that Check needs, as every release has written it. A test
// judges more than its history shows (protocol violations, availability, mute nodes, crashes), so
// Check takes over the stored verdicts instead of repeating those rules.
type storedRun struct {
	Official, Strict checker.Verdict
	Reasons          []string
	Checked          struct{ Official, Strict storedReading }
	Figures          struct{ Operations struct{ Total int } }
	Finals           struct{ Served int }
	Quirks, Excused  bool

	// Release d6e2edc has Options.Quirks and FinalReads in place of Quirks and Finals.
	Options struct {
		Nemesis string
		Quirks  bool `json:"MaelstromQuirks"`
	}
	FinalReads struct{ Served int } `json:"final_reads"`
}

// storedReading is a checker.Reading without its examples.
type storedReading struct {
	Verdict checker.Verdict
	Counts  map[string]int
}

// readStoredRun reads the results in a directory. It returns nil if no test has run there.
func readStoredRun(dir string) (*storedRun, error) {
	file := filepath.Join(dir, resultsFile)
	text, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		if _, err := os.Stat(filepath.Join(dir, logsDir)); err != nil {
			return nil, nil
		}
		return &storedRun{
			Official: checker.Unknown, Strict: checker.Unknown,
			Reasons: []string{"the test did not finish: there is no " + resultsFile},
		}, nil
	}
	if err != nil {
		return nil, &FileError{File: file, Err: errors.Unwrap(err)}
	}
	var run storedRun
	if err := json.Unmarshal(text, &run); err != nil {
		err = fmt.Errorf("not a test result: %w", err)
		return nil, &FileError{File: file, Err: err}
	}
	verdicts := []checker.Verdict{checker.Valid, checker.Invalid, checker.Unknown}
	if !slices.Contains(verdicts, run.Official) || !slices.Contains(verdicts, run.Strict) {
		return nil, &FileError{File: file, Err: errors.New("it has no verdict")}
	}
	return &run, run.addMissedTargets(filepath.Join(dir, missedFile))
}

// missedWhileBusy is the line of missedFile that makes the verdict unknown instead of invalid. It
// is stored, so its text must not change.
const missedWhileBusy = "the machine was too busy during the challenge"

// addMissedTargets adds the verdict of the run's challenge, if that was not passed.
func (r *storedRun) addMissedTargets(file string) error {
	text, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return &FileError{File: file, Err: errors.Unwrap(err)}
	}
	missed, verdict := strings.Split(strings.TrimSpace(string(text)), "\n"), checker.Invalid
	if slices.Contains(missed, missedWhileBusy) {
		verdict = checker.Unknown
	}
	r.Official, r.Strict = checker.Worse(r.Official, verdict), checker.Worse(r.Strict, verdict)
	r.Reasons = append(r.Reasons, missed...)
	return nil
}

// quirks reports whether the official verdict counted.
func (r *storedRun) quirks() bool { return r.Quirks || r.Options.Quirks }

// operations returns how many operations the history must have at least.
func (r *storedRun) operations() int {
	return r.Figures.Operations.Total + r.Finals.Served + r.FinalReads.Served
}

// aborted reports whether the test ended without any verdict, as it does when a node crashes.
func (r *storedRun) aborted() bool {
	return r.Strict == checker.Unknown && r.Official == checker.Unknown &&
		r.Checked.Strict.Verdict == checker.Unknown && r.Checked.Official.Verdict == checker.Unknown
}

// reasonsBesideChecker returns the reasons that do not come from the workload's checker.
func (r *storedRun) reasonsBesideChecker() []string {
	reasons := slices.Clone(r.Reasons)
	for _, reading := range []storedReading{r.Checked.Official, r.Checked.Strict} {
		for name, count := range reading.Counts {
			reasons = slices.DeleteFunc(reasons, func(why string) bool {
				return why == anomalyReason(name, count)
			})
		}
	}
	return reasons
}

// addStoredRun merges the verdicts of the test into those of the checker. With otherModels, the
// checker was asked a different question than in the test, so a test that failed for anomalies
// alone does not count.
func (j *judgement) addStoredRun(run *storedRun, h *history.History, otherModels bool) {
	reasons := run.reasonsBesideChecker()
	switch {
	case run.aborted() && len(reasons) > 0:
		// The test did not judge this history. It lacks the final phase that checkers expect.
		j.official, j.strict = checker.Unknown, checker.Unknown
	case otherModels && len(reasons) == 0:
	default:
		j.official = checker.Worse(j.official, run.Official)
		j.strict = checker.Worse(j.strict, run.Strict)
	}
	if !otherModels {
		reasons = run.Reasons
	}
	for _, why := range reasons {
		if !slices.Contains(j.reasons, why) {
			j.reasons = append(j.reasons, why)
		}
	}
	// Histories of earlier releases have no checksum, so only this count reveals missing lines.
	if want := run.operations(); len(h.Ops) < want && h.Incomplete == "" {
		j.add(checker.Unknown, fmt.Sprintf("the history is incomplete: it has %d operations, "+
			"and %s counts %d", len(h.Ops), resultsFile, want))
	}
}
