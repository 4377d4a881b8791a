package workbench

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"maelraft/maelstrom/internal/plain"
	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/clock"
	"maelraft/maelstrom/workbench/faults"
	"maelraft/maelstrom/workbench/figures"
	"maelraft/maelstrom/workbench/history"
	"maelraft/maelstrom/workbench/internal/campaign"
	"maelraft/maelstrom/workbench/internal/jepsenstore"
	"maelraft/maelstrom/workbench/report"
)

// conclude checks the finished history, computes the statistics, and prints and stores the result.
func (b *bench) conclude(ctx context.Context) (Result, error) {
	h := b.load.History()
	b.out.Say("Checking %s ...", plain.Count(len(h.Ops), "operation", "operations"))
	r, facts := b.measure(h)
	if err := b.judge(ctx, &r.Result, h, facts); err != nil {
		return r, err
	}
	if r.Verdict != checker.Valid && b.cluster != nil {
		r.Stderr = b.cluster.LastWords() // a thread may have crashed while the process kept running
	}
	b.store(r, facts)
	if r.Busy != "" && r.Verdict != checker.Unknown { // otherwise it is among the reasons
		b.out.Say("Note: %s", r.Busy)
	}
	if b.opts.dropIn {
		b.out.ReportMaelstrom(r.Result, jepsenstore.Results(b.jepsenRun(r)))
	} else {
		b.out.Report(r.Result)
	}
	return r, ctx.Err()
}

// giveUp stores the partial result of a test that an error aborted. Its verdict is unknown,
// even if the messages so far break rules of Raft.
func (b *bench) giveUp(err error) Result {
	r, facts := b.measure(b.load.History())
	r.Verdict, r.Official, r.Strict = checker.Unknown, checker.Unknown, checker.Unknown
	r.Checked.Official.Verdict, r.Checked.Strict.Verdict = checker.Unknown, checker.Unknown
	r.Reasons = []string{err.Error()}
	if b.excusesError(err) {
		r.Reasons = append(r.Reasons, r.Busy)
	} else if b.starved() && errors.Is(err, context.DeadlineExceeded) {
		r.Reasons = append(r.Reasons, "this machine had no idle CPU time, so the program may not have been scheduled")
	}
	if raft := b.checkRaft(&judgement{}, facts.Net); raft != nil && raft.Messages > 0 {
		r.Raft = raft
		b.out.ReportRaft(raft)
	}
	b.store(r, facts)
	for _, more := range r.Reasons[1:] {
		b.out.Say("Note: %s", more)
	}
	b.out.Say("There is no verdict. Partial report: %s. Node logs (stderr): %s",
		filepath.Join(b.dir, report.PageFile), filepath.Join(b.dir, logsDir))
	return r
}

// measure returns a result without verdicts, and the raw data that it was computed from.
func (b *bench) measure(h *history.History) (Result, *figures.Facts) {
	facts := b.facts(h)
	r := Result{Options: b.opts, Result: report.Result{
		Quirks: b.opts.MaelstromQuirks, LeaderWatched: b.watched, Saturated: b.saturated, Figures: facts.Measure(), Finals: b.finals,
		Begun: b.recorder.Begun(), Workload: b.opts.Workload, Seed: b.opts.Seed, Patience: b.profile.replyTimeout, Store: b.dir,
	}}
	r.Scenarios, r.Busy = b.scenarios, b.busyReason()
	b.noteMalformed(h)
	r.Violations, r.ViolationCount = b.violations.all()
	r.command = commandLine(b.opts)
	r.Options.ElectionTimeout = int(facts.ElectionTimeout.Milliseconds())
	if b.opts.task != nil {
		r.Challenge = b.opts.task.challenge
	}
	return r, facts
}

// store writes report.html and results.json. A write error is only a warning: it does not change
// the verdict.
func (b *bench) store(r Result, facts *figures.Facts) {
	if b.opts.dropIn {
		b.storeJepsenFiles(r)
	}
	err := report.WritePage(b.dir, b.opts.narrate(report.Story{
		Facts: facts, Result: r.Result, Conditions: conditions(r.Options, b.threads), Command: r.command,
		Challenge: r.Challenge,
	}))
	if err != nil {
		b.out.Warn("WARN " + report.PageFile + " could not be written: " + err.Error())
	}
	if err := writeResults(b.dir, r); err != nil {
		b.out.Warn("WARN " + resultsFile + " could not be written: " + err.Error())
	}
}

