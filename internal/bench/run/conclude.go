package run

import (
	"context"
	"errors"
	"path/filepath"

	"maelraft/internal/base/printable"
	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/cluster/process"
	"maelraft/internal/bench/diagnosis"
	"maelraft/internal/bench/judge"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/store"
	"maelraft/internal/bench/summary"
)

// conclude checks the finished history, has the judge decide, and prints and stores the result. It
// returns the error that has left the test without a verdict, if there is one.
func (b *bench) conclude(ctx context.Context) (store.Result, error) {
	if b.evidence.Failure == nil {
		ops := printable.Count(len(b.evidence.History.Ops), "operation", "operations")
		b.out.Doing("Checking %s ...", ops)
	}
	if b.cluster != nil {
		b.evidence.AllMessages = b.cluster.Net.Snapshot()
	}
	b.evidence.AlwaysSaturated = b.starved()
	r := b.measure()
	checked, err := judge.Check(ctx, b.workload, b.evidence.History)
	if err != nil {
		return r, err
	}
	hasVerdict := judge.Decide(&r.Result, &b.evidence, checked)
	Explain(&r, &b.evidence)
	switch {
	case !hasVerdict:
		b.lacksVerdict = true
		b.presentAborted(&r)
		return r, b.evidence.Failure
	case b.evidence.Failure != nil && b.evidence.End == 0 && r.Verdict == checker.Unknown:
		b.presentUnstarted(&r)
	default:
		b.present(&r)
	}
	return r, nil
}

// Explain adds evidence and advice to a result that has been decided. The journal of a running
// cluster is of no use for that, because it lacks the messages between the nodes.
func Explain(r *store.Result, e *judge.Evidence) {
	run := diagnosis.Run{
		History: e.History, Failure: r.Failure, Stalls: e.Stalls, Stopped: e.Stopped,
	}
	if nodes := e.Test.Nodes; nodes.Cluster == nil {
		run.Dir = e.Dir
		run.LogDir = filepath.Join(e.Dir, store.LogsDir)
		run.StorageUnknown = nodes.StorageUnknown
		run.HasNodeArgs = len(nodes.Args) > 0
		run.LacksDataFlag = e.Test.Output.AsMaelstrom
	}
	diagnosis.Explain(&r.Result, run)
}

// present stores and prints the result of a test with a verdict.
func (b *bench) present(r *store.Result) {
	if r.Verdict != checker.Valid && b.cluster != nil {
		r.Stderr = b.cluster.LastWords() // a thread may have crashed while the process kept running
	}
	b.store(r)
	if r.Busy != "" && r.Verdict != checker.Unknown { // otherwise it is among the reasons
		b.out.Say("Note: %s", r.Busy)
	}
	b.presenter.conclude(*r)
}

// presentAborted is present for a test without a verdict.
func (b *bench) presentAborted(r *store.Result) {
	b.presentPartial(r)
	if !b.spec.Caller.Answers {
		b.spec.Caller.Fail(b.evidence.Failure)
	}
	b.presenter.answer(r.AnswerWithoutVerdict())
}

// presentUnstarted is present for a test whose nodes did not start, on a machine that was too busy
// or without the io_uring that they asked for.
func (b *bench) presentUnstarted(r *store.Result) {
	if !b.out.Brief() {
		b.out.Say("Inconclusive: %s", b.evidence.Failure.Error())
	}
	b.presentPartial(r)
	a := r.AnswerWithoutVerdict()
	a.Verdict = r.Verdict
	b.presenter.answer(a)
}

// presentPartial stores a result that has no figures worth printing.
func (b *bench) presentPartial(r *store.Result) {
	if r.Raft != nil {
		b.out.ReportRaft(r.Raft)
	}
	b.store(r)
	b.presenter.giveUp(*r)
}

// store writes report.html and results.json. A write error is only a warning: it does not change
// the verdict.
func (b *bench) store(r *store.Result) {
	b.presenter.store(*r)
	story := result.Story{
		Facts: b.evidence.Facts, Result: r.Result, Conditions: b.spec.Output.Header.Conditions,
		Command: r.Command, Challenge: r.Challenge, LacksVerdict: b.lacksVerdict,
	}
	if crash, ok := errors.AsType[*process.CrashError](b.evidence.Failure); ok {
		at := crash.At.Sub(r.Begun)
		if r.Begun.IsZero() { // the journal then has the times of the bench's clock
			at = b.clock.At(crash.At)
		}
		story.Crash = &result.Crash{Node: crash.Node, At: at}
	}
	if narrate := b.spec.Caller.Narrate; narrate != nil {
		story = narrate(story)
	}
	r.Lesson = story.Lesson
	r.NotChecked = summary.NotChecked(r.Result)
	page := &story
	if b.spec.Caller.SkipsPage {
		page = nil
	}
	b.dir.WriteResult(page, &r.Result, r)
	b.dir.Warn(b.out)
}
