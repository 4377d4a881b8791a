// Package machinecheck checks the contract of a replicated state machine, for tests.
//
// It executes some requests on a first copy of the machine, and records each result and snapshot.
// Each further copy is treated differently in one respect, as a real node may be (variants.go). It
// must arrive at the same results and snapshots, or else that respect is the suspected cause, which
// an experiment must confirm (cause.go). This is the simulator's invariant "equal states at equal
// index", after every request.
package machinecheck

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"maelraft/internal/base/capture"
	"maelraft/raft/session"
)

// Machine is a state machine with commands C and results R.
type Machine[C, R any] = session.Inner[C, R]

// Request is a write, which goes to Apply, or a read, which goes to Query.
type Request struct {
	Number int    // for messages
	Text   string // for messages
	IsRead bool
	Entry  []byte // the encoded command
}

// Subject is a state machine with its requests.
type Subject[C, R any] struct {
	New      func() Machine[C, R]
	Decode   func(entry []byte) (C, error)
	Digest   func(C) uint64 // may be nil
	Requests []Request
	// Shuffles is the number of further passes, each with every request twice, in a seeded order.
	Shuffles int
}

// Check returns an error that describes the first violation of the contract, or nil. It must not be
// called in a bubble of testing/synctest.
func Check[C, R any](t *testing.T, s Subject[C, R]) error {
	t.Helper()
	if !slices.ContainsFunc(s.Requests, func(r Request) bool { return !r.IsRead }) {
		return errors.New("nothing to check: none of the requests is a write")
	}
	random := rand.New(rand.NewPCG(0, 0))

	// The very first copy is the only one that finds all global variables unused.
	given := &pass[C, R]{Subject: s, order: s.Requests, random: random}
	var f *finding
	hasGoroutines := leavesGoroutines(func() { f = given.record() })
	if f != nil {
		return f
	}
	if hasGoroutines {
		t.Log("the clock is not checked, because the machine runs goroutines of its own")
	}

	changesState := false
	for i := range 1 + s.Shuffles {
		p := &pass[C, R]{Subject: s, order: s.Requests, random: random, ownsClock: !hasGoroutines}
		if i > 0 {
			p.shuffle()
		}
		if f := p.check(t); f != nil {
			return f
		}
		changesState = changesState || p.changesState()
	}
	if f := given.run(variant[C, R]{cause: causeGlobal}); f != nil {
		return f
	}
	if !changesState {
		return errors.New("nothing to check: no request changes the snapshot; either no write\n" +
			"has an effect, or Snapshot omits it, as it may an unexported field")
	}
	if err := checkAsNode(s); err != nil {
		return errors.New("a node would keep its log:\n  " + strings.Join(wrapped(err), "\n  "))
	}
	return nil
}

// checkAsNode returns the error with which a node would fail the first or the last snapshot. The
// others only show whether the machine has an encoding of its own.
func checkAsNode[C, R any](s Subject[C, R]) error {
	machine := s.New()
	source, err := capture.Of(machine)
	if err != nil {
		return err
	}
	snapshot := func() error {
		_, err := source.Begin(false).Append(nil)
		return err
	}
	if err = snapshot(); err != nil {
		return err
	}
	for _, request := range s.Requests {
		if !request.IsRead {
			command, _ := s.Decode(bytes.Clone(request.Entry)) // it has been decoded before
			source.NoteApply()
			machine.Apply(command)
			err = snapshot()
		}
	}
	return err
}

// pass is one order of the requests, and what the first copy has made of it. A position in a pass
// is the number of requests that have been executed.
type pass[C, R any] struct {
	Subject[C, R]
	order      []Request
	isShuffled bool
	ownsClock  bool // the clock is virtual, and stands still unless a variant moves it
	random     *rand.Rand
	want       []observation // by position
}

func (p *pass[C, R]) shuffle() {
	p.order, p.isShuffled = slices.Repeat(p.order, 2), true
	p.random.Shuffle(len(p.order), func(i, j int) {
		p.order[i], p.order[j] = p.order[j], p.order[i]
	})
}

// onClock calls f, on a new virtual clock if the pass owns one.
func (p *pass[C, R]) onClock(t *testing.T, f func()) {
	if !p.ownsClock {
		f()
		return
	}
	synctest.Test(t, func(*testing.T) { f() })
}

// check runs the pass, and returns its first finding.
func (p *pass[C, R]) check(t *testing.T) (f *finding) {
	var suspect variant[C, R]
	p.onClock(t, func() {
		if f = p.record(); f != nil {
			return
		}
		for _, group := range p.variants() {
			if f, suspect = p.compare(group); f != nil {
				return
			}
		}
	})
	if f == nil || p.want == nil {
		return f // the first copy has no variation to suspect
	}
	return p.confirm(t, f, suspect)
}

// record runs the first copy.
func (p *pass[C, R]) record() *finding {
	first := &replica[C, R]{pass: p}
	if f := first.run(); f != nil {
		return f
	}
	p.want = first.seen
	return nil
}

// run runs a further copy.
func (p *pass[C, R]) run(v variant[C, R]) *finding {
	return (&replica[C, R]{pass: p, variant: v}).run()
}

// compare runs a copy for each variant, and returns the finding at the earliest position.
func (p *pass[C, R]) compare(variants []variant[C, R]) (earliest *finding, of variant[C, R]) {
	for _, v := range variants {
		f := p.run(v)
		if f != nil && (earliest == nil || f.position < earliest.position) {
			earliest, of = f, v
		}
	}
	return earliest, of
}

func (p *pass[C, R]) changesState() bool {
	differs := func(o observation) bool { return o.snapshot != p.want[0].snapshot }
	return slices.ContainsFunc(p.want, differs)
}
