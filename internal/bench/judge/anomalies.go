package judge

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"maelraft/internal/base/printable"
	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/checker/counters"
	"maelraft/internal/bench/checker/isolation"
	"maelraft/internal/bench/checker/logs"
	"maelraft/internal/bench/checker/sets"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/result/subject"
	"maelraft/internal/bench/workload"
	"maelraft/internal/bench/workload/txn"
)

// This file has the rules that take over what the workload's checker has found.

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

// strictAnomalies returns the causes of the strict check's verdict.
func strictAnomalies(e *Evidence) []cause {
	all := readingCauses(e.checked.Strict, e.History, "the checker")
	for i := range all {
		all[i].Official = checker.Valid
		all[i].rank = rankStrict
		all[i].timing = timingOf(e.checked.Strict)
	}
	return all
}

// officialAnomalies returns the causes of the official check's verdict. A safety anomaly of the
// strict check counts for it too, because its names are coarser: its wrong-sum may be too low or
// too high.
func officialAnomalies(e *Evidence) []cause {
	who := "the checker"
	if e.checked.Official.Verdict != e.checked.Strict.Verdict {
		who = "the official checker"
	}
	all := readingCauses(e.checked.Official, e.History, who)
	for i := range all {
		all[i].Strict = checker.Valid
		all[i].rank = rankOfficial
		all[i].timing = timingOf(e.checked.Strict, e.checked.Official)
	}
	return all
}

// timingOf returns anySpeed if a safety anomaly proves the nodes wrong.
func timingOf(readings ...checker.Reading) timing {
	if slices.ContainsFunc(readings, hasSafetyAnomaly) {
		return anySpeed
	}
	return endInTime
}

// lateAnomalies are those that a correct node also has if the final operations come too early.
var lateAnomalies = []string{
	checker.SilentNode, sets.Lost, counters.Lost, counters.WrongSum, counters.Disagree,
	logs.Unseen, logs.LostCommit, txn.Disagree, isolation.EmptyGraph,
}

// hasSafetyAnomaly reports whether a reading has an anomaly besides the lateAnomalies.
func hasSafetyAnomaly(r checker.Reading) bool {
	isSafety := func(a checker.Anomaly) bool {
		return !a.Undecided && !slices.Contains(lateAnomalies, a.Name)
	}
	return r.Verdict == checker.Invalid && slices.ContainsFunc(r.Anomalies, isSafety)
}

// readingCauses returns causes whose worst verdict is that of the reading. who names its checker.
func readingCauses(r checker.Reading, h *history.History, who string) (all []cause) {
	add := func(v checker.Verdict, anomaly, text string) *cause {
		if checker.Worse(v, r.Verdict) != r.Verdict {
			v = r.Verdict // the checker has the last word on what its findings mean
		}
		c := forBoth(subject.Of(subject.History, anomaly), v, text)
		c.Checker = true
		c.Anomaly = anomaly
		all = append(all, c)
		return &all[len(all)-1]
	}
	for _, name := range r.Kinds() {
		isNamed := func(a checker.Anomaly) bool { return a.Name == name }
		a := r.Anomalies[slices.IndexFunc(r.Anomalies, isNamed)]
		text := anomalyReason(name, r.Counts[name])
		if a.Undecided {
			add(checker.Unknown, name,
				strings.TrimSpace(text+": "+strings.Join(a.Story.Strings(), "; ")+". "+a.Meaning))
		} else {
			add(checker.Invalid, name, text).Subject.Count = r.Counts[name]
		}
	}
	for _, why := range r.Doubts {
		add(checker.Unknown, "", why)
	}
	switch {
	case reported(all).Verdict(false) == r.Verdict:
	case r.Verdict == checker.Invalid:
		add(r.Verdict, "", who+" rejects the history and names no anomaly")
	case len(h.Ops) == 0:
		add(checker.Unknown, "", noOperations.Text).Subject = noOperations.Subject
	default:
		add(checker.Unknown, "", undecidedReason(h, who)).Op = mostTelling(h.Ops)
	}
	return all
}

// undecidedReason says what a checker lacked that gave up without a reason of its own.
func undecidedReason(h *history.History, who string) string {
	failed := notOK(h.Ops)
	if len(failed) == 0 {
		return fmt.Sprintf("%s cannot decide from %s, although none failed; test for longer or "+
			"at a higher rate", who, printable.Count(len(h.Ops), "operation", "operations"))
	}
	return fmt.Sprintf("%s cannot decide from the %d of %d operations that succeeded: %s",
		who, len(h.Ops)-len(failed), len(h.Ops),
		workload.Trouble(cmp.Or(mostTelling(failed), failed[0])))
}
