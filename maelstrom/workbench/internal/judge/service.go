package judge

import (
	"fmt"
	"maps"
	"slices"

	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/figures"
	"maelraft/maelstrom/workbench/history"
	"maelraft/maelstrom/workbench/internal/observe"
	"maelraft/maelstrom/workbench/internal/subject"
	"maelraft/maelstrom/workbench/protocol"
	"maelraft/maelstrom/workbench/workload"
)

// This file has the rules on whether the nodes have served their clients.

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
	f, tried := firstWithoutSuccess(h.Ops)
	if tried == nil {
		return nil
	}
	op := mostTelling(tried)
	c := forBoth(testRule("no-success"), checker.Invalid, fmt.Sprintf(
		"no %s operation succeeded (%d tried): %s", f, len(tried), workload.Trouble(op)))
	c.Op = op
	c.timing = endInTime
	if len(neverSucceeded(InPhase(h.Ops, history.Load))) > 0 {
		c.timing = loadInTime // the load alone breaks the rule
	}
	return []cause{c}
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
	_, tried := firstWithoutSuccess(e.History.Ops)
	return tried == nil || mostTelling(tried).Code == history.Malformed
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

// firstWithoutSuccess returns the first of those functions by name, and its operations.
func firstWithoutSuccess(ops []*history.Op) (f string, tried []*history.Op) {
	byFunction := map[string][]*history.Op{}
	for _, o := range neverSucceeded(ops) {
		byFunction[o.Entry().F] = append(byFunction[o.Entry().F], o)
	}
	if len(byFunction) > 0 {
		f = slices.Min(slices.Collect(maps.Keys(byFunction)))
	}
	return f, byFunction[f]
}

// lowAvailability applies --availability, the minimum fraction of ok operations. Maelstrom includes
// kafka's planned crashes in the total, so its fraction never reaches 1; the strict verdict
// excludes them.
func lowAvailability(e *Evidence) []cause {
	const missed = "%.4f of the operations were ok, less than --availability requires"
	ops := e.load().Ops
	if e.Test.Rules.CountsFinals {
		ops = e.History.Ops
	}
	least := e.Test.Rules.LeastOK
	all := okFraction(ops)
	unplanned := okFraction(slices.DeleteFunc(slices.Clone(ops), isPlannedCrash))
	// Maelstrom rounds the fraction, but not the limit.
	failsOfficially := float64(float32(all)) < least
	about := testRule("availability")
	text := fmt.Sprintf(missed, all)
	var c cause
	switch {
	case unplanned < least && failsOfficially:
		c = forBoth(about, checker.Invalid, fmt.Sprintf(missed, unplanned))
	case unplanned < least:
		c = forStrict(about, checker.Invalid, fmt.Sprintf(missed, unplanned))
	case !failsOfficially:
		return nil
	case all < least:
		c = forOfficial(about, checker.Invalid, text+", if planned crashes count")
	default:
		text += ", after Maelstrom's rounding to single precision"
		c = forOfficial(about, checker.Invalid, text)
	}
	c.Op = mostTelling(ops)
	if bestFraction(ops) >= least {
		c.timing = loadInTime
	}
	return []cause{c}
}

// bestFraction returns the fraction of operations that might have been ok on a faster machine. A
// cas that does not match, or a request that a node does not support, fails at any speed.
func bestFraction(ops []*history.Op) float64 {
	mayBeOK := func(o *history.Op) bool {
		isMismatch := o.Served() && o.Code == history.Precondition
		return !isMismatch && o.Code != history.NotSupported
	}
	atAnySpeed := slices.DeleteFunc(slices.Clone(ops), mayBeOK)
	return figures.Share(float64(len(ops)-len(atAnySpeed)), len(ops))
}

// okFraction returns the fraction of operations that succeeded, or 1 if there are none.
func okFraction(ops []*history.Op) float64 {
	if len(ops) == 0 {
		return 1
	}
	return float64(len(ops)-len(notOK(ops))) / float64(len(ops))
}

// muteNode reports a node that stopped answering although it could reach a majority.
func muteNode(e *Evidence) []cause {
	mute := e.mute
	if mute == nil {
		return nil
	}
	about := testRule("mute-node")
	text := fmt.Sprintf("node %s: %s", mute.Node, mute.Why)
	var c cause
	switch {
	case e.isMuteAViolation():
		c = forStrict(subject.OfViolation(mute), checker.Invalid, mute.Error())
	case e.StarvedIn(observe.Loading):
		c = forStrict(about, checker.Invalid, text)
		c.timing = loadInTime
	default:
		text += ", but this machine had no idle CPU time: " + e.busyAdvice()
		c = forStrict(about, checker.Unknown, text)
	}
	isFirstUnanswered := func(o *history.Op) bool {
		return o.Node == mute.Node && o.Invoked.Time == mute.At
	}
	c.Op = e.Facts.Ops[slices.IndexFunc(e.Facts.Ops, isFirstUnanswered)]
	return []cause{c}
}

// isMuteAViolation reports whether a node was mute although the machine had time for it.
func (e *Evidence) isMuteAViolation() bool {
	return e.mute != nil && !e.StarvedIn(observe.Loading) && !e.Saturated
}

func notOK(ops []*history.Op) []*history.Op {
	return slices.DeleteFunc(slices.Clone(ops), func(o *history.Op) bool {
		return o.Outcome == history.OK
	})
}

// mostTelling returns the operation that best shows why operations did not succeed: the first with
// a malformed reply, otherwise the first with the most frequent error. It returns nil if only
// planned crashes have failed, or none.
func mostTelling(ops []*history.Op) (telling *history.Op) {
	failed := slices.DeleteFunc(notOK(ops), isPlannedCrash)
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

// CountUnserved counts the requests that the nodes did not serve. It leaves out the operations that
// the bench itself has ended.
func CountUnserved(h *history.History) figures.Unserved {
	if h.Foreign { // in other tests, a failure without an error may be a result
		return figures.Unserved{}
	}
	return figures.CountUnserved(slices.DeleteFunc(slices.Clone(h.Ops), figures.IsEndedByBench))
}
