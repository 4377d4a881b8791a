package sets_test

// The model of a grow-only set that converges:
//
//   - An element enters the set at one moment, or never. That moment follows the invocation of an
//     add of it that did not fail, and precedes each acknowledgement of it.
//   - A read returns some of the elements that have entered before it returns, each once.
//   - One incarnation of a node serves the read. Its later reads return at least the same.
//   - A final read returns all elements that have entered before it is invoked. An element that a
//     client has already offered then, and that appears simultaneously, counts as one of those.
//   - In a complete history, a node that gets final reads serves one.

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/checker/oracletest"
	"maelraft/internal/bench/checker/sets"
	"maelraft/internal/bench/history"
	"maelraft/internal/testkit/short"
)

// oracle searches for an execution of the model that explains a run.
type oracle struct {
	*run
	served []sets.Read // the successful reads
	// isolates lets an incarnation of its own serve a read that is in progress during a kill.
	isolates bool
}

func newOracle(r *run) oracle {
	return oracle{run: r, served: slices.DeleteFunc(slices.Clone(r.reads),
		func(read sets.Read) bool { return read.Outcome != history.OK })}
}

func (o oracle) isLegal() bool {
	for element := range elementCount {
		if !o.canEnter(element) {
			return false
		}
	}
	isNoSet := func(r sets.Read) bool { return len(r.Twice)+len(r.Foreign) > 0 }
	return !slices.ContainsFunc(o.served, isNoSet) && o.allRespond() && o.canAssign(nil)
}

// canEnter tries each moment for an element: just before each event, and after all, which is never.
func (o oracle) canEnter(element int) bool {
	for at := range o.events + 1 {
		if o.fitsAdds(element, at) && o.fitsReads(element, at) {
			return true
		}
	}
	return false
}

func (o oracle) fitsAdds(element, at int) bool {
	for _, a := range o.adds {
		if a.Element == element && a.Outcome == history.OK && a.Returned.Index < at {
			return false
		}
	}
	return at == o.events || o.isOffered(element, at)
}

func (o oracle) isOffered(element, at int) bool {
	return slices.ContainsFunc(o.adds, func(a sets.Add) bool {
		return a.Element == element && a.Outcome != history.Fail && a.Invoked.Index < at
	})
}

func (o oracle) fitsReads(element, at int) bool {
	for _, r := range o.served {
		has := r.Elements.Has(element)
		if has && r.Returned.Index < at {
			return false
		}
		if !has && r.Phase == history.Final &&
			(at <= r.Invoked.Index || o.appearsWith(element, r)) {
			return false
		}
	}
	return true
}

// appearsWith reports whether an offered element first appears at most 100 ms after a final read
// began. Without times, the read in which it appears must begin before the final one returns.
func (o oracle) appearsWith(element int, final sets.Read) bool {
	var first *history.Op
	for _, r := range o.served {
		if r.Elements.Has(element) && (first == nil || r.Returned.Index < first.Returned.Index) {
			first = r.Op
		}
	}
	switch {
	case first == nil || !o.isOffered(element, final.Invoked.Index):
		return false
	case final.Untimed:
		return first.Invoked.Index < final.Returned.Index
	}
	return first.Returned.Time-final.Invoked.Time <= 100*time.Millisecond
}

// canAssign tries each incarnation for each read after those that have one.
func (o oracle) canAssign(incarnations []int) bool {
	i := len(incarnations)
	if i == len(o.served) {
		return true
	}
	r := o.served[i]
	first, last := o.incarnation(r.Node, r.Invoked), o.incarnation(r.Node, r.Returned)
	if o.isolates && first < last {
		first, last = -1-i, -1-i
	}
	for incarnation := first; incarnation <= last; incarnation++ {
		fits := true
		for j, earlier := range o.served[:i] {
			follows := earlier.Node == r.Node && incarnations[j] == incarnation &&
				earlier.Returned.Index < r.Invoked.Index
			for element := range earlier.Elements.All() {
				fits = fits && (!follows || r.Elements.Has(element))
			}
		}
		if fits && o.canAssign(append(incarnations, incarnation)) {
			return true
		}
	}
	return false
}

// incarnation counts the kills of a node before a moment.
func (o oracle) incarnation(node string, at history.Moment) (kills int) {
	for _, n := range o.Notes {
		if n.Index < at.Index && strings.Contains(string(n.Value), node) {
			kills++
		}
	}
	return kills
}

func (o oracle) allRespond() bool {
	return o.Incomplete != "" || !slices.ContainsFunc(o.reads, func(asked sets.Read) bool {
		return asked.Phase == history.Final && asked.Code != history.Stopped &&
			!slices.ContainsFunc(o.served, func(r sets.Read) bool {
				return r.Phase == history.Final && r.Node == asked.Node
			})
	})
}

// showsConvergence reports whether a final read has followed an acknowledged add.
func (o oracle) showsConvergence() bool {
	return slices.ContainsFunc(o.served, func(r sets.Read) bool {
		return r.Phase == history.Final && slices.ContainsFunc(o.adds, func(a sets.Add) bool {
			return a.Outcome == history.OK && a.Returned.Index < r.Invoked.Index
		})
	})
}

func TestOracle(t *testing.T) {
	t.Parallel()
	count := max(short.Runs(15_000), 3000)
	oracletest.Compare(t, "Sets", count, func(draws *rand.Rand) oracletest.Case {
		r := drawRun(draws)
		if draws.IntN(5) == 0 {
			r = r.prefix(r.events - draws.IntN(r.events/3+1))
		}
		o := newOracle(r)
		c := oracletest.Case{Legal: o.isLegal(), Strict: r.check().Strict, History: r}
		isValid := c.Strict.Verdict == checker.Valid
		if c.Legal && c.Strict.Verdict != checker.Invalid && isValid != o.showsConvergence() {
			t.Fatalf("a legal history is %s:\n%v", c.Strict.Verdict, r)
		}
		o.isolates = true
		c.MayPass = o.isLegal()
		return c
	})
}

func TestNoPrefixOfAValidHistoryIsInvalid(t *testing.T) {
	t.Parallel()
	for seed := range short.Runs[uint64](6000) {
		r := drawRun(rand.New(rand.NewPCG(seed, 0)))
		if r.check().Strict.Verdict != checker.Valid {
			continue
		}
		for events := range r.events {
			if found := r.prefix(events).check().Strict; found.Verdict == checker.Invalid {
				t.Fatalf("seed %d: the first %d events have %v:\n%v", seed, events, found.Counts, r)
			}
		}
	}
}

// Without a final read, an element that the last read lacks may still be on its way.
func TestStrictRejectsWhatMaelstromRejects(t *testing.T) {
	t.Parallel()
	rejected := 0
	for seed := range uint64(2000) {
		drawn := drawRun(rand.New(rand.NewPCG(seed, 0)))
		r, served := drawn.check(), newOracle(drawn).served
		if r.Official.Verdict != checker.Invalid || served[len(served)-1].Phase != history.Final {
			continue
		}
		hasPhantom := r.Strict.Counts[sets.Phantom] > 0 // Maelstrom can also lose a failed add
		if rejected++; !hasPhantom && r.Strict.Counts[sets.Lost] < r.Official.Counts[sets.Lost] {
			t.Fatalf("seed %d: official %v, strict %v", seed, r.Official.Counts, r.Strict.Counts)
		}
	}
	if rejected < 50 {
		t.Errorf("Maelstrom rejects only %d runs", rejected)
	}
}
