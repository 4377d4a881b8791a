package oracletest

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/history"
)

// Run is a history of a counter or a set that converges. Its reads return an R, and its operations
// are in order of invocation.
type Run[R any] struct {
	history.History
	Adds   []Add
	Reads  []Read[R]
	Events int
}

// Add adds a delta or an element.
type Add struct {
	*history.Op
	Value int
}

// Read is a read with its result.
type Read[R any] struct {
	*history.Op
	Value R
}

// String lists the operations and the notes.
func (r *Run[R]) String() string {
	var b strings.Builder
	line := func(o *history.Op, what ...any) {
		fmt.Fprintln(&b, o.Invoked, o.Returned, o.Node, o.Phase, o.Outcome, what, o.Untimed)
	}
	for _, a := range r.Adds {
		line(a.Op, "add", a.Value)
	}
	for _, read := range r.Reads {
		line(read.Op, "read", read.Value, read.Code)
	}
	for _, n := range r.Notes {
		fmt.Fprintln(&b, n.Moment, n.F, string(n.Value))
	}
	return b.String() + r.Incomplete
}

// prefix returns the first events of a run, as the reader returns a file that is cut off.
func (r *Run[R]) prefix(events int) *Run[R] {
	p := &Run[R]{Header: r.Header, Incomplete: "cut off", Events: events}
	cut := func(o history.Op) *history.Op {
		if o.Returned.Index >= events {
			o.Outcome, o.Code, o.Returned.Index = history.Info, 0, events
		}
		return &o
	}
	for _, a := range r.Adds {
		if a.Invoked.Index < events {
			p.Adds = append(p.Adds, Add{cut(*a.Op), a.Value})
		}
	}
	for _, read := range r.Reads {
		if read.Invoked.Index < events {
			p.Reads = append(p.Reads, Read[R]{cut(*read.Op), read.Value})
		}
	}
	p.Notes = slices.DeleteFunc(slices.Clone(r.Notes),
		func(n history.Note) bool { return n.Index >= events })
	return p
}

// Served returns the successful reads.
func (r *Run[R]) Served() []Read[R] {
	return slices.DeleteFunc(slices.Clone(r.Reads),
		func(read Read[R]) bool { return read.Outcome != history.OK })
}

// Incarnation counts the kills of a node before a moment.
func (r *Run[R]) Incarnation(node string, at history.Moment) (kills int) {
	for _, n := range r.Notes {
		if n.Index < at.Index && strings.Contains(string(n.Value), node) {
			kills++
		}
	}
	return kills
}

// AllRespond reports whether each node that gets final reads serves one, if the run is complete.
func (r *Run[R]) AllRespond() bool {
	return r.Incomplete != "" || !slices.ContainsFunc(r.Reads, func(asked Read[R]) bool {
		return asked.Phase == history.Final && asked.Code != history.Stopped &&
			!slices.ContainsFunc(r.Reads, func(read Read[R]) bool {
				isServed := read.Outcome == history.OK
				return isServed && read.Phase == history.Final && read.Node == asked.Node
			})
	})
}

// Subject is the checker of a counter or a set, with the generator of its runs.
type Subject[R any] struct {
	Draw  func(*rand.Rand) *Run[R]
	Check func(*Run[R]) checker.Result
}

// Oracle judges one run.
type Oracle interface {
	// IsLegal reports whether an execution of the model explains the run.
	IsLegal() bool
	// MayPass reports whether the fault of an illegal run is invisible to the checker.
	MayPass() bool
	// ShowsConvergence reports whether a legal run must be valid, and not unknown.
	ShowsConvergence() bool
}

// Compare is the function Compare for runs, of which it cuts off one in five.
func (s Subject[R]) Compare(t *testing.T, name string, count int, oracle func(*Run[R]) Oracle) {
	t.Helper()
	Compare(t, name, count, func(draws *rand.Rand) Case {
		r := s.Draw(draws)
		if draws.IntN(5) == 0 {
			r = r.prefix(r.Events - draws.IntN(r.Events/3+1))
		}
		o := oracle(r)
		c := Case{Legal: o.IsLegal(), Strict: s.Check(r).Strict, History: r}
		if c.Strict.Verdict == checker.Invalid {
			return c
		}
		if isValid := c.Strict.Verdict == checker.Valid; c.Legal && isValid != o.ShowsConvergence() {
			t.Fatalf("a legal history is %s:\n%v", c.Strict.Verdict, r)
		}
		c.MayPass = !c.Legal && o.MayPass()
		return c
	})
}

// CheckPrefixes draws runs, and requires that no prefix of a valid one is invalid.
func (s Subject[R]) CheckPrefixes(t *testing.T, count uint64) {
	t.Helper()
	for seed := range count {
		r := s.Draw(rand.New(rand.NewPCG(seed, 0)))
		if s.Check(r).Strict.Verdict != checker.Valid {
			continue
		}
		for events := range r.Events {
			if found := s.Check(r.prefix(events)).Strict; found.Verdict == checker.Invalid {
				t.Fatalf("seed %d: the first %d events have %v:\n%v", seed, events, found.Counts, r)
			}
		}
	}
}
