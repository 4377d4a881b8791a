package judge

import (
	"context"
	"errors"
	"slices"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/cluster/members"
	"maelraft/internal/bench/cluster/protocol"
	"maelraft/internal/bench/result/subject"
	"maelraft/internal/bench/workload"
)

// This file says how a run has ended, and what still counts if an error has cut it short. Such a
// test lacks its final phase, so a missing reply or element proves nothing. A wrong one does.

// RecordEnding records how a live test has ended. err is what the test returned, or nil.
// interrupted means that the user has canceled it. End must be set.
func (e *Evidence) RecordEnding(err error, interrupted bool) {
	e.Stopped = interrupted && e.End > 0
	e.Aborted = errors.As(err, new(*protocol.Violation)) || errors.As(err, new(*workload.Malformed))
	if err == nil || e.Stopped || e.Aborted {
		return
	}
	e.Failure = err
	e.isVoid = interrupted || errors.As(err, new(*members.OptionError))
}

// endedByError reports whether an error has cut the test short, be it live or stored.
func (e *Evidence) endedByError() bool {
	return e.Failure != nil || (e.stored.Run != nil && e.stored.Run.WasAborted())
}

// followsMaelstrom reports whether the test ran with Maelstrom's rules, by which an error leaves
// no verdict at all.
func (e *Evidence) followsMaelstrom() bool {
	return e.Test.Rules.Quirks || (e.stored.Run != nil && e.stored.Run.Quirks)
}

// provenPart returns a check without the readings that an error has made meaningless.
func (e *Evidence) provenPart(checked checker.Result) checker.Result {
	undecided := checker.Reading{Verdict: checker.Unknown}
	proven := checker.Result{Official: undecided, Strict: undecided}
	if e.isVoid || !hasSafetyAnomaly(checked.Strict) {
		return proven
	}
	proven.Strict = checked.Strict
	if !e.followsMaelstrom() {
		proven.Official = checked.Official
	}
	return proven
}

// provenAnomalies returns the causes for the anomalies, without those for the checker's doubts.
func provenAnomalies(e *Evidence) []cause {
	return onlyInvalid(append(strictAnomalies(e), officialAnomalies(e)...))
}

func onlyInvalid(all []cause) []cause {
	return slices.DeleteFunc(all, func(c cause) bool { return !c.isInvalid() })
}

// provenRaft returns the causes for the broken rules of Raft, without those for any doubt.
func provenRaft(e *Evidence) []cause {
	if e.raft == nil || len(e.raft.Findings) == 0 {
		return nil
	}
	all := onlyInvalid(brokenRaft(e))
	if e.followsMaelstrom() {
		for i := range all {
			all[i].Official = checker.Valid
		}
	}
	return all
}

// slowMachine names a busy machine as a possible cause of the error.
func slowMachine(e *Evidence) []cause {
	about, reason := subject.Of(subject.Busy, ""), e.busyReason()
	switch {
	case reason == "":
	case e.mayBeStarvation():
		return []cause{forBoth(about, checker.Unknown, reason)}
	case e.AlwaysSaturated && errors.Is(e.Failure, context.DeadlineExceeded):
		return []cause{forBoth(about, checker.Unknown,
			"this machine had no idle CPU time, so the program may not have been scheduled")}
	}
	return nil
}

// blamesMachine reports whether the machine, and not the nodes, may have caused the error. The
// test is then unknown, and worth repeating elsewhere.
func (e *Evidence) blamesMachine() bool {
	lackedRing := e.RefusedRing && e.End == 0
	return lackedRing || e.mayBeStarvation()
}
