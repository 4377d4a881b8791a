package judge

import (
	"cmp"
	"slices"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/result/subject"
)

// Decide sets the verdicts, their causes and the findings of r, whose Quirks says which verdict
// counts. checked is the result of [Check]. Decide reports false if an error has left the test
// without a verdict; r is then unknown.
func Decide(r *result.Result, e *Evidence, checked checker.Result) (hasVerdict bool) {
	e.complete(checked)
	causes, lackedTime := e.weigh(e.applyRules())
	e.summarize(r)
	r.Excused = lackedTime
	r.Conclude(causes)
	if checker.Worse(r.Strict, GradedVerdict(r.Official, causes)) != checker.Valid {
		r.Stalls = e.Stalls
	}
	if e.Failure == nil || r.Verdict == checker.Invalid {
		return true
	}
	return !e.isVoid && (e.blamesMachine() || e.isCrashAfterLoss(e.Failure))
}

// weigh excuses, merges and sorts the causes that the rules have found. An excuse turns "invalid"
// into "unknown". There are two kinds, and weigh reports whether the first has applied:
//
//   - The nodes lacked time, because the machine was starved or the test was stopped (busy.go).
//   - The faults, or a file's missing end, may be why nothing succeeded (denied.go).
func (e *Evidence) weigh(all []cause) (_ result.Causes, lackedTime bool) {
	for i, c := range all {
		if c.isInvalid() && e.lackedTimeFor(c) {
			all[i].Official = atMostUnknown(c.Official)
			all[i].Strict = atMostUnknown(c.Strict)
			lackedTime = true
		}
	}
	if slices.ContainsFunc(all, saysNothingSucceeded) && e.excusesFailures() {
		for i, c := range all {
			if saysNothingSucceeded(c) {
				all[i].Strict = checker.Unknown
			}
		}
		all = append(all, e.denial()...)
	}
	if !e.endedByError() { // then slowMachine has applied
		all = append(all, e.busyMachine(reported(all), lackedTime)...)
	}
	all = merge(all)
	slices.SortStableFunc(all, func(a, b cause) int { return cmp.Compare(a.rank, b.rank) })
	return reported(all), lackedTime
}

func (c cause) isInvalid() bool { return checker.Worse(c.Official, c.Strict) == checker.Invalid }

func atMostUnknown(v checker.Verdict) checker.Verdict {
	if v == checker.Invalid {
		return checker.Unknown
	}
	return v
}

// reported returns the causes as a result has them.
func reported(all []cause) (plain result.Causes) {
	for _, c := range all {
		plain = append(plain, c.Cause)
	}
	return plain
}

// Merge is merge for the tests of the whole bench, which reword the causes of a result.
func Merge(plain ...result.Cause) result.Causes {
	var all []cause
	for _, c := range plain {
		all = append(all, cause{Cause: c})
	}
	return reported(merge(all))
}

// merge returns the causes that affect a verdict. Of equal causes the first remains, with the worst
// of their verdicts.
func merge(all []cause) (merged []cause) {
	for _, c := range all {
		if c.isRecorded && slices.ContainsFunc(merged, c.isFoundAgainAs) {
			continue
		}
		if i := slices.IndexFunc(merged, c.isSame); i >= 0 {
			merged[i].Official = checker.Worse(merged[i].Official, c.Official)
			merged[i].Strict = checker.Worse(merged[i].Strict, c.Strict)
		} else if checker.Worse(c.Official, c.Strict) != checker.Valid {
			merged = append(merged, c)
		}
	}
	return merged
}

// isSame reports whether a cause counts the same thing as an earlier one, or else repeats its
// sentence about one subject. Both checks may find a cause, and so may a stored run and its check.
// A merge changes neither verdict of the test.
func (c cause) isSame(earlier cause) bool {
	one, other := subjectOf(earlier.Cause), subjectOf(c.Cause)
	switch {
	case one.Count > 0:
		return one.Name == other.Name && one.Count == other.Count
	case one.Kind != "" && other.Kind != "" && one != other:
		return false
	}
	return earlier.Text == c.Text
}

// isFoundAgainAs reports whether the check has found a recorded cause again, in whatever words.
func (c cause) isFoundAgainAs(found cause) bool {
	sameVerdicts := found.Official == c.Official && found.Strict == c.Strict
	return !found.isRecorded && sameVerdicts && found.Subject == c.Subject
}

// subjectOf returns the subject of a cause, which a stored run of an earlier release may lack.
func subjectOf(c result.Cause) subject.Subject { return c.Subject.OrReleased(c.Anomaly, c.Text) }

// Worst returns the first element whose finding no other outranks. all must not be empty.
func Worst[T any](all []T, finding func(T) result.Finding) T {
	found := all[0]
	for _, one := range all[1:] {
		if finding(one).Outranks(finding(found)) {
			found = one
		}
	}
	return found
}
