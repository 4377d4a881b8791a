package run

import (
	"context"

	"maelraft/maelstrom/internal/base/printable"
	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/internal/judge"
	"maelraft/maelstrom/workbench/internal/store"
	"maelraft/maelstrom/workbench/report"
)

// conclude checks the finished history, computes the statistics, and prints and stores the result.
func (b *bench) conclude(ctx context.Context) (store.Result, error) {
	b.out.Doing("Checking %s ...", printable.Count(len(b.History.Ops), "operation", "operations"))
	if b.cluster != nil {
		b.AllMessages = b.cluster.Net.Snapshot()
	}
	r := b.measure()
	checked, err := judge.Check(ctx, b.workload, b.History)
	if err != nil {
		return r, err
	}
	b.Judge(&r.Result, checked)
	if r.Verdict != checker.Valid && b.cluster != nil {
		r.Stderr = b.cluster.LastWords() // a thread may have crashed while the process kept running
	}
	b.store(&r)
	if r.Busy != "" && r.Verdict != checker.Unknown { // otherwise it is among the reasons
		b.out.Say("Note: %s", r.Busy)
	}
	b.presenter.conclude(r)
	return r, ctx.Err()
}

// giveUp stores the partial result of a test that an error aborted.
func (b *bench) giveUp(err error) store.Result {
	b.Failure = err
	r := b.measure()
	b.GiveUp(&r.Result, b.starved())
	if r.Raft != nil {
		b.out.ReportRaft(r.Raft)
	}
	b.store(&r)
	b.presenter.giveUp(r)
	return r
}

// abort ends a test that an error leaves without a verdict.
func (b *bench) abort(err error) (store.Result, error) {
	r := b.giveUp(err)
	if !b.Test.Caller.Answers {
		b.Test.Caller.Fail(err)
	}
	b.presenter.answer(r.AnswerWithoutVerdict())
	return r, err
}

// concludeBusy ends a test after an error that MayBeStarvation accepts. The verdict is unknown,
// unless the load has started and its history has a safety anomaly.
func (b *bench) concludeBusy(ctx context.Context, err error) (store.Result, error) {
	if b.End > 0 {
		b.Failure = err
		return b.conclude(ctx)
	}
	return b.concludeUnstarted(err), nil
}

// concludeUnstarted ends a test whose nodes did not start, on a machine that was too busy or
// without the io_uring that they asked for. The verdict is unknown.
func (b *bench) concludeUnstarted(err error) store.Result {
	if !b.out.Brief() {
		b.out.Say("Inconclusive: %s", err.Error())
	}
	r := b.giveUp(err)
	a := r.AnswerWithoutVerdict()
	a.Verdict = r.Verdict
	b.presenter.answer(a)
	return r
}

// store writes report.html and results.json. A write error is only a warning: it does not change
// the verdict.
func (b *bench) store(r *store.Result) {
	b.presenter.store(*r)
	story := report.Story{
		Facts: b.Facts, Result: r.Result, Conditions: b.Test.Output.Header.Conditions,
		Command: r.Command, Challenge: r.Challenge,
	}
	if narrate := b.Test.Caller.Narrate; narrate != nil {
		story = narrate(story)
	}
	r.Lesson = story.Lesson
	b.dir.WriteResult(story, &r.Result, r)
	b.dir.Warn(b.out)
}
