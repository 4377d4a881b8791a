package judge

import (
	"errors"
	"fmt"
	"slices"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/cluster/process"
	"maelraft/internal/bench/evidence"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/result/subject"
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

// voidTest is the subject of an error after which nothing counts, not even in a later check.
var voidTest = subject.Of(subject.Failure, "not-as-requested")

// failure reports the error that ended a test early.
func failure(e *Evidence) []cause {
	if e.Failure == nil {
		return nil
	}
	c := forBoth(subject.Of(subject.Failure, ""), checker.Unknown, e.Failure.Error())
	c.Crash = errors.As(e.Failure, new(*process.CrashError))
	c.rank = rankEnding
	if quoter, ok := errors.AsType[evidence.Quoter](e.Failure); ok {
		c.Quoted = quoter.Quoted()
	}
	if e.isVoid {
		c.Subject = voidTest
	}
	return []cause{c}
}

// noScenarioReached reports a test that has reached none of its scenarios, and so tested nothing.
func noScenarioReached(e *Evidence) []cause {
	reached := func(s result.Scenario) bool { return s.Reached }
	if len(e.Scenarios) == 0 || slices.ContainsFunc(e.Scenarios, reached) {
		return nil
	}
	about := subject.Of(subject.Scenario, "")
	return []cause{forBoth(about, checker.Unknown, result.NoScenarioReached)}
}
