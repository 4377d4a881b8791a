package resultfile

import (
	"slices"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/result/subject"
)

// MissedCauses returns the causes for the targets that a challenge has missed.
func MissedCauses(missed []string, verdict checker.Verdict) result.Causes {
	all := result.CausesOf(missed, verdict, verdict)
	for i := range all {
		all[i].Subject = subject.Of(subject.Test, "challenge")
	}
	return all
}

// WasAborted reports whether an error has ended the test, as the crash of a node does.
func (r *Run) WasAborted() bool {
	isFailure := func(c result.Cause) bool { return c.Subject.Kind == subject.Failure }
	if slices.ContainsFunc(r.Causes, isFailure) {
		return true
	}
	// Releases 1 to 6 store no subjects, and did not check the history of such a test.
	isUnknown := r.Strict == checker.Unknown && r.Official == checker.Unknown
	isUnchecked := r.Checked.Strict.Verdict == checker.Unknown &&
		r.Checked.Official.Verdict == checker.Unknown
	return isUnknown && isUnchecked && r.hasOtherCause()
}

// WasDenied reports whether the test's faults may have allowed no request to succeed.
func (r *Run) WasDenied() bool {
	isDenial := func(c result.Cause) bool { return c.Subject.Kind == subject.Denial }
	return slices.ContainsFunc(r.Causes, isDenial)
}

// countsAnomalies reports whether a cause is the count of an anomaly that the checker has found.
func (r *Run) countsAnomalies(c result.Cause) bool {
	about := c.Subject.OrReleased(c.Anomaly, c.Text)
	return about.Count > 0 && (r.Checked.Official.Counts[about.Name] == about.Count ||
		r.Checked.Strict.Counts[about.Name] == about.Count)
}

// hasOtherCause reports whether the run has a cause besides the anomalies.
func (r *Run) hasOtherCause() bool {
	all := r.Causes
	if all == nil {
		all = result.CausesOf(r.Reasons, r.Official, r.Strict)
	}
	return slices.ContainsFunc(all, func(c result.Cause) bool { return !r.countsAnomalies(c) })
}

// RecordedCauses returns the causes of the stored verdicts. With otherModels, it omits the
// checker's, because the test has asked the checker another question.
func (r *Run) RecordedCauses(otherModels bool) result.Causes {
	if r.Causes.Verdict(true) == r.Official && r.Causes.Verdict(false) == r.Strict {
		return slices.DeleteFunc(slices.Clone(r.Causes), func(c result.Cause) bool {
			return otherModels && c.Checker
		})
	}
	all := result.CausesOf(r.Reasons, r.Official, r.Strict)
	switch {
	case otherModels:
		return slices.DeleteFunc(all, r.countsAnomalies)
	case len(all) == 0:
		return result.Causes{{
			Subject:  subject.Of(subject.Test, "stored-verdict"),
			Official: r.Official, Strict: r.Strict,
			Text: Name + " has this verdict without a reason; repeat the test",
		}}
	}
	return all
}
