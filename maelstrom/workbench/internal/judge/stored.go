package workbench

import (
	"cmp"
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
	"maelraft/maelstrom/workbench/internal/resultfile"
	"maelraft/maelstrom/workbench/network"
	"maelraft/maelstrom/workbench/report"
)

// storedRun is the result of a stored test. A test judges more than its history shows (protocol
// violations, availability, mute nodes, crashes), so Check takes over the stored verdicts instead
// of repeating those rules.
type storedRun struct {
	resultfile.Run
	findings []report.Finding // none in the results of earlier releases
}

// readStoredRun reads the results in a directory. It returns nil if no test has run there.
func readStoredRun(dir string) (*storedRun, error) {
	file := filepath.Join(dir, resultsFile)
	text, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		if _, err := os.Stat(filepath.Join(dir, logsDir)); err != nil {
			return nil, nil
		}
		return &storedRun{Run: resultfile.Run{
			Official: checker.Unknown, Strict: checker.Unknown,
			Reasons: []string{"the test did not finish: there is no " + resultsFile},
		}}, nil
	}
	if err != nil {
		return nil, &FileError{File: file, Err: errors.Unwrap(err)}
	}
	parsed, err := resultfile.Parse(text)
	if err != nil {
		err = fmt.Errorf("not a test result: %w", err)
		return nil, &FileError{File: file, Err: err}
	}
	var explained struct{ Findings []report.Finding }
	_ = json.Unmarshal(text, &explained) // the verdict does not depend on them
	run := storedRun{parsed, explained.Findings}
	if !resultfile.IsVerdict(run.Official) || !resultfile.IsVerdict(run.Strict) {
		return nil, &FileError{File: file, Err: errors.New("it has no verdict")}
	}
	return &run, run.addMissedTargets(filepath.Join(dir, resultfile.MissedFile))
}

// addMissedTargets adds the verdict of the run's challenge, if that was not passed.
func (r *storedRun) addMissedTargets(file string) error {
	text, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return &FileError{File: file, Err: errors.Unwrap(err)}
	}
	missed, verdict := resultfile.ParseMissed(text)
	r.Official, r.Strict = checker.Worse(r.Official, verdict), checker.Worse(r.Strict, verdict)
	r.Reasons = append(r.Reasons, missed...)
	if r.Causes != nil {
		r.Causes = append(r.Causes, missedCauses(missed, verdict)...)
	}
	return nil
}

// missedCauses returns the causes for the targets that a challenge has missed.
func missedCauses(missed []string, verdict checker.Verdict) report.Causes {
	all := report.CausesOf(missed, verdict, verdict)
	for i := range all {
		all[i].Subject = testRule("challenge")
	}
	return all
}

// operations returns how many operations the history must have at least.
func (r *storedRun) operations() int {
	return r.Figures.Operations.Total + r.Finals.Served
}

// aborted reports whether the test ended without any verdict, as it does when a node crashes.
func (r *storedRun) aborted() bool {
	return r.Strict == checker.Unknown && r.Official == checker.Unknown &&
		r.Checked.Strict.Verdict == checker.Unknown && r.Checked.Official.Verdict == checker.Unknown
}

// countsAnomalies reports whether a cause is the count of an anomaly that the checker has found.
func (r *storedRun) countsAnomalies(c report.Cause) bool {
	about := subjectOf(c)
	return about.Count > 0 && (r.Checked.Official.Counts[about.Name] == about.Count ||
		r.Checked.Strict.Counts[about.Name] == about.Count)
}

// hasOtherCause reports whether the run has a cause besides the anomalies.
func (r *storedRun) hasOtherCause() bool {
	all := r.Causes
	if all == nil {
		all = report.CausesOf(r.Reasons, r.Official, r.Strict)
	}
	return slices.ContainsFunc(all, func(c report.Cause) bool { return !r.countsAnomalies(c) })
}

// causes returns the causes of the stored verdicts. With otherModels, it omits the checker's.
func (r *storedRun) causes(otherModels bool) report.Causes {
	if r.Causes.Verdict(true) == r.Official && r.Causes.Verdict(false) == r.Strict {
		return slices.DeleteFunc(slices.Clone(r.Causes), func(c report.Cause) bool {
			return otherModels && c.Checker
		})
	}
	all := report.CausesOf(r.Reasons, r.Official, r.Strict)
	switch {
	case otherModels:
		return slices.DeleteFunc(all, r.countsAnomalies)
	case len(all) == 0:
		return report.Causes{{
			Subject: testRule("stored-verdict"), Official: r.Official, Strict: r.Strict,
			Text: resultsFile + " has this verdict without a reason; repeat the test",
		}}
	}
	return all
}

// addStoredRun merges the verdicts of the test into those of the checker. With otherModels, the
// checker was asked a different question than in the test, so a test that failed for anomalies
// alone does not count.
func (j *judgment) addStoredRun(run *storedRun, h *history.History, otherModels bool) {
	aborted := run.aborted() && run.hasOtherCause()
	if aborted {
		// The test did not judge this history. It lacks the final phase that checkers expect.
		for i, c := range j.causes {
			j.causes[i].Official = j.downgrade(c.Official, true)
			j.causes[i].Strict = j.downgrade(c.Strict, true)
		}
	}
	denied := slices.ContainsFunc(run.Causes, isDenial)
	if denied {
		j.excuseFailures()
	}
	others := len(j.causes)
	for _, c := range withoutNullLists(run.causes(otherModels), h) {
		if first, _, more := strings.Cut(c.Text, "\n"); more { // a crash quotes the node's log
			c.Text = first + " (" + resultsFile + " has the details)"
		}
		// The check may have found the cause again, in other words than the test.
		isAlike := func(found report.Cause) bool {
			sameVerdicts := found.Official == c.Official && found.Strict == c.Strict
			return sameVerdicts && found.Subject == c.Subject
		}
		if !slices.ContainsFunc(j.causes[:others], isAlike) {
			j.record(c)
		}
	}
	if aborted || denied || run.Excused {
		j.lead(others)
	}
}

// addIncomplete makes the verdict unknown for a history that lacks operations.
func (j *judgment) addIncomplete(why string) {
	j.add(testRule("incomplete"), checker.Unknown, "the history is incomplete: "+why)
}

// checkStoredRaft checks the messages of a stored run, if opts asks for it.
func checkStoredRaft(
	j *judgment, from source, nodes []string, opts CheckOptions,
) (*report.Raft, error) {
	if !opts.Raft {
		return nil, nil
	}
	if from.run == nil {
		err := errors.New("--raft needs the directory of a run of maelraft test")
		return nil, &FileError{File: from.file, Err: err}
	}
	dir := filepath.Dir(from.file)
	found, err := checkJournal(dir, nodes, Options{
		Nemesis: from.run.Options.Nemesis, RaftNames: from.run.Options.RaftNames,
	})
	if err != nil {
		file := filepath.Join(dir, network.MessagesFile)
		return nil, &FileError{File: file, Err: cmp.Or(errors.Unwrap(err), err)}
	}
	found.Counts = true
	j.addRaft(found, nil)
	return &found.Raft, nil
}
