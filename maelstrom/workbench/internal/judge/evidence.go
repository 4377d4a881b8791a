package judge

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/figures"
	"maelraft/maelstrom/workbench/history"
	"maelraft/maelstrom/workbench/internal/diagnosis"
	"maelraft/maelstrom/workbench/internal/spec"
	"maelraft/maelstrom/workbench/internal/store"
	"maelraft/maelstrom/workbench/internal/subject"
	"maelraft/maelstrom/workbench/load"
	"maelraft/maelstrom/workbench/network"
	"maelraft/maelstrom/workbench/protocol"
	"maelraft/maelstrom/workbench/report"
)

// Evidence is what the bench has observed of a test. A run fills in Violations and Gauge while the
// nodes run, and the rest by the time they have stopped.
type Evidence struct {
	Test    spec.Test
	Dir     string // of the run in the store
	History *history.History
	Facts   *figures.Facts // the raw data of the load

	Gauge       Gauge
	Violations  ViolationLog
	Missed      []MissedFault
	End         time.Duration // when the last operation of the load had ended
	Saturated   bool          // the CPUs were saturated during the load
	Failure     error         // what ended the test early
	Stopped     bool          // the user interrupted the test
	Aborted     bool          // a violation ended the test early
	Finals      *load.Finals
	Scenarios   []report.Scenario
	Stalls      []string      // describe the nodes that left input unread or a line unfinished
	AllMessages network.Stats // of all phases

	// slownessRuledOut reports that the first finding has a cause that slowness cannot produce.
	slownessRuledOut bool
}

// Judge adds the verdicts, their causes and the findings to r, which has the run's measurements.
// checked is the result of [Check].
func (e *Evidence) Judge(r *report.Result, checked checker.Result) {
	e.summarize(r)
	measured, f := *r, e.Facts
	if e.Test.Rules.SafetyOnly { // the rules on availability get no operations to look at
		f = &figures.Facts{Net: f.Net}
	}
	explain := func() (atAnySpeed bool) {
		*r = measured
		j := judgment{checked: checked}
		j.addChecked(e.History)
		e.applyRules(j, r, f)
		return e.Explain(r, e.Failure)
	}
	if explain() && r.Excused && r.Verdict == checker.Unknown {
		e.slownessRuledOut = true
		explain()
	}
}

// GiveUp is Judge for a test that Failure has left without a verdict. That is unknown, even if the
// messages so far break rules of Raft. saturated means that no CPU was idle during the test.
func (e *Evidence) GiveUp(r *report.Result, saturated bool) {
	e.summarize(r)
	r.Checked.Official.Verdict, r.Checked.Strict.Verdict = checker.Unknown, checker.Unknown
	j := judgment{causes: report.Causes{failureCause(e.Failure)}}
	if busy := subject.Of(subject.Busy, ""); e.MayBeStarvation(e.Failure) {
		j.add(busy, checker.Unknown, r.Busy)
	} else if saturated && errors.Is(e.Failure, context.DeadlineExceeded) && r.Busy != "" {
		j.add(busy, checker.Unknown,
			"this machine had no idle CPU time, so the program may not have been scheduled")
	}
	r.Conclude(j.causes)
	if raft := e.checkRaft(&judgment{}, e.Facts.Net); raft != nil && raft.Messages > 0 {
		r.Raft = raft
	}
	e.Explain(r, e.Failure)
}

// summarize adds to r what the evidence shows before any rule is applied.
func (e *Evidence) summarize(r *report.Result) {
	r.Saturated, r.Finals, r.Scenarios, r.Busy = e.Saturated, e.Finals, e.Scenarios, e.busyReason()
	r.Unserved, r.NullLists = CountUnserved(e.History), CountNullLists(e.History)
	e.noteMalformed()
	r.Violations, r.ViolationCount = e.Violations.all()
}

// Explain is diagnosis.Explain for this test. The journal of a running cluster is of no use to it,
// because that lacks the messages between the nodes.
func (e *Evidence) Explain(r *report.Result, failure error) (atAnySpeed bool) {
	run := diagnosis.Run{History: e.History, Failure: failure, Stalls: e.Stalls, Stopped: e.Stopped}
	if nodes := e.Test.Nodes; nodes.Cluster == nil {
		run.Dir, run.LogDir = e.Dir, filepath.Join(e.Dir, store.LogsDir)
		run.Storage, run.HasNodeArgs = nodes.Storage, len(nodes.Args) > 0
	}
	return diagnosis.Explain(r, run)
}

