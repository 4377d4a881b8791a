package run

import (
	"context"

	"maelraft/internal/bench/store"
	"maelraft/internal/bench/summary"
)

// presenter prints and stores a test in one form: ours, or Maelstrom's.
type presenter interface {
	open() error            // makes the directory of the test
	follow(context.Context) // prints the events of the load
	store(store.Result)     // writes the files that only this form has
	conclude(store.Result)  // ends the output of a test with a verdict
	giveUp(store.Result)    // says what a test without one has left
	answer(summary.Answer)  // ends the output of that test
}

// ownPresenter is the presenter of maelraft test. A series of tests prints the answer itself.
type ownPresenter struct{ b *bench }

func (p ownPresenter) open() (err error) {
	p.b.dir, err = store.Create(p.b.spec.Output.Store, p.b.spec.Load.Workload)
	return err
}

func (p ownPresenter) follow(ctx context.Context) { p.b.tellEvents(ctx) }
func (ownPresenter) store(store.Result)           {}
func (ownPresenter) giveUp(store.Result)          {}

func (p ownPresenter) conclude(r store.Result) {
	if !p.b.spec.Caller.Answers {
		p.b.out.Conclude(r.Result, r.Answer())
	} else if !p.b.out.Brief() {
		p.b.out.Details(r.Result)
	}
}

func (p ownPresenter) answer(a summary.Answer) {
	if !p.b.spec.Caller.Answers {
		p.b.out.Answer(a)
	}
}
