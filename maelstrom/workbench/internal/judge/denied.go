package judge

import (
	"slices"

	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/checker/isolation"
	"maelraft/maelstrom/workbench/figures"
	"maelraft/maelstrom/workbench/history"
	"maelraft/maelstrom/workbench/internal/subject"
	"maelraft/maelstrom/workbench/report"
)

// This file keeps the bench from blaming a node for faults under which a correct node may serve
// nothing. It excuses only the findings which say that nothing succeeded, and no wrong reply.

// saysNothingSucceeded reports whether a cause makes the strict verdict invalid only because the
// requests of a type have all failed.
func saysNothingSucceeded(c report.Cause) bool {
	return c.Strict == checker.Invalid &&
		(c.Subject == testRule("no-success") || c.Anomaly == isolation.EmptyGraph)
}

// judgeDenial excuses those causes if the faults can explain the failures.
func (e *Evidence) judgeDenial(j *judgment, f *figures.Facts) {
	if !slices.ContainsFunc(j.causes, saysNothingSucceeded) || !f.Denied(neverSucceeded(f.Ops)) {
		return
	}
	why := "the faults may have allowed none; test for longer, or with fewer faults"
	if e.Test.Faults.Plan.Path != "" {
		why = "the plan may have allowed none; leave some time without its faults"
	}
	j.excuseFailures()
	others := len(j.causes)
	j.addStrict(subject.Of(subject.Denial, ""), checker.Unknown,
		"a type of request never succeeded, but "+why)
	j.lead(others)
}

// excuseFailures makes it only unknown to the strict verdict that nothing succeeded.
func (j *judgment) excuseFailures() {
	for i, c := range j.causes {
		if saysNothingSucceeded(c) {
			j.causes[i].Strict = checker.Unknown
		}
	}
}

func isDenial(c report.Cause) bool { return c.Subject.Kind == subject.Denial }

// neverSucceeded returns the operations of each function that has no success among them.
func neverSucceeded(ops []*history.Op) []*history.Op {
	succeeded := map[string]bool{crash: true}
	for _, o := range ops {
		if o.Outcome == history.OK {
			succeeded[o.Entry().F] = true
		}
	}
	return slices.DeleteFunc(slices.Clone(ops),
		func(o *history.Op) bool { return succeeded[o.Entry().F] })
}
