package judge

import (
	"slices"
	"strings"

	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/history"
	"maelraft/maelstrom/workbench/internal/raftcheck"
	"maelraft/maelstrom/workbench/internal/resultfile"
	"maelraft/maelstrom/workbench/internal/subject"
	"maelraft/maelstrom/workbench/report"
)

// Stored is a history from a file, with what the directory of its run records.
type Stored struct {
	History *history.History
	Checked checker.Result // see Check
	// Run is the result of a test of the bench, or nil. A test judges more than its history shows
	// (protocol violations, availability, mute nodes, crashes), so its causes are taken over.
	Run *resultfile.Run
	// OtherModels means that the checker had other consistency models than in that test.
	OtherModels bool
	// Raft is the check of the run's messages, or nil if that does not count.
	Raft *raftcheck.Result
	// MayLackItsEnd means that the history may be cut off, although nothing proves it.
	MayLackItsEnd bool
	// LeastOK is the --availability of a run of Jepsen, and Crash what ended it early, or "".
	LeastOK float64
	Crash   string
}

// Causes returns the causes of the history's verdicts.
func (s Stored) Causes() report.Causes {
	j, h := judgment{checked: s.Checked}, s.History
	j.addChecked(h)
	if s.Run != nil && s.Run.Excused {
		j.distrustTiming()
	}
	if s.Raft != nil {
		j.addRaft(*s.Raft, nil)
	}
	if s.Run != nil {
		j.addStoredRun(storedRun{s.Run}, h, s.OtherModels)
	} else if !h.Foreign || len(h.Ops) == 0 && len(h.Notes) == 0 {
		j.addHistoryRules(h)
	}
	if s.MayLackItsEnd {
		j.excuseFailures() // the success may be in the missing part
	}
	if s.LeastOK > 0 {
		j.checkAvailability(h.Ops, s.LeastOK)
	}
	if first := len(j.causes); s.Crash != "" {
		j.add(subject.Of(subject.Failure, ""), checker.Unknown, "the test did not finish: "+s.Crash)
		j.lead(first)
	}
	return j.causes
}

// storedRun is Stored.Run.
type storedRun struct{ *resultfile.Run }

// MissedCauses returns the causes for the targets that a challenge has missed.
func MissedCauses(missed []string, verdict checker.Verdict) report.Causes {
	all := report.CausesOf(missed, verdict, verdict)
	for i := range all {
		all[i].Subject = testRule("challenge")
	}
	return all
}

// aborted reports whether the test ended without any verdict, as it does when a node crashes.
func (r storedRun) aborted() bool {
	return r.Strict == checker.Unknown && r.Official == checker.Unknown &&
		r.Checked.Strict.Verdict == checker.Unknown && r.Checked.Official.Verdict == checker.Unknown
}

// countsAnomalies reports whether a cause is the count of an anomaly that the checker has found.
func (r storedRun) countsAnomalies(c report.Cause) bool {
	about := subjectOf(c)
	return about.Count > 0 && (r.Checked.Official.Counts[about.Name] == about.Count ||
		r.Checked.Strict.Counts[about.Name] == about.Count)
}

// hasOtherCause reports whether the run has a cause besides the anomalies.
func (r storedRun) hasOtherCause() bool {
	all := r.Causes
	if all == nil {
		all = report.CausesOf(r.Reasons, r.Official, r.Strict)
	}
	return slices.ContainsFunc(all, func(c report.Cause) bool { return !r.countsAnomalies(c) })
}

// causes returns the causes of the stored verdicts. With otherModels, it omits the checker's.
func (r storedRun) causes(otherModels bool) report.Causes {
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
			Text: resultfile.Name + " has this verdict without a reason; repeat the test",
		}}
	}
	return all
}

// addStoredRun merges the verdicts of the test into those of the checker. With otherModels, the
// checker was asked a different question than in the test, so a test that failed for anomalies
// alone does not count.
func (j *judgment) addStoredRun(run storedRun, h *history.History, otherModels bool) {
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
			c.Text = first + " (" + resultfile.Name + " has the details)"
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
