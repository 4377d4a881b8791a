package judge

import (
	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/checker/isolation"
	"maelraft/maelstrom/workbench/internal/subject"
)

// This file keeps the bench from blaming a node for faults under which a correct node may serve
// nothing. It excuses only the findings which say that nothing succeeded, and no wrong reply.

// saysNothingSucceeded reports whether a cause makes the strict verdict invalid only because the
// requests of a type have all failed.
func saysNothingSucceeded(c cause) bool {
	isAboutFailures := c.Subject == testRule("no-success") || c.Anomaly == isolation.EmptyGraph
	return isAboutFailures && c.Strict == checker.Invalid && !c.isRecorded
}

// excusesFailures reports whether something other than the nodes can explain those causes.
func (e *Evidence) excusesFailures() bool {
	switch {
	case !e.isFile:
		return e.load().Denied(neverSucceeded(e.load().Ops))
	case e.stored.Run != nil:
		return e.stored.Run.WasDenied()
	}
	return e.stored.MayLackItsEnd // the success may be in the missing part
}

// denial returns the cause that states this excuse for a live test.
func (e *Evidence) denial() []cause {
	if e.isFile {
		return nil
	}
	why := "the faults may have prevented that; test for longer, or with fewer faults"
	if e.Test.Faults.Plan.Path != "" {
		why = "the plan may have prevented that; leave some time without its faults"
	}
	c := forStrict(subject.Of(subject.Denial, ""), checker.Unknown,
		"a type of request never succeeded, but "+why)
	c.rank = rankDenial
	return []cause{c}
}
