package workbench

import (
	"context"
	"errors"
	"path/filepath"
	"time"

	"maelraft/maelstrom/internal/base/printable"
	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/clock"
	"maelraft/maelstrom/workbench/faults"
	"maelraft/maelstrom/workbench/figures"
	"maelraft/maelstrom/workbench/history"
	"maelraft/maelstrom/workbench/internal/diagnosis"
	"maelraft/maelstrom/workbench/internal/jepsenstore"
	"maelraft/maelstrom/workbench/internal/subject"
	"maelraft/maelstrom/workbench/network"
	"maelraft/maelstrom/workbench/report"
)

// conclude checks the finished history, computes the statistics, and prints and stores the result.
func (b *bench) conclude(ctx context.Context) (Result, error) {
	h := b.load.History()
	b.out.Doing("Checking %s ...", printable.Count(len(h.Ops), "operation", "operations"))
	if b.cluster != nil {
		b.allMessages = b.cluster.Net.Snapshot()
	}
	r, facts := b.measure(h)
	judged := facts
	if b.opts.judgesSafetyOnly() { // the rules on availability get no operations to look at
		judged = &figures.Facts{Net: facts.Net}
	}
	if err := b.judge(ctx, &r.Result, h, judged); err != nil {
		return r, err
	}
	if r.Verdict != checker.Valid && b.cluster != nil {
		r.Stderr = b.cluster.LastWords() // a thread may have crashed while the process kept running
	}
	b.store(&r, facts)
	if r.Busy != "" && r.Verdict != checker.Unknown { // otherwise it is among the reasons
		b.out.Say("Note: %s", r.Busy)
	}
	switch {
	case b.opts.behavior.maelstromReport:
		b.concludeAsMaelstrom(r)
	case !b.opts.caller.answers:
		b.out.Conclude(r.Result, r.answer())
	case !b.out.Brief():
		b.out.Details(r.Result)
	}
	return r, ctx.Err()
}

// concludeAsMaelstrom prints the result in Maelstrom's form. If a valid test has nothing to
// explain, the last screen stays with the results map, whose figures tutorials refer to.
func (b *bench) concludeAsMaelstrom(r Result) {
	b.out.DetailsMaelstrom(r.Result, jepsenstore.Results(b.jepsenRun(r)))
	if a := r.answer(); r.Verdict != checker.Valid || len(a.Notes) > 0 {
		b.printAnswer(a)
	} else {
		b.out.Verdict(r.Verdict)
	}
}

// printAnswer ends the output of a test, unless the caller does. Scripts read the output of
// maelstrom test, so there only a terminal gets the answer.
func (b *bench) printAnswer(a report.Answer) {
	switch {
	case b.opts.behavior.maelstromReport:
		b.out.AnswerVerbatim(a)
	case !b.opts.caller.answers:
		b.out.Answer(a)
	}
}

// giveUp stores the partial result of a test that an error aborted. Its verdict is unknown,
// even if the messages so far break rules of Raft.
func (b *bench) giveUp(err error) Result {
	r, facts := b.measure(b.load.History())
	r.failure = err
	r.Checked.Official.Verdict, r.Checked.Strict.Verdict = checker.Unknown, checker.Unknown
	j, busy := judgment{causes: report.Causes{failureCause(err)}}, subject.Of(subject.Busy, "")
	if b.mayBeStarvation(err) {
		j.add(busy, checker.Unknown, r.Busy)
	} else if b.starved() && errors.Is(err, context.DeadlineExceeded) && r.Busy != "" {
		j.add(busy, checker.Unknown,
			"this machine had no idle CPU time, so the program may not have been scheduled")
	}
	r.Conclude(j.causes)
	if raft := b.checkRaft(&judgment{}, facts.Net); raft != nil && raft.Messages > 0 {
		r.Raft = raft
		b.out.ReportRaft(raft)
	}
	diagnosis.Explain(&r.Result, b.toExplain(b.load.History(), err))
	b.store(&r, facts)
	if b.opts.behavior.maelstromReport {
		for _, more := range r.Reasons[1:] {
			b.out.Say("Note: %s", more)
		}
		b.out.Say("There is no verdict. Partial report: %s. Node logs (stderr): %s",
			filepath.Join(b.dir, report.PageFile), filepath.Join(b.dir, logsDir))
	}
	return r
}