// applyRules adds the rules of a test to the checker's judgment, and concludes the result.
func (e *Evidence) applyRules(j judgment, r *report.Result, f *figures.Facts) {
	h := e.History
	j.untimed = e.isUntimed(Loading)
	early := e.isUntimed(Finishing) || e.Failure != nil // the nodes had no time to converge
	if early {
		j.distrustTiming()
	}
	if e.departsFromMaelstrom(r.Violations) {
		j.addOfficial(testRule("changed-course"), checker.Unknown,
			"the strict rules changed the course of the test; "+
				"add --maelstrom-quirks to get Maelstrom's verdict")
	}
	if e.needsSuccess() && !e.distortsStats(r.Violations, h) {
		e.judgeStats(&j, h)
	}
	e.judgeDenial(&j, f)
	j.judgeScenarios(e.Scenarios)
	j.judgeMissedFaults(e.Missed, h)
	if e.Stopped {
		others := len(j.causes)
		j.add(testRule("stopped"), checker.Unknown,
			fmt.Sprintf("the test was stopped after %.1f s of load", e.End.Seconds()))
		j.lead(others)
	}
	if least := e.Test.Rules.LeastOK; e.Test.AsMaelstrom {
		j.checkAvailability(h.Ops, least) // Maelstrom counts its final operations too
	} else {
		j.checkAvailability(f.Ops, least)
	}
	e.judgeMute(&j, r, f)
	e.judgeViolations(&j, r)
	if since, found := f.FindAbsence(); found && e.Test.Nodes.Cluster != nil {
		j.failStrictUnless(j.untimed, "outage", fmt.Sprintf(
			"no node served anything for five client timeouts, starting at %.1f s",
			since.Seconds()))
	}
	if n := r.Finals; n != nil && n.Served < n.Asked {
		others := len(j.causes)
		j.failStrictUnless(early, "final-operations", fmt.Sprintf(
			"%d of %d final operations got no result, although all faults had ended; "+
				"the first was %s",
			n.Asked-n.Served, n.Asked, n.Unserved[0]))
		j.showWith(mostTelling(unserved(InPhase(h.Ops, history.Final))), others)
	}
	r.Raft = e.checkRaft(&j, f.Net)
	j.blameBusy(r.Busy, r.Quirks)
	r.Checked, r.Excused = j.checked, j.downgraded
	if j.strict() != checker.Valid || j.official() != checker.Valid {
		r.Stalls = e.Stalls
	}
	e.judgeLeniencies(&j, h)
	r.Conclude(j.causes)
}

// distortsStats reports whether the strict rules may be why a function never succeeded. A malformed
// reply makes only its own operation fail.
func (e *Evidence) distortsStats(violations []*protocol.Violation, h *history.History) bool {
	if !e.departsFromMaelstrom(violations) {
		return false
	}
	isSkippedLine := func(v *protocol.Violation) bool {
		return isRejected(v) && e.Violations.opOf(v) == nil
	}
	if e.Aborted || slices.ContainsFunc(violations, isSkippedLine) {
		return true
	}
	op := checkStats(h.Ops).Op
	return op == nil || op.Code == history.Malformed
}

// judgeStats applies checkStats. A breach belongs to the load if the load alone shows one.
func (e *Evidence) judgeStats(j *judgment, h *history.History) {
	phase := Finishing
	if checkStats(InPhase(h.Ops, history.Load)).Strict == checker.Invalid {
		phase = Loading
	}
	c := checkStats(h.Ops)
	c.Strict = j.downgrade(c.Strict, e.isUntimed(phase))
	c.Official = c.Strict
	j.record(c)
}

// judgeViolations adds the protocol violations and the error that ended the test. If there is such
// an error or a rejected line, these precede the reasons of their severity, which they may explain.
func (e *Evidence) judgeViolations(j *judgment, r *report.Result) {
	others := len(j.causes)
	for _, v := range e.Violations.firstOfEachRule(r.Violations) {
		op := e.Violations.opOf(v)
		j.record(report.Cause{
			Subject: subject.OfViolation(v), Text: v.Error(),
			Official: checker.Valid, Strict: checker.Invalid, Op: op,
			Blocking: isRejected(v) && !isSurplus(v, r) &&
				(op == nil || j.isBlockedBy(op, e.History)),
		})
	}
	if e.Failure != nil {
		j.record(failureCause(e.Failure))
	}
	if e.Failure != nil || slices.ContainsFunc(r.Violations, isRejected) {
		j.lead(others)
	}
}

// judgeMute reports a node that stopped answering although it could reach a majority.
func (e *Evidence) judgeMute(j *judgment, r *report.Result, f *figures.Facts) {
	mute := f.FindMute()
	if mute == nil || len(e.Test.Load.Scenarios) > 0 { // scenarios block the cluster on purpose
		return
	}
	first := slices.IndexFunc(f.Ops, func(o *history.Op) bool {
		return o.Node == mute.Node && o.Invoked.Time == mute.At
	})
	defer j.showWith(f.Ops[first], len(j.causes))
	switch {
	case e.StarvedIn(Loading):
		j.failStrictUnless(j.untimed, "mute-node", fmt.Sprintf("node %s: %s", mute.Node, mute.Why))
	case e.Saturated:
		j.addStrict(testRule("mute-node"), checker.Unknown, fmt.Sprintf(
			"node %s: %s, but this machine had no idle CPU time: %s",
			mute.Node, mute.Why, e.busyAdvice()))
	default:
		r.Violations = append(r.Violations, mute)
		r.ViolationCount++
		j.addStrict(subject.OfViolation(mute), checker.Invalid, mute.Error())
	}
}

func unserved(ops []*history.Op) []*history.Op {
	return slices.DeleteFunc(slices.Clone(ops), (*history.Op).Served)
}

// InPhase returns the operations of a phase.
func InPhase(ops []*history.Op, phase history.Phase) []*history.Op {
	isOther := func(o *history.Op) bool { return o.Phase != phase }
	return slices.DeleteFunc(slices.Clone(ops), isOther)
}
