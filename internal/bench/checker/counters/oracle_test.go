package counters_test

// The model of a counter that converges:
//
//   - An acknowledged add takes effect once, while it is in progress. One of unknown outcome takes
//     effect at any time after its invocation, or never. A failed one never does.
//   - A read returns the sum of some of the adds that have taken effect before it returns.
//   - One incarnation of a node serves the read. Its later reads include at least the same adds.
//   - Final reads follow all adds. Each includes every add that takes effect at most 100 ms after
//     it began. Without times, an add can take effect among the final reads only for the reads that
//     begin later, and only the final reads that have returned may lack it.
//   - In a complete history, a node that gets final reads serves one.

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/checker/oracletest"
	"maelraft/internal/bench/history"
	"maelraft/internal/testkit/short"
)

// oracle searches for an execution of the model that explains a run.
type oracle struct {
	*run
	served []drawnRead // the successful reads that it must explain
	// isWeak lets a read include a part of an add. It also lets an incarnation of its own serve a
	// read that is in progress during a kill, or that returns after a negative add was invoked.
	isWeak bool
}

func (o oracle) IsLegal() bool { return o.AllRespond() && o.canAssign(nil) }

// MayPass reports whether each final read is legal by itself, and each pair of reads weakly legal.
func (o oracle) MayPass() bool {
	for i, r := range o.served {
		alone := oracle{run: o.run, served: []drawnRead{r}, isWeak: r.Phase != history.Final}
		if !alone.canAssign(nil) {
			return false
		}
		for _, earlier := range o.served[:i] {
			pair := oracle{run: o.run, served: []drawnRead{earlier, r}, isWeak: true}
			if !pair.canAssign(nil) {
				return false
			}
		}
	}
	return o.AllRespond()
}

// canAssign tries each incarnation for each read after those that have one.
func (o oracle) canAssign(incarnations []int) bool {
	i := len(incarnations)
	if i == len(o.served) {
		return o.canSum(incarnations)
	}
	r := o.served[i]
	first, last := o.Incarnation(r.Node, r.Invoked), o.Incarnation(r.Node, r.Returned)
	followsDecrement := slices.ContainsFunc(o.Adds, func(a oracletest.Add) bool {
		return a.Value < 0 && a.Outcome != history.Fail && a.Invoked.Index < r.Returned.Index
	})
	if o.isWeak && (first < last || followsDecrement) {
		first, last = -1-i, -1-i
	}
	for incarnation := first; incarnation <= last; incarnation++ {
		if o.canAssign(append(incarnations, incarnation)) {
			return true
		}
	}
	return false
}

// readSet has a bit for each served read.
type readSet uint

// term is a delta, with each set of reads that can be the ones that include it.
type term struct {
	delta   int
	choices []readSet
}

// canSum reports whether some choice for each add gives every read its value.
func (o oracle) canSum(incarnations []int) bool {
	var terms []term
	for _, a := range o.Adds {
		if a.Outcome == history.Fail || a.Value == 0 {
			continue
		}
		parts := 1
		if o.isWeak {
			parts = max(a.Value, -a.Value)
		}
		one := term{a.Value / parts, o.choices(a, incarnations)}
		terms = append(terms, slices.Repeat([]term{one}, parts)...)
	}
	var values []int
	for _, r := range o.served {
		values = append(values, r.Value)
	}
	return explains(terms, values, map[string]bool{})
}

// explains reports whether the terms can sum to the values. tried holds the dead ends.
func explains(terms []term, values []int, tried map[string]bool) bool {
	least, most := 0, 0
	for _, t := range terms {
		least, most = least+min(t.delta, 0), most+max(t.delta, 0)
	}
	if slices.ContainsFunc(values, func(v int) bool { return v < least || v > most }) {
		return false
	}
	state := fmt.Sprint(len(terms), values)
	if len(terms) == 0 || tried[state] {
		return len(terms) == 0
	}
	tried[state] = true
	return slices.ContainsFunc(terms[0].choices, func(including readSet) bool {
		rest := slices.Clone(values)
		for i := range rest {
			rest[i] -= terms[0].delta * int(including>>i&1)
		}
		return explains(terms[1:], rest, tried)
	})
}