// abort ends a test that an error leaves without a verdict.
func (b *bench) abort(err error) (Result, error) {
	r := b.giveUp(err)
	if !b.opts.caller.answers {
		b.opts.caller.fail(err)
	}
	b.printAnswer(r.answerWithoutVerdict())
	return r, err
}

// concludeBusy ends a test after an error that mayBeStarvation accepts. The verdict is unknown,
// unless the load has started and its history has a safety anomaly.
func (b *bench) concludeBusy(ctx context.Context, err error) (Result, error) {
	if b.end > 0 {
		b.failure = err
		return b.conclude(ctx)
	}
	return b.concludeUnstarted(err), nil
}

// concludeUnstarted ends a test whose nodes did not start on a machine that was too busy. The
// verdict is unknown.
func (b *bench) concludeUnstarted(err error) Result {
	if !b.out.Brief() {
		b.out.Say("Inconclusive: %s", err.Error())
	}
	r := b.giveUp(err)
	a := r.answerWithoutVerdict()
	a.Verdict = r.Verdict
	b.printAnswer(a)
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
	r.Unserved, r.NullLists = countUnserved(h), countNullLists(h)
	r.Faults = facts.CountFaults(b.opts.faults(), r.Figures, b.remote == nil)
	r.Faults.Planned = b.opts.NemesisPlan != ""
	if b.nemesis != nil {
		r.Faults.Late = b.nemesis.Lateness()
	}
	r.Faults.Talked = b.cluster != nil && len(b.cluster.Net.Talk()) > 0
	if cut := b.opts.lastCut(); cut != nil && b.end > cut.At {
		r.LastCut = cut
	}
	if from := b.opts.staleFrom(); b.end > from && facts.Net.Services["seq-kv"].Requests > 0 {
		r.StaleFrom = from
	}
	b.noteMalformed(h)
	r.Violations, r.ViolationCount = b.violations.all()
	r.command, r.failure = commandLine(b.opts.withStoredPlan(b.dir)), b.failure
	r.Options.ElectionTimeout = int(facts.ElectionTimeout.Milliseconds())
	r.Challenge = b.opts.caller.challenge
	return r, facts
}

// store writes report.html and results.json. A write error is only a warning: it does not change
// the verdict.
func (b *bench) store(r *Result, facts *figures.Facts) {
	if b.opts.behavior.jepsenStore {
		b.unstored.add("Maelstrom's files", jepsenstore.Write(b.dir, b.jepsenRun(*r)))
	}
	story := report.Story{
		Facts: facts, Result: r.Result, Conditions: conditions(r.Options, b.threads), Command: r.command,
		Challenge: r.Challenge,
	}
	if narrate := b.opts.caller.narrate; narrate != nil {
		story = narrate(story)
	}
	storeResult(r, story, b.unstored)
	b.unstored.warn(b.out)
}

// jepsenRun describes a finished test for jepsenstore.Write and jepsenstore.Results.
func (b *bench) jepsenRun(r Result) jepsenstore.Run {
	least, _ := b.opts.leastOK() // validated
	run := jepsenstore.Run{
		History: b.load.History(), HistoryFile: filepath.Join(b.dir, historyFile),
		MessagesFile: filepath.Join(b.dir, network.MessagesFile),
		LeastOK:      least, Checked: r.Checked, Verdict: r.Verdict,
	}
	run.Not, run.AlsoNot = ruledOutModels(r.Checked.Official.Kinds())
	if b.cluster != nil { // it may have failed to start
		run.Net = b.cluster.Net.Snapshot()
	}
	return run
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
