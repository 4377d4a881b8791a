package judge

import (
	"context"
	"errors"
	"path/filepath"
	"slices"

	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/internal/diagnosis"
	"maelraft/maelstrom/workbench/internal/store"
	"maelraft/maelstrom/workbench/internal/subject"
	"maelraft/maelstrom/workbench/report"
)

// Judge adds the verdicts, their causes and the findings to r, which has the run's measurements.
// checked is the result of [Check]. Call Judge or GiveUp only once.
func (e *Evidence) Judge(r *report.Result, checked checker.Result) {
	e.complete(checked)
	e.summarize(r)
	r.Checked = checked
	if e.raft != nil {
		r.Raft = &e.raft.Raft
	}
	found := e.applyRules()
	// Only the diagnosis of an excused finding can show that slowness is not its cause.
	atAnySpeed := e.conclude(r, found, true)
	if atAnySpeed && r.Excused && r.Verdict == checker.Unknown {
		e.conclude(r, withAnomalyFirst(found, r.FirstFinding().Anomaly), false)
	}
}

// conclude decides the verdicts from the causes, and explains the findings.
func (e *Evidence) conclude(r *report.Result, found []cause, mayBeSlow bool) (atAnySpeed bool) {
	causes, lackedTime := e.decide(found, mayBeSlow)
	r.Excused = lackedTime
	r.Conclude(causes)
	if checker.Worse(r.Strict, GradedVerdict(r.Official, causes)) != checker.Valid {
		r.Stalls = e.Stalls
	}
	return e.Explain(r, e.Failure)
}

// withAnomalyFirst moves the causes for an anomaly, if there is one, to the front of their ranks.
func withAnomalyFirst(all []cause, a *checker.Anomaly) []cause {
	isAbout := func(c cause) bool { return a != nil && c.Anomaly == a.Name }
	isOther := func(c cause) bool { return !isAbout(c) }
	first := slices.DeleteFunc(slices.Clone(all), isOther)
	return append(first, slices.DeleteFunc(slices.Clone(all), isAbout)...)
}

// GiveUp is Judge for a test that Failure has left without a verdict. That is unknown, even if the
// messages so far break rules of Raft. saturated means that no CPU was idle during the test.
func (e *Evidence) GiveUp(r *report.Result, saturated bool) {
	e.noteMalformed()
	e.summarize(r)
	r.Checked.Official.Verdict, r.Checked.Strict.Verdict = checker.Unknown, checker.Unknown
	causes := slices.Concat(failure(e), refusedRing(e), interruptedCall(e))
	busy := subject.Of(subject.Busy, "")
	switch {
	case r.Busy == "":
	case e.MayBeStarvation(e.Failure):
		causes = append(causes, forBoth(busy, checker.Unknown, r.Busy))
	case saturated && errors.Is(e.Failure, context.DeadlineExceeded):
		causes = append(causes, forBoth(busy, checker.Unknown,
			"this machine had no idle CPU time, so the program may not have been scheduled"))
	}
	r.Conclude(reported(causes))
	if raft, _ := e.checkRaft(); raft != nil && raft.Messages > 0 {
		r.Raft = &raft.Raft
	}
	e.Explain(r, e.Failure)
}

// summarize adds to r what the evidence shows before any rule is applied.
func (e *Evidence) summarize(r *report.Result) {
	r.Saturated = e.Saturated
	r.MaxOutage = e.Test.Rules.MaxOutage
	r.Finals = e.Finals
	r.Scenarios = e.Scenarios
	r.Busy = e.busyReason()
	r.Unserved = CountUnserved(e.History)
	r.NullLists = CountNullLists(e.History)
	r.Violations = e.Violations.Kept()
	r.ViolationCount = e.Violations.Total()
	if e.isMuteAViolation() {
		r.Violations = append(r.Violations, e.mute)
		r.ViolationCount++
	}
}

// Explain is diagnosis.Explain for this test. The journal of a running cluster is of no use to it,
// because that lacks the messages between the nodes.
func (e *Evidence) Explain(r *report.Result, failure error) (atAnySpeed bool) {
	run := diagnosis.Run{History: e.History, Failure: failure, Stalls: e.Stalls, Stopped: e.Stopped}
	if nodes := e.Test.Nodes; nodes.Cluster == nil {
		run.Dir = e.Dir
		run.LogDir = filepath.Join(e.Dir, store.LogsDir)
		run.Storage = nodes.Storage
		run.HasNodeArgs = len(nodes.Args) > 0
		run.LacksDataFlag = e.Test.Output.AsMaelstrom
	}
	return diagnosis.Explain(r, run)
}
