package judge

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/cluster/protocol"
	"maelraft/internal/bench/figures"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/workload"
)

// This file has the rule that each type of request must succeed at least once.

// noOperations is the cause of the verdict on an empty history.
var noOperations = forBoth(testRule("no-operations"), checker.Unknown, "no operation was issued")

// noSuccess is Maelstrom's rule that every function that was invoked must succeed at least once.
func noSuccess(e *Evidence) []cause {
	h := e.History
	if len(h.Ops) == 0 && e.Test.Rules.AcceptsEmpty {
		return nil
	}
	if !e.needsSuccess() || e.distortsSuccess() {
		return nil
	}
	if len(h.Ops) == 0 {
		return []cause{noOperations}
	}
	failed := withoutSuccess(e.mustSucceed())
	for _, tried := range failed {
		// A correct node may have to refuse them all, as it does a cas that does not match. The
		// checker judges those replies.
		if len(unserved(tried)) == 0 {
			continue
		}
		if e.excusesFailures() || !mayBeChance(tried, h) { // that excuse says more
			return []cause{neverSucceeds(tried, h.Ops)}
		}
	}
	if len(failed) == 0 {
		return nil
	}
	c := neverSucceeds(failed[0], h.Ops)
	c.Strict = checker.Unknown
	c.Text += ". That may be chance: test for longer, or at a higher rate"
	return []cause{c}
}

// mustSucceed returns the operations among which each function needs a success. The final
// operations that a kill adds do not make up for a load in which nothing was served.
func (e *Evidence) mustSucceed() []*history.Op {
	load := InPhase(e.History.Ops, history.Load)
	isStrictTest := e.isLive() && !e.Test.Rules.Quirks
	isOnlyAfterKills := e.Test.Load.Settle == 0 // the other workloads always have final operations
	if isStrictTest && isOnlyAfterKills && !slices.ContainsFunc(load, (*history.Op).Served) {
		return load
	}
	return e.History.Ops
}

// neverSucceeds returns the cause for the operations of one function, which have all failed.
func neverSucceeds(tried, all []*history.Op) cause {
	op := cmp.Or(mostTelling(unserved(tried)), mostTelling(tried))
	counts := fmt.Sprint(len(tried), " tried")
	common, count := workload.CommonestFailure(unserved(tried))
	if common == op && count < len(tried) {
		counts += fmt.Sprintf(", %d with this error", count)
	}
	c := forBoth(testRule("no-success"), checker.Invalid, fmt.Sprintf(
		"no %s operation succeeded (%s): %s", op.Entry().F, counts, workload.Trouble(op)))
	c.Op = op
	switch {
	case op.Code.RejectsRequest():
	case len(neverSucceeded(InPhase(all, history.Load))) > 0:
		c.timing = loadInTime // the load alone breaks the rule
	default:
		c.timing = endInTime
	}
	return c
}

// needsSuccess reports whether noSuccess applies to a test.
func (e *Evidence) needsSuccess() bool {
	h := e.History
	switch {
	case len(e.Test.Load.Scenarios) > 0, e.Test.Rules.SafetyOnly:
		return false // the test denies clients service on purpose
	case e.stored.Run != nil:
		return false // the test has applied the rule, and recorded the cause
	case h.Incomplete != "":
		return false // the successes may be in the missing part
	case h.Foreign:
		return len(h.Ops) == 0 && len(h.Notes) == 0 // other tools lack the rule
	}
	return true
}

// distortsSuccess reports whether the strict rules may be why a function never succeeded. A
// malformed reply makes only its own operation fail.
func (e *Evidence) distortsSuccess() bool {
	if !e.departsFromMaelstrom() {
		return false
	}
	isSkippedLine := func(v *protocol.Violation) bool {
		return isRejected(v) && e.Violations.OpOf(v) == nil
	}
	if e.Aborted || slices.ContainsFunc(e.Violations.Kept(), isSkippedLine) {
		return true
	}
	failed := withoutSuccess(e.History.Ops)
	return len(failed) > 0 && mostTelling(failed[0]).Code == history.Malformed
}

func isPlannedCrash(o *history.Op) bool { return o.Entry().F == figures.PlannedCrash }

// neverSucceeded returns the operations of each function that has no success among them.
func neverSucceeded(ops []*history.Op) []*history.Op {
	succeeded := map[string]bool{figures.PlannedCrash: true}
	for _, o := range ops {
		if o.Outcome == history.OK {
			succeeded[o.Entry().F] = true
		}
	}
	return slices.DeleteFunc(slices.Clone(ops),
		func(o *history.Op) bool { return succeeded[o.Entry().F] })
}

// withoutSuccess groups those operations by function, in the order of the functions' names.
func withoutSuccess(ops []*history.Op) (groups [][]*history.Op) {
	byFunction := map[string][]*history.Op{}
	for _, o := range neverSucceeded(ops) {
		byFunction[o.Entry().F] = append(byFunction[o.Entry().F], o)
	}
	for _, f := range slices.Sorted(maps.Keys(byFunction)) {
		groups = append(groups, byFunction[f])
	}
	return groups
}
