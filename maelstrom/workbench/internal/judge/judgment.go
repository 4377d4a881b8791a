package judge

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"maelraft/maelstrom/internal/base/printable"
	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/history"
	"maelraft/maelstrom/workbench/internal/subject"
	"maelraft/maelstrom/workbench/internal/wording"
	"maelraft/maelstrom/workbench/process"
	"maelraft/maelstrom/workbench/report"
	"maelraft/maelstrom/workbench/workload"
)

// judgment accumulates the causes from which the verdicts and the reasons of a test are derived.
type judgment struct {
	checked checker.Result
	causes  report.Causes
	// untimed means that breaches of rules that rest on timing count only as unknown, and
	// downgraded that one did.
	untimed, downgraded bool
}

// Check runs the workload's checker on a history. If ctx is canceled, Check returns at once and the
// checker finishes in the background.
func Check(ctx context.Context, w workload.Workload, h *history.History) (checker.Result, error) {
	if ctx.Err() != nil { // otherwise a fast checker could win the select below
		return checker.Result{}, context.Cause(ctx)
	}
	found := make(chan checker.Result, 1)
	go func() {
		r := w.Check(h)
		r.Strict.ReportFloods(h)
		sharedFirst(r.Strict.Anomalies, r.Official)
		found <- r
	}()
	select {
	case <-ctx.Done():
		return checker.Result{}, context.Cause(ctx)
	case r := <-found:
		return r, nil
	}
}

// sharedFirst moves the anomalies that Maelstrom's check also reports to the front.
func sharedFirst(strict []checker.Anomaly, official checker.Reading) {
	slices.SortStableFunc(strict, func(a, b checker.Anomaly) int {
		return min(official.Counts[b.Name], 1) - min(official.Counts[a.Name], 1)
	})
}

// anomalyReason formats the reason for all anomalies of one name.
func anomalyReason(name string, count int) string { return fmt.Sprintf("%s (%d)", name, count) }

// subjectOf returns the subject of a cause, which a stored run of an earlier release may lack.
func subjectOf(c report.Cause) subject.Subject { return c.Subject.OrReleased(c.Anomaly, c.Text) }

// testRule returns the subject for a rule of a test. results.json stores the name.
func testRule(name string) subject.Subject { return subject.Of(subject.Test, name) }

// isSameCause reports whether two causes count the same thing alike, or else say the same about one
// subject. Both sets of rules may find a cause, and so may a stored run and its check.
func isSameCause(a, b report.Cause) bool {
	one, other := subjectOf(a), subjectOf(b)
	switch {
	case one.Count > 0:
		return one.Name == other.Name && one.Count == other.Count
	case one.Kind != "" && other.Kind != "" && one != other:
		return false
	}
	return a.Text == b.Text
}

func (j *judgment) official() checker.Verdict { return j.causes.Verdict(true) }
func (j *judgment) strict() checker.Verdict   { return j.causes.Verdict(false) }

// record adds a cause, unless it affects no verdict. Equal causes are merged.
func (j *judgment) record(c report.Cause) {
	i := slices.IndexFunc(j.causes, func(old report.Cause) bool { return isSameCause(old, c) })
	if i >= 0 {
		old := &j.causes[i]
		old.Official = checker.Worse(old.Official, c.Official)
		old.Strict = checker.Worse(old.Strict, c.Strict)
	} else if checker.Worse(c.Official, c.Strict) != checker.Valid {
		j.causes = append(j.causes, c)
	}
}

// Merge returns the causes that affect a verdict, with equal ones merged.
func Merge(all ...report.Cause) report.Causes {
	var j judgment
	for _, c := range all {
		j.record(c)
	}
	return j.causes
}

// add applies the verdict of a rule to both verdicts.
func (j *judgment) add(about subject.Subject, v checker.Verdict, why string) {
	j.record(report.Cause{Subject: about, Text: why, Official: v, Strict: v})
}

// addOfficial applies the verdict of a rule that only the official tool has.
func (j *judgment) addOfficial(about subject.Subject, v checker.Verdict, why string) {
	j.record(report.Cause{Subject: about, Text: why, Official: v, Strict: checker.Valid})
}

// addStrict applies the verdict of a rule that the official tool does not have.
func (j *judgment) addStrict(about subject.Subject, v checker.Verdict, why string) {
	j.record(report.Cause{Subject: about, Text: why, Official: checker.Valid, Strict: v})
}

// showWith names the operation that shows the causes from index first on.
func (j *judgment) showWith(op *history.Op, first int) {
	for i := range j.causes[first:] {
		j.causes[first+i].Op = op
	}
}