// facts collects the raw data of the load phase.
func (b *bench) facts(h *history.History) *figures.Facts {
	f := &figures.Facts{
		Nodes: b.nodes, Ops: inPhase(h.Ops, history.Load), End: b.end, Samples: b.board.All(),
		Late: &clock.Lateness{}, ChangesMembers: b.opts.changesMembers(), Latency: b.opts.meanLatency(),
		Patience: b.profile.replyTimeout, ElectionTimeout: time.Duration(b.opts.ElectionTimeout) * time.Millisecond,
		Phases: []faults.Phase{{}}, Processor: b.processor,
	}
	if b.cluster != nil { // it may have failed to start
		f.Net, f.Late = b.cluster.Net.Snapshot(), &b.cluster.Net.Late
	}
	if b.net != nil {
		f.Net = *b.net
	}
	if b.finals != nil && b.profile.ends {
		f.Finals = b.finals.Asked
	}
	if b.nemesis != nil {
		f.Phases = b.nemesis.Record()
	}
	if b.members != nil {
		f.Calls = b.members.Calls
	}
	for _, s := range b.watch.Standstills() {
		f.Stood = append(f.Stood, figures.Span{From: b.recorder.Since(s.From), To: b.recorder.Since(s.To)})
	}
	f.Conclude()
	return f
}

func inPhase(ops []*history.Op, phases ...history.Phase) []*history.Op {
	return slices.DeleteFunc(slices.Clone(ops), func(o *history.Op) bool { return !slices.Contains(phases, o.Phase) })
}

// judge fills in verdicts and reasons.
func (b *bench) judge(ctx context.Context, r *report.Result, h *history.History, f *figures.Facts) error {
	j, err := judge(ctx, b.profile, h, r.Quirks)
	if err != nil {
		return err
	}
	j.untimed = b.excusesTiming(loading)
	early := b.excusesTiming(finishing) || b.failure != nil // the nodes had no time to converge
	if early {
		j.distrustTiming()
	}
	if b.departsFromMaelstrom(r.Violations) {
		j.official = checker.Worse(j.official, checker.Unknown)
	} else if b.opts.needsSuccess(h) {
		b.judgeStats(&j, h)
	}
	j.judgeScenarios(b.scenarios)
	if b.stopped {
		j.add(checker.Unknown, fmt.Sprintf("the test was stopped after %.1f s", b.end.Seconds()))
	}
	least, _ := b.opts.leastOK() // validated
	j.checkAvailability(f.Ops, least, r.Quirks)
	b.judgeMute(&j, r, f)
	b.judgeViolations(&j, r)
	if since, found := f.FindAbsence(); found && b.remote != nil {
		j.failStrictUnless(j.untimed, fmt.Sprintf("no node served anything for five client timeouts, starting at %.1f s: is the cluster still running?", since.Seconds()))
	}
	if n := r.Finals; n != nil && n.Served < n.Asked {
		j.failStrictUnless(early, fmt.Sprintf("%d of %d final operations were not answered, although all faults had ended; the first was %s", n.Asked-n.Served, n.Asked, n.Unserved[0]))
	}
	r.Raft = b.checkRaft(&j, f.Net)
	j.explainUnknown(h, r.Quirks, r.Busy)
	r.Excused = j.excused
	r.OfficialReasons = j.officialReasons
	r.Checked, r.Reasons, r.Official, r.Strict, r.Verdict = j.checked, j.reasons, j.official, j.strict, j.strict
	if r.Quirks {
		r.Verdict = r.Official
	}
	return nil
}

// judgeStats applies checkStats. A breach belongs to the load if the load alone shows one.
func (b *bench) judgeStats(j *judgement, h *history.History) {
	phase := finishing
	if v, _ := checkStats(inPhase(h.Ops, history.Load)); v == checker.Invalid {
		phase = loading
	}
	v, why := checkStats(h.Ops)
	j.add(j.excuse(v, b.excusesTiming(phase)), why)
}

// judgeViolations adds the protocol violations and the error that ended the test. If there is such
// an error, the violations are the first reasons, because they may have caused all the others.
func (b *bench) judgeViolations(j *judgement, r *report.Result) {
	others := len(j.reasons)
	for _, v := range firstOfEachRule(r.Violations) {
		j.failStrict(v.Error())
	}
	if b.failure != nil {
		j.add(checker.Unknown, b.failure.Error())
		j.reasons = slices.Concat(j.reasons[others:], j.reasons[:others])
	}
}

// judgeMute reports a node that stopped answering although it could reach a majority.
func (b *bench) judgeMute(j *judgement, r *report.Result, f *figures.Facts) {
	switch mute := f.FindMute(); {
	case mute == nil:
	case b.opts.Scenario != "": // scenarios block the cluster on purpose
	case b.starvedIn(loading):
		j.failStrictUnless(j.untimed, fmt.Sprintf("node %s: %s", mute.Node, mute.Why))
	case b.saturated:
		j.strict = checker.Worse(j.strict, checker.Unknown)
		j.reasons = append(j.reasons, fmt.Sprintf("node %s: %s, but this machine had no idle CPU time: %s",
			mute.Node, mute.Why, campaign.BusyAdvice(b.opts.parallel)))
	default:
		r.Violations = append(r.Violations, mute)
		r.ViolationCount++
	}
}
