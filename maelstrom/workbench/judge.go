package workbench

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/history"
	"maelraft/maelstrom/workbench/report"
	"maelraft/maelstrom/workbench/workload"
)

// judgement accumulates the official and the strict verdict of a test.
type judgement struct {
	checked          checker.Result
	official, strict checker.Verdict
	reasons          []string // why a verdict is not valid
	officialReasons  []string // those of them that count for Maelstrom, except anomalies
	// untimed means that breaches of rules that rest on timing are excused, and excused that one was.
	untimed, excused bool
}

// judge runs the workload's checker on a history. If ctx is canceled, judge returns at once and the
// checker finishes in the background.
func judge(ctx context.Context, w workload.Workload, h *history.History, quirks bool) (judgement, error) {
	if ctx.Err() != nil { // otherwise a fast checker could win the select below
		return judgement{}, context.Cause(ctx)
	}
	found := make(chan checker.Result, 1)
	go func() {
		r := w.Check(h)
		r.Strict.ReportFloods(h)
		found <- r
	}()
	select {
	case <-ctx.Done():
		return judgement{}, context.Cause(ctx)
	case r := <-found:
		j := judgement{checked: r, official: r.Official.Verdict, strict: r.Strict.Verdict}
		counted := report.Counted(r, quirks)
		for _, name := range counted.Kinds() {
			j.reasons = append(j.reasons, anomalyReason(name, counted.Counts[name]))
		}
		return j, nil
	}
}

// anomalyReason formats the reason for all anomalies of one name.
func anomalyReason(name string, count int) string { return fmt.Sprintf("%s (%d)", name, count) }

// add merges the verdict of another rule into both verdicts.
func (j *judgement) add(v checker.Verdict, why string) {
	j.official, j.strict = checker.Worse(j.official, v), checker.Worse(j.strict, v)
	if why != "" {
		j.officialReasons = append(j.officialReasons, why)
		j.reasons = append(j.reasons, why)
	}
}

// failStrict makes the strict verdict invalid and leaves the official one unchanged.
func (j *judgement) failStrict(why string) {
	j.strict = checker.Invalid
	j.reasons = append(j.reasons, why)
}

// addHistoryRules applies the rules of a test that need only its history.
func (j *judgement) addHistoryRules(h *history.History) {
	if h.Incomplete == "" { // otherwise the successes may be in the missing part
		j.add(checkStats(h.Ops))
	}
	for _, o := range h.Ops {
		if o.Code == history.Malformed {
			j.failStrict(fmt.Sprintf("node %s broke the protocol: %s", o.Node, o.Text))
			return
		}
	}
}

// needsSuccess reports whether checkStats applies to a test. Scenarios deny clients service on
// purpose, and Maelstrom does not object to an empty history.
func (o Options) needsSuccess(h *history.History) bool {
	return o.Scenario == "" && (len(h.Ops) > 0 || !o.dropIn)
}

// checkStats applies Maelstrom's rule that every function that was invoked must succeed at least
// once, except for kafka's crash. A history without operations is unknown.
func checkStats(ops []*history.Op) (checker.Verdict, string) {
	tried, done, first := map[string]int{}, map[string]int{}, map[string]*history.Op{}
	for _, o := range ops {
		f := o.Entry().F
		if tried[f]++; tried[f] == 1 {
			first[f] = o
		}
		if o.Outcome == history.OK {
			done[f]++
		}
	}
	if len(tried) == 0 {
		return checker.Unknown, "no operation was issued"
	}
	for _, f := range slices.Sorted(maps.Keys(tried)) {
		if done[f] == 0 && f != crash {
			return checker.Invalid, fmt.Sprintf("no %s operation succeeded (%d tried): %s",
				f, tried[f], workload.Trouble(first[f]))
		}
	}
	return checker.Valid, ""
}

// crash is the kafka operation that crashes a client on purpose. It never succeeds.
const crash = "crash"

// checkAvailability applies --availability, the minimum fraction of ok operations. Maelstrom
// includes kafka's planned crashes in the total, so its fraction never reaches 1; the strict
// verdict excludes them.
func (j *judgement) checkAvailability(ops []*history.Op, least float64, quirks bool) {
	planned := func(o *history.Op) bool { return o.Entry().F == crash }
	official, why := availability(ops, least)
	strict, whyStrict := availability(slices.DeleteFunc(slices.Clone(ops), planned), least)
	j.official = checker.Worse(j.official, j.timed(official))
	j.strict = checker.Worse(j.strict, j.timed(strict))
	switch {
	case whyStrict == "" && why != "":
		why += ", if planned crashes count"
	case !quirks:
		why = whyStrict
	}
	if official != checker.Valid {
		j.officialReasons = append(j.officialReasons, why)
	}
	if why != "" {
		j.reasons = append(j.reasons, why)
	}
}

func availability(ops []*history.Op, least float64) (checker.Verdict, string) {
	ok := 0
	for _, o := range ops {
		if o.Outcome == history.OK {
			ok++
		}
	}
	if len(ops) == 0 || float64(ok) >= least*float64(len(ops)) {
		return checker.Valid, ""
	}
	return checker.Invalid, fmt.Sprintf("%.4f of the operations were ok, less than --availability requires", float64(ok)/float64(len(ops)))
}