// lead moves the causes from index first on to the front, because they may explain the others.
func (j *judgment) lead(first int) {
	j.causes = slices.Concat(j.causes[first:], j.causes[:first])
}

// addChecked records the causes of the checker's two verdicts.
func (j *judgment) addChecked(h *history.History) {
	for _, c := range readingCauses(j.checked.Strict, h, "the checker") {
		c.Official = checker.Valid
		j.record(c)
	}
	who := "the checker"
	if j.checked.Official.Verdict != j.checked.Strict.Verdict {
		who = "the official checker"
	}
	for _, c := range readingCauses(j.checked.Official, h, who) {
		c.Strict = checker.Valid
		j.record(c)
	}
}

// readingCauses returns causes whose worst verdict is that of the reading. who names its checker.
func readingCauses(r checker.Reading, h *history.History, who string) (all report.Causes) {
	add := func(v checker.Verdict, anomaly, text string) *report.Cause {
		if checker.Worse(v, r.Verdict) != r.Verdict {
			v = r.Verdict // the checker has the last word on what its findings mean
		}
		all = append(all, report.Cause{
			Subject: subject.Of(subject.History, anomaly), Text: text, Official: v, Strict: v,
			Checker: true, Anomaly: anomaly,
		})
		return &all[len(all)-1]
	}
	for _, name := range r.Kinds() {
		isNamed := func(a checker.Anomaly) bool { return a.Name == name }
		a := r.Anomalies[slices.IndexFunc(r.Anomalies, isNamed)]
		text := anomalyReason(name, r.Counts[name])
		if a.Undecided {
			add(checker.Unknown, name,
				strings.TrimSpace(text+": "+strings.Join(a.Story, "; ")+". "+a.Meaning))
		} else {
			add(checker.Invalid, name, text).Subject.Count = r.Counts[name]
		}
	}
	for _, why := range r.Doubts {
		add(checker.Unknown, "", why)
	}
	switch {
	case all.Verdict(false) == r.Verdict:
	case r.Verdict == checker.Invalid:
		add(r.Verdict, "", who+" rejects the history and names no anomaly")
	case len(h.Ops) == 0:
		add(checker.Unknown, "", noOperations.Text).Subject = noOperations.Subject
	default:
		add(checker.Unknown, "", undecidedReason(h, who)).Op = mostTelling(h.Ops)
	}
	return all
}

// noOperations is the cause of the verdict on an empty history.
var noOperations = report.Cause{
	Subject: testRule("no-operations"), Text: "no operation was issued",
	Official: checker.Unknown, Strict: checker.Unknown,
}

// undecidedReason says what a checker lacked that gave up without a reason of its own.
func undecidedReason(h *history.History, who string) string {
	failed := notOK(h.Ops)
	if len(failed) == 0 {
		return fmt.Sprintf("%s cannot decide from %s, although none failed; test for longer or "+
			"at a higher --rate", who, printable.Count(len(h.Ops), "operation", "operations"))
	}
	return fmt.Sprintf("%s cannot decide from the %d of %d operations that succeeded: %s",
		who, len(h.Ops)-len(failed), len(h.Ops),
		workload.Trouble(cmp.Or(mostTelling(failed), failed[0])))
}

func notOK(ops []*history.Op) []*history.Op {
	return slices.DeleteFunc(slices.Clone(ops), func(o *history.Op) bool {
		return o.Outcome == history.OK
	})
}

// mostTelling returns the operation that best shows why operations did not succeed: the first with
// a malformed reply, otherwise the first with the most frequent error. It returns nil if all have
// succeeded.
func mostTelling(ops []*history.Op) (telling *history.Op) {
	failed := slices.DeleteFunc(notOK(ops), func(o *history.Op) bool {
		return o.Entry().F == crash
	})
	counts := map[history.Code]int{}
	for _, o := range failed {
		if o.Code == history.Malformed {
			return o
		}
		counts[o.Code]++
	}
	for _, o := range failed {
		if telling == nil || counts[o.Code] > counts[telling.Code] {
			telling = o
		}
	}
	return telling
}

// addHistoryRules applies the rules of a test that need only its history.
func (j *judgment) addHistoryRules(h *history.History) {
	if h.Incomplete == "" { // otherwise the successes may be in the missing part
		j.record(checkStats(h.Ops))
	}
	e := Evidence{History: h}
	e.noteMalformed()
	violations, _ := e.Violations.all()
	e.judgeViolations(j, &report.Result{Violations: violations})
}

