package judge

import (
	"fmt"
	"slices"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/checker/isolation"
	"maelraft/internal/bench/cluster/load"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/result/subject"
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
		return e.load().Denied(e.unexplainedFailures()) || e.stoppedAfterLoss()
	case e.stored.Run != nil:
		return e.stored.Run.WasDenied()
	}
	return e.stored.MayLackItsEnd // the success may be in the missing part
}

// unexplainedFailures returns the requests of the load whose type never succeeded. A cluster may
// refuse all requests while it starts, so the refusals that this can explain are left out.
func (e *Evidence) unexplainedFailures() []*history.Op {
	failed := neverSucceeded(e.load().Ops)
	isService := func(o *history.Op) bool { return o.Served() && o.Phase != history.Setup }
	first := slices.IndexFunc(e.History.Ops, isService)
	if first < 0 {
		return failed
	}
	return slices.DeleteFunc(failed, func(o *history.Op) bool {
		isStarting := o.Invoked.Index < e.History.Ops[first].Invoked.Index
		return isStarting && o.Code == history.Unavailable && !e.load().HadTime(o, load.FirstElection)
	})
}

// stoppedAfterLoss reports whether the nodes may have stopped serving because wipes have taken
// their data, before they had a fair chance at the requests that never succeeded.
func (e *Evidence) stoppedAfterLoss() bool {
	wipes := e.wipes()
	if len(wipes) == 0 || e.Finals == nil || e.Finals.Served > 0 || e.excuseOfFinals() == "" {
		return false
	}
	isLater := func(o *history.Op) bool { return o.Returned.Index > wipes[0].Index }
	earlier := slices.DeleteFunc(neverSucceeded(e.load().Ops), isLater)
	hasServed := slices.ContainsFunc(earlier, (*history.Op).Served)
	return len(earlier) == 0 || hasServed || e.load().Denied(earlier)
}

// waitedOutTheLoad reports whether the faults have ended during the load, and no client has sent a
// request since: all were waiting for replies that the faults had prevented.
func (e *Evidence) waitedOutTheLoad() bool {
	last := e.Facts.Phases[len(e.Facts.Phases)-1]
	isLater := func(o *history.Op) bool { return o.Invoked.Time > last.At }
	haveEnded := last.Kind == "" && last.At < e.Test.Load.TimeLimit
	return haveEnded && !slices.ContainsFunc(e.Facts.Ops, isLater)
}

// denial returns the cause that states this excuse for a live test.
func (e *Evidence) denial() []cause {
	if e.isFile {
		return nil
	}
	why := "the faults may have prevented that; test for longer, or with fewer faults"
	switch {
	case e.stoppedAfterLoss():
		why = "the nodes may have lost their data before one could"
	case e.waitedOutTheLoad():
		why = fmt.Sprintf("all clients were still waiting for requests from the time of the "+
			"faults; add their timeout of %v to --time-limit", e.Test.Load.ReplyTimeout)
	case e.Test.Faults.Plan.Path != "":
		why = "the plan may have prevented that; leave some time without its faults"
	}
	c := forStrict(subject.Of(subject.Denial, ""), checker.Unknown,
		"a type of request never succeeded, but "+why)
	c.rank = rankDenial
	return []cause{c}
}
