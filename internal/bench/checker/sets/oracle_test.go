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
	served []drawnRead // the successful reads
	// isolates lets an incarnation of its own serve a read that is in progress during a kill.
	isolates bool
}

func (o oracle) IsLegal() bool {
	for element := range elementCount {
		if !o.canEnter(element) {
			return false
		}
	}
	isNoSet := func(r drawnRead) bool { return len(r.Value.Twice)+len(r.Value.Foreign) > 0 }
	return !slices.ContainsFunc(o.served, isNoSet) && o.AllRespond() && o.canAssign(nil)
}

func (o oracle) MayPass() bool {
	o.isolates = true
	return o.IsLegal()
}

// canEnter tries each moment for an element: just before each event, and after all, which is never.
func (o oracle) canEnter(element int) bool {
	for at := range o.Events + 1 {
		if o.fitsAdds(element, at) && o.fitsReads(element, at) {
			return true
		}
	}
	return false
}

func (o oracle) fitsAdds(element, at int) bool {
	for _, a := range o.Adds {
		if a.Value == element && a.Outcome == history.OK && a.Returned.Index < at {
			return false
		}
	}
	return at == o.Events || o.isOffered(element, at)
}

func (o oracle) isOffered(element, at int) bool {
	return slices.ContainsFunc(o.Adds, func(a oracletest.Add) bool {
		return a.Value == element && a.Outcome != history.Fail && a.Invoked.Index < at
	})
}

func (o oracle) fitsReads(element, at int) bool {
	for _, r := range o.served {
		has := r.Value.Elements.Has(element)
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
func (o oracle) appearsWith(element int, final drawnRead) bool {
	var first *history.Op
	for _, r := range o.served {
		isEarlier := first == nil || r.Returned.Index < first.Returned.Index
		if r.Value.Elements.Has(element) && isEarlier {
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
	first, last := o.Incarnation(r.Node, r.Invoked), o.Incarnation(r.Node, r.Returned)
	if o.isolates && first < last {
		first, last = -1-i, -1-i
	}
	for incarnation := first; incarnation <= last; incarnation++ {
		fits := true
		for j, earlier := range o.served[:i] {
			follows := earlier.Node == r.Node && incarnations[j] == incarnation &&
				earlier.Returned.Index < r.Invoked.Index
			for element := range earlier.Value.Elements.All() {
				fits = fits && (!follows || r.Value.Elements.Has(element))
			}
		}
		if fits && o.canAssign(append(incarnations, incarnation)) {
			return true
		}
	}
	return false
}

// ShowsConvergence reports whether a final read has followed an acknowledged add.
func (o oracle) ShowsConvergence() bool {
	return slices.ContainsFunc(o.served, func(r drawnRead) bool {
		return r.Phase == history.Final && slices.ContainsFunc(o.Adds, func(a oracletest.Add) bool {
			return a.Outcome == history.OK && a.Returned.Index < r.Invoked.Index
		})
	})
}

func TestOracle(t *testing.T) {
	t.Parallel()
	subject.Compare(t, "Sets", max(short.Runs(15_000), 1500), func(r *run) oracletest.Oracle {
		return oracle{run: r, served: r.Served()}
	})
}

func TestListedOperationsAreIllegal(t *testing.T) {
	t.Parallel()
	subject.CheckListed(t, oracletest.Unobliging,
		func(r *run) oracletest.Oracle { return oracle{run: r, served: r.Served()} })
}

func TestNoPrefixOfAValidHistoryIsInvalid(t *testing.T) {
	t.Parallel()
	subject.CheckPrefixes(t, short.Runs[uint64](6000))
}

// Without a final read, an element that the last read lacks may still be on its way.
func TestStrictRejectsWhatMaelstromRejects(t *testing.T) {
	t.Parallel()
	rejected := 0
	for seed := range uint64(2000) {
		drawn := drawRun(rand.New(rand.NewPCG(seed, 0)))
		r, served := check(drawn), drawn.Served()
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
