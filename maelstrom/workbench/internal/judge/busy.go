package judge

import (
	"cmp"
	"fmt"
	"slices"

	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/checker/counters"
	"maelraft/maelstrom/workbench/checker/logs"
	"maelraft/maelstrom/workbench/checker/sets"
	"maelraft/maelstrom/workbench/clock"
	"maelraft/maelstrom/workbench/internal/subject"
	"maelraft/maelstrom/workbench/process"
	"maelraft/maelstrom/workbench/workload/txn"
)

// This file keeps the bench from blaming a node for a machine that is too busy. Some rules hold
// only if the nodes had time to answer and to converge. If they had not, a breach of these rules is
// downgraded: it makes the verdict unknown. Any other breach makes it invalid on any machine. Each
// such rule belongs to a phase, and only starvation that affects this phase downgrades it. It
// counts in full if the diagnosis finds a cause that slowness cannot produce (see Evidence.Judge).

// lateAnomalies are those that a correct node also has if the final operations come too early.
var lateAnomalies = []string{
	checker.SilentNode, sets.Lost, counters.Lost, counters.WrongSum, counters.Disagree,
	logs.Unseen, logs.LostCommit, txn.Disagree,
}

// Gauge measures the strain on the machine in each phase of a test, so that a short spell of
// starvation is not lost in the average of a long test.
type Gauge struct {
	Measure func() func() clock.Strain // starts an interval
	strain  func() clock.Strain        // describes the current phase; nil if there is none
	phase   Phase                      // the current phase, or the last one
	starved [phaseCount]string         // the starvation of each finished phase, or ""
}

// Phase is a part of a test that the gauge measures separately.
type Phase int

// The phases of a test.
const (
	Starting  Phase = iota // init and the set-up of the workload
	Loading                // the load
	Finishing              // healing, settling and the final operations
	phaseCount
)

// Start ends the current phase and starts another. It discards the measurement of the start of the
// nodes: many programs saturate the machine then, which explains nothing that they do later.
func (g *Gauge) Start(p Phase) {
	if g.phase != Starting {
		g.Stop()
	}
	g.phase, g.strain = p, g.Measure()
}

// Stop ends the current phase, if there is one.
func (g *Gauge) Stop() {
	if g.strain != nil {
		g.starved[g.phase], g.strain = g.strain().Starvation(), nil
	}
}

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
	starved := cmp.Or(e.Gauge.starved[:]...)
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
	settled := e.Finals != nil && e.Test.Load.Settle > 0
	return e.Gauge.starved[p] != "" || p == Finishing && !settled && e.StarvedIn(Loading)
}

// isUntimed reports whether breaches of the rules of a phase that rest on timing are downgraded,
// because the test was stopped or starved.
func (e *Evidence) isUntimed(p Phase) bool {
	return e.Stopped || e.StarvedIn(p) && !e.Test.AsMaelstrom && !e.slownessRuledOut
}

// MayBeStarvation reports whether starvation may have caused the error that ended the test.
func (e *Evidence) MayBeStarvation(err error) bool {
	return process.MayBeSlow(err) && e.isUntimed(e.Gauge.phase)
}

// distrustTiming downgrades the anomalies that early final operations can cause, unless a safety
// anomaly proves the nodes wrong. That of the strict check also counts for the official one, whose
// names are coarser: its wrong-sum may be too low or too high. distrustTiming must be called before
// any verdict is added to that of the checker.
func (j *judgment) distrustTiming() {
	late := hasOnlyLate(j.checked.Strict)
	lateOfficially := late && hasOnlyLate(j.checked.Official)
	for i, c := range j.causes {
		j.causes[i].Official = j.downgrade(c.Official, lateOfficially)
		j.causes[i].Strict = j.downgrade(c.Strict, late)
	}
}

// hasOnlyLate reports whether a reading has no anomaly besides the lateAnomalies.
func hasOnlyLate(r checker.Reading) bool {
	isSafety := func(a checker.Anomaly) bool {
		return !a.Undecided && !slices.Contains(lateAnomalies, a.Name)
	}
	return r.Verdict != checker.Invalid || !slices.ContainsFunc(r.Anomalies, isSafety)
}

// downgrade returns the verdict that counts, given that of a rule that rests on timing.
func (j *judgment) downgrade(v checker.Verdict, untimed bool) checker.Verdict {
	if v != checker.Invalid || !untimed {
		return v
	}
	j.downgraded = true
	return checker.Unknown
}

// timed is downgrade for a rule of the load phase.
func (j *judgment) timed(v checker.Verdict) checker.Verdict { return j.downgrade(v, j.untimed) }

// failStrictUnless makes the strict verdict invalid for a rule that rests on timing.
func (j *judgment) failStrictUnless(untimed bool, rule, why string) {
	j.addStrict(testRule(rule), j.downgrade(checker.Invalid, untimed), why)
}

// blameBusy adds the reason from busyReason to a verdict that is unknown. It comes first only if it
// has downgraded a breach: otherwise the verdict has a cause of its own.
func (j *judgment) blameBusy(busy string, quirks bool) {
	if busy == "" || j.causes.Verdict(quirks) != checker.Unknown {
		return
	}
	others, about := len(j.causes), subject.Of(subject.Busy, "")
	if j.official() == checker.Unknown {
		j.addOfficial(about, checker.Unknown, busy)
	}
	if j.strict() == checker.Unknown {
		j.addStrict(about, checker.Unknown, busy)
	}
	if j.downgraded {
		j.lead(others)
	}
}
