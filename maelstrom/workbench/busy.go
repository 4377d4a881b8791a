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
// excused: it makes the verdict unknown. Any other breach makes it invalid on any machine. Each
// such rule belongs to a phase, and only starvation that affects this phase excuses it.

// lateAnomalies are those that a correct node also has if the final operations come too early.
var lateAnomalies = []string{
	checker.SilentNode, sets.Lost, counters.Lost, counters.WrongSum, counters.Disagree,
	logs.Unseen, logs.LostCommit, txn.Disagree,
}

// gauge measures the strain on the machine in each phase of a test, so that a short spell of
// starvation is not lost in the average of a long test.
type gauge struct {
	measure func() func() clock.Strain // starts an interval
	strain  func() clock.Strain        // describes the current phase; nil if there is none
	phase   testPhase                  // the current phase, or the last one
	starved [phaseCount]string         // the starvation of each finished phase, or ""
}

// testPhase is a part of a test that the gauge measures separately.
type testPhase int

const (
	starting  testPhase = iota // init and the set-up of the workload
	loading                    // the load
	finishing                  // healing, settling and the final operations
	phaseCount
)

// start ends the current phase and starts another. It discards the measurement of the start of the
// nodes: many programs saturate the machine then, which excuses nothing that they do later.
func (g *gauge) start(p testPhase) {
	if g.phase != starting {
		g.stop()
	}
	g.phase, g.strain = p, g.measure()
}

// stop ends the current phase, if there is one.
func (g *gauge) stop() {
	if g.strain != nil {
		g.starved[g.phase], g.strain = g.strain().Starvation(), nil
	}
}

// strain starts to measure the strain on the machine.
func (b *bench) strain() func() clock.Strain { return b.watch.Strain(b.busy) }

// busyReason returns the reason for a verdict that is unknown because of starvation, or "".
func (b *bench) busyReason() string {
	starved := cmp.Or(b.gauge.starved[:]...)
	if starved == "" {
		return ""
	}
	return fmt.Sprintf("the machine was too busy (%s), so late or missing replies may not be the "+
		"nodes' fault: %s", starved, campaign.BusyAdvice(b.opts.parallel))
}

// starvedIn reports whether starvation may have delayed the nodes in a phase. A starved load also
// affects the end of the test, unless the nodes had time to settle.
func (b *bench) starvedIn(p testPhase) bool {
	settled := b.finals != nil && b.profile.settle > 0
	return b.gauge.starved[p] != "" || p == finishing && !settled && b.starvedIn(loading)
}

// excusesTiming reports whether the rules of a phase that rest on timing are excused, because the
// test was stopped or starved. Starvation excuses nothing in maelstrom test, whose verdict and exit
// code are those of the official tool.
func (b *bench) excusesTiming(p testPhase) bool {
	return b.stopped || b.starvedIn(p) && !b.opts.dropIn
}

// excusesError reports whether starvation may have caused the error that ended the test. A node
// that is slow to answer init can also look like one that does not flush its output.
func (b *bench) excusesError(err error) bool {
	buffered := (*process.BufferError)(nil)
	unflushed := errors.As(err, &buffered) && buffered.Unterminated == ""
	return (unflushed || errors.Is(err, context.DeadlineExceeded)) && b.excusesTiming(b.gauge.phase)
}

// concludeBusy ends a test after an error that excusesError accepts. The verdict is unknown, unless
// the load has started and its history has a safety anomaly.
func (b *bench) concludeBusy(ctx context.Context, err error) (Result, error) {
	if b.end > 0 {
		b.failure = err
		return b.conclude(ctx)
	}
	b.out.Say("Inconclusive: %s", err.Error())
	r := b.giveUp(err)
	b.out.Verdict(r.Verdict)
	return r, nil
}

// distrustTiming excuses the anomalies that early final operations can cause, unless a safety
// anomaly proves the nodes wrong. That of the strict check also counts for the official one, whose
// names are coarser: its wrong-sum may be too low or too high. distrustTiming must be called before
// any verdict is added to that of the checker.
func (j *judgement) distrustTiming() {
	onlyLate := func(r checker.Reading) bool {
		isSafety := func(name string) bool { return !slices.Contains(lateAnomalies, name) }
		return r.Verdict != checker.Invalid || !slices.ContainsFunc(r.Kinds(), isSafety)
	}
	late := onlyLate(j.checked.Strict)
	j.official = j.excuse(j.official, late && onlyLate(j.checked.Official))
	j.strict = j.excuse(j.strict, late)
}

// excuse returns the verdict that counts, given that of a rule that rests on timing.
func (j *judgement) excuse(v checker.Verdict, excused bool) checker.Verdict {
	if v != checker.Invalid || !excused {
		return v
	}
	j.excused = true
	return checker.Unknown
}

// timed is excuse for a rule of the load phase.
func (j *judgement) timed(v checker.Verdict) checker.Verdict { return j.excuse(v, j.untimed) }

// failStrictUnless is failStrict for a rule that rests on timing.
func (j *judgement) failStrictUnless(excused bool, why string) {
	j.strict = checker.Worse(j.strict, j.excuse(checker.Invalid, excused))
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
