package judge

import (
	"cmp"
	"fmt"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/cluster/process"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/result/subject"
)

// This file keeps the bench from blaming a node for a machine that is too busy. Some rules hold
// only if the nodes had time to answer and to converge, and their causes say so in their timing.
// Only starvation that affects the phase of such a cause excuses it.

// DefaultBusyAdvice tells the user how to relieve a machine that runs one test at a time.
const DefaultBusyAdvice = "stop other programs, or use fewer nodes or a lower --rate"

// busyAdvice tells the user how to relieve a machine that is too busy.
func (e *Evidence) busyAdvice() string {
	return cmp.Or(e.Test.Caller.BusyAdvice, DefaultBusyAdvice)
}

// Nodes that send this many messages, in all and for each message of a client, can overload a
// machine by themselves.
const heavyTraffic, heavyTrafficPerClient = 20_000, 100

// busyReason returns the reason for a verdict that is unknown because of starvation, or "".
func (e *Evidence) busyReason() string {
	starved := e.Gauge.Starvation(Starting, Loading, Finishing)
	if starved == "" {
		return ""
	}
	nodes, clients := e.AllMessages.Servers.Sent, e.AllMessages.Clients.Sent
	if nodes >= max(heavyTraffic, heavyTrafficPerClient*clients) {
		return fmt.Sprintf("the machine was too busy (%s), perhaps because of the nodes: they "+
			"sent %d messages, beside %d to and from clients", starved, nodes, clients)
	}
	return fmt.Sprintf("the machine was too busy (%s), so late or missing replies may not be the "+
		"nodes' fault: %s", starved, e.busyAdvice())
}

// StarvedIn reports whether starvation may have delayed the nodes in a phase. A starved load also
// affects the end of the test, unless the nodes had time to settle.
func (e *Evidence) StarvedIn(p Phase) bool {
	if e.Gauge.Starvation(p) != "" {
		return true
	}
	settled := e.Finals != nil && e.Test.Load.Settle > 0
	return p == Finishing && !settled && e.StarvedIn(Loading)
}

// lackedTimeIn reports whether a phase was cut short or starved.
func (e *Evidence) lackedTimeIn(p Phase) bool {
	return e.Stopped || (!e.Test.Rules.IgnoresStarvation && e.StarvedIn(p))
}

// lackedTimeFor reports whether a lack of time excuses a cause.
func (e *Evidence) lackedTimeFor(c cause) bool {
	switch {
	case c.timing == anySpeed:
		return false
	case e.stored.Run != nil:
		return e.stored.Run.Excused // the run does not record in which phase
	case c.timing == loadInTime:
		return e.lackedTimeIn(Loading)
	}
	return e.lackedTimeIn(Finishing)
}

// mayBeStarvation reports whether starvation may have caused the error that ended the test.
func (e *Evidence) mayBeStarvation() bool {
	return process.MayBeSlow(e.Failure) && e.lackedTimeIn(e.Gauge.Phase())
}

// busyMachine returns busyReason as a further cause of the verdicts that the others leave unknown.
// It comes first only if it has excused one of them: otherwise the verdict has a cause of its own.
func (e *Evidence) busyMachine(others result.Causes, hasExcused bool) []cause {
	reason := e.busyReason()
	if reason == "" || others.Verdict(e.Test.Rules.Quirks) != checker.Unknown {
		return nil
	}
	c := forBoth(subject.Of(subject.Busy, ""), checker.Valid, reason)
	if GradedVerdict(others.Verdict(true), others) == checker.Unknown {
		c.Official = checker.Unknown
	}
	if others.Verdict(false) == checker.Unknown {
		c.Strict = checker.Unknown
	}
	if hasExcused {
		c.rank = rankBusy
	}
	return []cause{c}
}
