package judge

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/history"
	"maelraft/maelstrom/workbench/internal/subject"
	"maelraft/maelstrom/workbench/process"
	"maelraft/maelstrom/workbench/report"
)

// This file has the rules on whether a test ran as it should. They leave its verdict unknown.

// stopped reports a test that the user has interrupted.
func stopped(e *Evidence) []cause {
	if !e.Stopped {
		return nil
	}
	c := forBoth(testRule("stopped"), checker.Unknown,
		fmt.Sprintf("the test was stopped after %.1f s of load", e.End.Seconds()))
	c.rank = rankStop
	return []cause{c}
}

// failure reports the error that ended a test early.
func failure(e *Evidence) []cause {
	if e.Failure == nil {
		return nil
	}
	c := forBoth(subject.Of(subject.Failure, ""), checker.Unknown, e.Failure.Error())
	c.Crash = errors.As(e.Failure, new(*process.CrashError))
	c.rank = rankEnding
	return []cause{c}
}

// noScenarioReached reports a test that has reached none of its scenarios, and so tested nothing.
func noScenarioReached(e *Evidence) []cause {
	reached := func(s report.Scenario) bool { return s.Reached }
	if len(e.Scenarios) == 0 || slices.ContainsFunc(e.Scenarios, reached) {
		return nil
	}
	about := subject.Of(subject.Scenario, "")
	return []cause{forBoth(about, checker.Unknown, report.NoScenarioReached)}
}

// MissedFault is a period in which a node of a running cluster did not accept its part of a fault.
// The bench sends faults in the background, so the history already has the fault's start.
type MissedFault struct {
	Node  string        `json:"node"`
	Since time.Duration `json:"since_ns"`
	Error string        `json:"error"`
	Until time.Duration `json:"-"` // the last attempt that failed
}

// missedFault reports a node that has served a request without its fault. A node that the user has
// killed misses faults too, and that does not make the test easier.
func missedFault(e *Evidence) []cause {
	for _, m := range e.Missed {
		served := func(o *history.Op) bool {
			meanwhile := o.Invoked.Time > m.Since && o.Returned.Time < m.Until
			return meanwhile && o.Node == m.Node && o.Outcome == history.OK
		}
		if slices.ContainsFunc(e.History.Ops, served) {
			return []cause{forBoth(testRule("missed-fault"), checker.Unknown, fmt.Sprintf(
				"at %.1f s node %s served requests, but did not inject a fault: %s",
				m.Since.Seconds(), m.Node, m.Error))}
		}
	}
	return nil
}