// choices tries each moment for an add, and each set of the reads that may then include it.
func (o oracle) choices(a oracletest.Add, incarnations []int) (all []readSet) {
	moments := []history.Moment{a.Returned, {Index: o.Events + 1, Time: time.Hour}} // or never
	for _, r := range o.Reads {
		moments = append(moments, r.Invoked, r.Returned)
	}
	for _, at := range moments {
		if at.Index < a.Invoked.Index || a.Outcome == history.OK && at.Index > a.Returned.Index {
			continue
		}
		may, must := o.readersAt(at)
		for including := range may + 1 {
			fits := including&^may == 0 && must&^including == 0
			if fits && !slices.Contains(all, including) && o.isKept(including, incarnations) {
				all = append(all, including)
			}
		}
	}
	return all
}

// readersAt returns the reads that may and must include an add that takes effect just before the
// event at a moment.
func (o oracle) readersAt(at history.Moment) (may, must readSet) {
	isLate := slices.ContainsFunc(o.Reads, func(r drawnRead) bool {
		return r.Phase == history.Final && r.Invoked.Index < at.Index
	})
	for i, r := range o.served {
		until, isDue := r.Returned, at.Time <= r.Invoked.Time+100*time.Millisecond
		if r.Untimed {
			isDue = at.Index <= r.Returned.Index
		}
		if r.Untimed && isLate {
			until = r.Invoked
		}
		if at.Index <= until.Index {
			may |= 1 << i
		}
		if r.Phase == history.Final && isDue {
			must |= 1 << i
		}
	}
	return may, must
}

// isKept reports whether no incarnation forgets an add that these reads include.
func (o oracle) isKept(including readSet, incarnations []int) bool {
	for i, r := range o.served {
		for j, earlier := range o.served[:i] {
			follows := earlier.Node == r.Node && incarnations[j] == incarnations[i] &&
				earlier.Returned.Index < r.Invoked.Index
			if follows && including>>j&1 > including>>i&1 {
				return false
			}
		}
	}
	return true
}

// ShowsConvergence reports whether the run has a final read, and an add that did not fail.
func (o oracle) ShowsConvergence() bool {
	isFinal := func(r drawnRead) bool { return r.Phase == history.Final }
	mayCount := func(a oracletest.Add) bool { return a.Outcome != history.Fail }
	return slices.ContainsFunc(o.served, isFinal) && slices.ContainsFunc(o.Adds, mayCount)
}

func TestOracle(t *testing.T) {
	t.Parallel()
	subject.Compare(t, "Counters", max(short.Runs(15_000), 3000), func(r *run) oracletest.Oracle {
		return oracle{run: r, served: r.Served()}
	})
}

// A read of a counter needs all adds as they are.
func TestListedOperationsAreIllegal(t *testing.T) {
	t.Parallel()
	subject.CheckListed(t, func(add *history.Op) *history.Op { return add },
		func(r *run) oracletest.Oracle { return oracle{run: r, served: r.Served()} })
}

func TestNoPrefixOfAValidHistoryIsInvalid(t *testing.T) {
	t.Parallel()
	subject.CheckPrefixes(t, short.Runs[uint64](10_000))
}

func TestStrictRejectsWhatMaelstromRejects(t *testing.T) {
	t.Parallel()
	rejected := 0
	for seed := range uint64(2000) {
		r := check(drawRun(rand.New(rand.NewPCG(seed, 0))))
		if r.Official.Verdict != checker.Invalid {
			continue
		}
		if rejected++; r.Strict.Verdict != checker.Invalid {
			t.Fatalf("seed %d: %v, but strictly %s",
				seed, r.Official.Anomalies[0].Story, r.Strict.Verdict)
		}
	}
	if rejected < 100 {
		t.Errorf("Maelstrom rejects only %d runs", rejected)
	}
}
