package workbench

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/checker/counters"
	"maelraft/maelstrom/workbench/checker/logs"
	"maelraft/maelstrom/workbench/checker/sets"
	"maelraft/maelstrom/workbench/clock"
	"maelraft/maelstrom/workbench/history"
	"maelraft/maelstrom/workbench/internal/campaign"
	"maelraft/maelstrom/workbench/process"
	"maelraft/maelstrom/workbench/workload/txn"
)

// This file keeps the bench from blaming a node for a machine that is too busy. Some rules hold
// only if the nodes had time to answer and to converge. If they had not, a breach of these rules is
// excused: it makes the verdict unknown. Any other breach makes it invalid on any machine.

// lateAnomalies are those that a correct node also has if the final operations come too early.
var lateAnomalies = []string{
	checker.SilentNode, sets.Lost, counters.Lost, counters.WrongSum, counters.Disagree,
	logs.Unseen, logs.LostCommit, txn.Disagree,
}

// gauge measures the strain on the machine in each phase of a test, so that a short spell of
// starvation is not lost in the average of a long test.
type gauge struct {
	measure func() func() clock.Strain // starts an interval
	phase   func() clock.Strain        // describes the current phase; nil if there is none
	starved string                     // the first starvation of a finished phase, or ""
}

// start starts a phase, and discards the current one. The start of the nodes is such a phase: many
// programs saturate the machine while they start, which excuses nothing that they do later.
func (g *gauge) start() { g.phase = g.measure() }

// stop ends the current phase, if there is one.
func (g *gauge) stop() {
	if g.phase != nil {
		g.starved, g.phase = cmp.Or(g.starved, g.phase().Starvation()), nil
	}
}

// next ends the current phase and starts another.
func (g *gauge) next() {
	g.stop()
	g.start()
}

// strain starts to measure the strain on the machine.
func (b *bench) strain() func() clock.Strain { return b.watch.Strain(b.busy) }

// busyReason returns the reason for a verdict that is unknown because of starvation, or "".
func (b *bench) busyReason() string {
	if b.gauge.starved == "" {
		return ""
	}
	return fmt.Sprintf("the machine was too busy (%s), so late or missing replies may not be the "+
		"nodes' fault: %s", b.gauge.starved, campaign.BusyAdvice(b.opts.parallel))
}

// excusesTiming reports whether starvation excuses the rules that rest on timing. It never does in
// maelstrom test, whose verdict and exit code are those of the official tool.
func (b *bench) excusesTiming() bool { return b.gauge.starved != "" && !b.opts.dropIn }

// excusesError reports whether starvation may have caused the error that ended the test. A node
// that is slow to answer init can also look like one that does not flush its output.
func (b *bench) excusesError(err error) bool {
	buffered := (*process.BufferError)(nil)
	unflushed := errors.As(err, &buffered) && buffered.Unterminated == ""
	return (unflushed || errors.Is(err, context.DeadlineExceeded)) && b.excusesTiming()
}

// concludeBusy ends a test after an error that excusesError accepts. The verdict is unknown, unless
// the load has started and its history has a safety anomaly.
func (b *bench) concludeBusy(ctx context.Context, err error) (Result, error) {
	if b.end > 0 {
		b.excused = err
		return b.conclude(ctx)
	}
	b.out.Say("Inconclusive: %s", err.Error())
	r := b.giveUp(err)
	b.out.Verdict(r.Verdict)
	return r, nil
}

// distrustTiming makes the judgement excuse the rules that rest on timing. It must be called before
// any verdict is added to that of the checker.
func (j *judgement) distrustTiming() {
	j.untimed = true
	isSafety := func(name string) bool { return !slices.Contains(lateAnomalies, name) }
	if !slices.ContainsFunc(j.checked.Official.Kinds(), isSafety) {
		j.official = j.timed(j.official)
	}
	if !slices.ContainsFunc(j.checked.Strict.Kinds(), isSafety) {
		j.strict = j.timed(j.strict)
	}
}

// timed returns the verdict that counts, given that of a rule that rests on timing.
func (j *judgement) timed(v checker.Verdict) checker.Verdict {
	if v != checker.Invalid || !j.untimed {
		return v
	}
	j.excused = true
	return checker.Unknown
}

// addTimed is add for a rule that rests on timing.
func (j *judgement) addTimed(v checker.Verdict, why string) { j.add(j.timed(v), why) }

// failStrictTimed is failStrict for a rule that rests on timing.
func (j *judgement) failStrictTimed(why string) {
	j.strict = checker.Worse(j.strict, j.timed(checker.Invalid))
	j.reasons = append(j.reasons, why)
}

// explainUnknown completes the reasons of a verdict that is unknown. busy is from busyReason.
func (j *judgement) explainUnknown(h *history.History, quirks bool, busy string) {
	verdict, reading := j.strict, j.checked.Strict
	if quirks {
		verdict, reading = j.official, j.checked.Official
	}
	if verdict != checker.Unknown {
		return
	}
	if reading.Verdict == checker.Unknown && len(reading.Anomalies) == 0 && len(h.Ops) > 0 {
		j.reasons = append(j.reasons, undecidedReason(h, j.checked.Strict.Verdict))
	}
	if busy != "" {
		j.reasons = slices.Insert(j.reasons, 0, busy)
		j.officialReasons = slices.Insert(j.officialReasons, 0, busy)
	}
}

// undecidedReason says why a checker that found no anomaly has no verdict.
func undecidedReason(h *history.History, strict checker.Verdict) string {
	if strict != checker.Unknown {
		return "Maelstrom's checker cannot judge this history; by the strict rules it is " +
			string(strict)
	}
	ok := 0
	for _, o := range h.Ops {
		if o.Outcome == history.OK {
			ok++
		}
	}
	return fmt.Sprintf("the checker cannot decide from the %d of %d operations that succeeded",
		ok, len(h.Ops))
}

// failedVerdict returns the verdict of a challenge that is not passed. Its targets rest on timing,
// so it is unknown if the machine was too busy and no test is invalid.
func failedVerdict(results []Result) checker.Verdict {
	busy := func(r Result) bool { return r.Busy != "" }
	invalid := func(r Result) bool { return r.Verdict == checker.Invalid }
	if slices.ContainsFunc(results, busy) && !slices.ContainsFunc(results, invalid) {
		return checker.Unknown
	}
	return checker.Invalid
}
