package run

import (
	"context"
	"io"
	"strings"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/cluster/network"
	"maelraft/internal/bench/cluster/protocol"
	"maelraft/internal/bench/options/spec"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/store"
	"maelraft/internal/bench/store/jepsenstore"
	"maelraft/internal/bench/summary"
)

// maelstromPresenter is the presenter of maelstrom test, whose output and files scripts read.
type maelstromPresenter struct {
	b       *bench
	oldData string // see oldDataWarning
}

func (p maelstromPresenter) open() error {
	p.b.out.Verbatim()
	dir, log, err := store.CreateForJepsen(p.b.spec.Output.Store, p.b.spec.Load.Workload)
	if err != nil {
		return err
	}
	p.b.dir = dir
	p.b.out.CopyTo(log)
	_, err = io.WriteString(log, spec.MaelstromBanner+"\n")
	return err
}

// follow prints the faults of a test with kills or pauses, because Maelstrom logs each of those.
func (p maelstromPresenter) follow(ctx context.Context) {
	if p.oldData != "" {
		p.b.out.Warn("WARN " + p.oldData)
	}
	if p.b.processFaults != nil {
		p.b.tellEvents(ctx)
	}
}

func (p maelstromPresenter) store(r store.Result) {
	p.b.dir.Record("Maelstrom's files", jepsenstore.Write(p.b.evidence.Dir, p.b.jepsenRun(r)))
}

// conclude leaves the last screen to the results map, whose figures tutorials refer to, if a valid
// test has nothing to explain.
func (p maelstromPresenter) conclude(r store.Result) {
	p.b.out.DetailsMaelstrom(r.Result, jepsenstore.Results(p.b.jepsenRun(r)))
	a := r.Answer()
	a.Notes = withoutQuirksFlag(a.Notes, r.Violations)
	if r.Verdict != checker.Valid || len(a.Notes) > 0 {
		p.answer(a)
	} else {
		p.b.out.Verdict(r.Verdict)
	}
}

func (p maelstromPresenter) giveUp(r store.Result) {
	for _, note := range r.NotesOnError() {
		p.b.out.Say("Note: %s", note)
	}
	p.b.out.Say("There is no verdict. Partial report: %s. Node logs (stderr): %s",
		p.b.dir.File(result.PageFile), p.b.dir.File(store.LogsDir))
}

// answer prints the answer only on a terminal.
func (p maelstromPresenter) answer(a summary.Answer) {
	if p.oldData != "" {
		a.Notes = append([]string{p.oldData}, a.Notes...)
	}
	p.b.out.AnswerVerbatim(a)
}

// withoutQuirksFlag describes the mild violations in the notes like the others. Their own text
// offers --maelstrom-quirks, which maelstrom test refuses.
func withoutQuirksFlag(notes []string, violations []*protocol.Violation) []string {
	for _, v := range violations {
		plain := *v
		plain.Mild = false
		for i := range notes {
			notes[i] = strings.ReplaceAll(notes[i], v.Error(), plain.Error())
		}
	}
	return notes
}

// jepsenRun describes a finished test for jepsenstore.Write and jepsenstore.Results.
func (b *bench) jepsenRun(r store.Result) jepsenstore.Run {
	run := jepsenstore.Run{
		History: b.evidence.History, HistoryFile: b.dir.File(store.HistoryFile),
		MessagesFile: b.dir.File(network.MessagesFile),
		LeastOK:      b.spec.Rules.LeastOK, Checked: r.Checked, Verdict: r.Verdict,
	}
	run.Not, run.AlsoNot = jepsenstore.RuledOutModels(r.Checked.Official.Kinds())
	if b.cluster != nil { // it may have failed to start
		run.Net = b.cluster.Net.Snapshot()
	}
	return run
}