// isBlockedBy reports whether malformed replies like that to op can explain why Maelstrom rejects
// a history: no such operation succeeded, or a final one failed and results are only missing.
func (j *judgment) isBlockedBy(op *history.Op, h *history.History) bool {
	if op.Code != history.Malformed {
		return false
	}
	succeeded, failedFinal := false, false
	for _, o := range h.Ops {
		succeeded = succeeded || o.Outcome == history.OK && o.Entry().F == op.Entry().F
		if o.Phase == history.Final && o.Code == history.Malformed {
			failedFinal = failedFinal || wording.RuleOf(o.Text) == wording.RuleOf(op.Text)
		}
	}
	return !succeeded || failedFinal && hasOnlyLate(j.checked.Official)
}

// failureCause returns the cause for the error that ended a test early.
func failureCause(err error) report.Cause {
	return report.Cause{
		Text: err.Error(), Official: checker.Unknown, Strict: checker.Unknown,
		Crash: errors.As(err, new(*process.CrashError)), Subject: subject.Of(subject.Failure, ""),
	}
}

// judgeScenarios makes a test unknown if it has reached none of its scenarios: it has then tested
// nothing.
func (j *judgment) judgeScenarios(all []report.Scenario) {
	reached := func(s report.Scenario) bool { return s.Reached }
	if len(all) > 0 && !slices.ContainsFunc(all, reached) {
		j.add(subject.Of(subject.Scenario, ""), checker.Unknown, report.NoScenarioReached)
	}
}

// needsSuccess reports whether checkStats applies to a test. Scenarios and the course's faults
// deny clients service on purpose, and Maelstrom does not object to an empty history.
func (e *Evidence) needsSuccess() bool {
	if len(e.Test.Load.Scenarios) > 0 || e.Test.Rules.SafetyOnly {
		return false
	}
	return len(e.History.Ops) > 0 || !e.Test.AsMaelstrom
}

// checkStats applies Maelstrom's rule that every function that was invoked must succeed at least
// once, except for kafka's crash. A history without operations is unknown.
func checkStats(ops []*history.Op) report.Cause {
	tried, done := map[string][]*history.Op{}, map[string]bool{}
	for _, o := range ops {
		f := o.Entry().F
		tried[f], done[f] = append(tried[f], o), done[f] || o.Outcome == history.OK
	}
	if len(tried) == 0 {
		return noOperations
	}
	for _, f := range slices.Sorted(maps.Keys(tried)) {
		if !done[f] && f != crash {
			op := mostTelling(tried[f])
			return report.Cause{
				Subject: testRule("no-success"),
				Text: fmt.Sprintf("no %s operation succeeded (%d tried): %s",
					f, len(tried[f]), workload.Trouble(op)),
				Official: checker.Invalid, Strict: checker.Invalid, Op: op,
			}
		}
	}
	return report.Cause{Official: checker.Valid, Strict: checker.Valid}
}

// crash is the kafka operation that crashes a client on purpose. It never succeeds.
const crash = "crash"

// checkAvailability applies --availability, the minimum fraction of ok operations. Maelstrom
// includes kafka's planned crashes in the total, so its fraction never reaches 1; the strict
// verdict excludes them.
func (j *judgment) checkAvailability(ops []*history.Op, least float64) {
	const missed = "%.4f of the operations were ok, less than --availability requires"
	defer j.showWith(mostTelling(ops), len(j.causes))
	about := testRule("availability")
	planned := func(o *history.Op) bool { return o.Entry().F == crash }
	all, unplanned := okFraction(ops), okFraction(slices.DeleteFunc(slices.Clone(ops), planned))
	if unplanned < least {
		j.addStrict(about, j.timed(checker.Invalid), fmt.Sprintf(missed, unplanned))
	}
	if float64(float32(all)) >= least { // Maelstrom rounds the fraction, but not the limit
		return
	}
	why := fmt.Sprintf(missed, all)
	if unplanned < least {
		why = fmt.Sprintf(missed, unplanned) // one reason serves both verdicts
	} else if all >= least {
		why += ", after Maelstrom's rounding to single precision"
	} else {
		why += ", if planned crashes count"
	}
	j.addOfficial(about, j.timed(checker.Invalid), why)
}

// okFraction returns the fraction of operations that succeeded, or 1 if there are none.
func okFraction(ops []*history.Op) float64 {
	if len(ops) == 0 {
		return 1
	}
	return float64(len(ops)-len(notOK(ops))) / float64(len(ops))
}
