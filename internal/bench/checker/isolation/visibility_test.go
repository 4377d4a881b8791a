package isolation_test

import (
	"cmp"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/checker/isolation"
	"maelraft/internal/testkit/short"
)

// Each history violates the model that defines an anomaly, and no model that allows it. Elle
// accepts it under that model. The random histories of the oracle have these shapes too rarely.
func TestAnomaliesOfVisibility(t *testing.T) {
	for _, test := range []struct {
		want         string
		model        isolation.Model
		transactions transactions
		last         map[int]int
		story        string // a part of it
	}{
		{"vanished-write", "monotonic-atomic-view", transactions{
			txn(0, 9, w(1, 1), w(2, 1)), txn(1, 9, r(2, 1), w(1, 2), w(2, 2)),
			txn(2, 9, r(2, 2), r(1, 1)),
		}, nil, "T2 came before T1: both wrote to key 1, and T3, which depends on T2, read the 1 of T1"},
		{"fractured-read", "read-atomic", transactions{
			txn(0, 9, app(1, 1), app(2, 1)), txn(1, 9, app(1, 2)), txn(2, 9, r(2), r(1, 1, 2)),
		}, nil, "T2 came before T1: it read key 2, and the 1 that T1 appended was not there"},
		{"fractured-read", "read-atomic", transactions{
			txn(0, 9, w(1, 1), w(2, 1)), txn(1, 9, w(1, 2), w(3, 2)),
			txn(2, 9, r(1, 1), r(3, 2)), txn(3, 9, r(1, 2), r(2, 1)),
		}, nil, "both wrote to key 1"},
		{"fractured-read", "read-atomic", transactions{
			txn(0, 9, r(1, 1), r(2, 2)), txn(1, 9, w(1, 1), w(2, 1)),
			txn(2, 9, r(2, 1), w(1, 2), w(2, 2)),
		}, nil, "that T1 wrote\nT2 came before T3: T3 read the 2 in key 2 that T2 wrote\nT2 came"},
		{"causality-violation", "causal-cerone", transactions{
			txn(0, 9, w(1, 1)), txn(1, 9, r(1, 1), w(2, 1)), txn(2, 9, r(2, 1), r(1)),
		}, nil, "T2 came before T3: T3 read the 1 in key 2 that T2 wrote"},
		{"long-fork", "prefix", transactions{
			txn(0, 9, app(1, 1), app(2, 1)), txn(1, 9, app(1, 2), app(3, 1)),
			txn(2, 9, r(3, 1), r(2)), txn(3, 9, r(1, 1, 2)),
		}, nil, "it appended to key 1, and only then"},
		{"long-fork", "prefix", transactions{ // each reader sees another's append beside its own
			txn(0, 9, app(1, 1)), txn(1, 9, app(2, 1)),
			txn(2, 9, app(1, 2), r(1, 1, 2), r(2)), txn(3, 9, app(2, 2), r(2, 1, 2), r(1)),
		}, nil, "read the 1 in key 1"},
		{isolation.LostUpdate, "cursor-stability", transactions{
			txn(0, 9, app(1, 1)), txn(1, 9, r(1), app(1, 2)), txn(2, 9, r(1, 1, 2)),
		}, nil, "it read key 1, and the 1 that T1 appended was not there"},
		{"write-conflict", "update-atomic", transactions{
			txn(0, 9, app(1, 1), app(2, 1)), txn(1, 9, app(1, 2)), txn(2, 9, r(2), app(1, 3)),
			txn(3, 9, r(1, 1, 2, 3)),
		}, nil, "T1 came before T2: it appended to key 1, and only then T2 appended 3"},
		{"write-conflict", "update-atomic", transactions{
			txn(0, 9, w(1, 1), w(2, 1)), txn(1, 9, r(2), w(1, 2)),
		}, map[int]int{1: 2}, "both wrote to key 1, and the final value is the 2 of T2"},
		{"indirect-conflict", "parallel-snapshot-isolation", transactions{
			txn(0, 9, app(1, 1)), txn(1, 9, r(1, 1), app(2, 1)), txn(2, 9, r(1), app(2, 2)),
			txn(3, 9, r(2, 1, 2)),
		}, nil, "T2 came before T3: it appended to key 2, and only then T3 appended 2"},
	} {
		c := isolation.Checker{Models: []isolation.Model{test.model}, Last: test.last}
		got := c.Check(test.transactions)
		if got.Counts[test.want] != 1 || len(got.Counts) != 1 {
			t.Fatalf("%s: %v", test.want, got.Counts)
		}
		if story := strings.Join(got.Anomalies[0].Story.Strings(), "\n"); !strings.Contains(story, test.story) {
			t.Errorf("%s:\n%s", test.want, story)
		}
		if arrows := got.Anomalies[0].Arrows; len(arrows) > len(test.transactions) {
			t.Errorf("%s has needless arrows: %v", test.want, arrows)
		}
		elle := isolation.Checker{Models: c.Models, LikeElle: true}.Check(test.transactions)
		if elle.Verdict != checker.Valid {
			t.Errorf("%s: Elle finds %v", test.want, elle.Counts)
		}
		for _, model := range isolation.Models() {
			c.Models[0] = model
			if rejected := c.Check(test.transactions).Verdict == checker.Invalid; !rejected &&
				model.Forbids(test.want) {
				t.Errorf("%s allows %s", model, test.want)
			}
		}
		strongest := classify(c, test.transactions).Strongest
		if slices.ContainsFunc(strongest, func(m isolation.Model) bool { return m.Forbids(test.want) }) {
			t.Errorf("%s: the history satisfies %v", test.want, strongest)
		}
	}
}

// causalHistory simulates replicas of registers that exchange their whole states now and then. The
// write with the higher Lamport timestamp wins, so the order of writes is not that of real time.
// Each key is replaced after some micro-operations, or never if that number is 0.
func causalHistory(count, lifetime int) (all transactions) {
	type entry struct{ value, stamp int }
	const replicas, keys = 5, 10
	draws := rand.New(rand.NewPCG(1, 2))
	var states [replicas][keys]entry
	var clocks [replicas]int
	for n, first, written := 0, 0, 0; n < count; n++ {
		at, from := draws.IntN(replicas), draws.IntN(replicas)
		if lifetime > 0 && written/(keys*lifetime) > first/keys {
			first, states = first+keys, [replicas][keys]entry{}
		}
		if draws.IntN(3) == 0 {
			clocks[at] = max(clocks[at], clocks[from])
			for key, e := range states[from] {
				states[at][key] = slices.MaxFunc([]entry{e, states[at][key]}, func(a, b entry) int {
					return cmp.Compare(a.stamp, b.stamp)
				})
			}
		}
		clocks[at]++
		var ops []isolation.MicroOp
		for range 1 + draws.IntN(4) {
			key := draws.IntN(keys)
			written++
			switch e := states[at][key]; {
			case draws.IntN(2) == 0:
				states[at][key] = entry{written, clocks[at]*replicas + at}
				ops = append(ops, w(first+key, written))
			case e.value == 0:
				ops = append(ops, null(first+key))
			default:
				ops = append(ops, single(first+key, e.value))
			}
		}
		all = append(all, txn(2*n, 2*n+1, ops...))
	}
	return all
}

// The budget suffices for a causal store, even if its keys are never replaced.
func TestCausalStoreIsValid(t *testing.T) {
	for _, lifetime := range []int{32, 0} {
		all := causalHistory(cmp.Or(*sizeFlag, max(short.Runs(20_000), 4000)), lifetime)
		got := classify(isolation.Checker{}, all).Strongest
		if !slices.Equal(got, []isolation.Model{"causal-cerone"}) {
			t.Errorf("with a lifetime of %d, the history satisfies %v", lifetime, got)
		}
	}
}

// spendsBudget is why a short run has few checks that reach the limit of visibility.
const spendsBudget = "each search spends a budget of ten million steps"

// staleChain returns a long chain of transactions that all miss the first write, so that each
// search covers the whole chain.
func staleChain() transactions {
	all := transactions{txn(0, 9, w(0, 1)), txn(0, 9, w(1, 1))}
	for key := 1; key < 3500; key++ {
		all = append(all, txn(0, 9, null(0), single(key, 1), w(key+1, 1)))
	}
	return append(all, txn(0, 9, null(0))) // the last search is short
}

// A lost update leaves only models that depend on the search.
func TestClassificationAtLimitOfVisibility(t *testing.T) {
	lostUpdate := transactions{txn(0, 9, null(-1), w(-1, 1)), txn(0, 9, null(-1), w(-1, 2))}
	got := classify(isolation.Checker{}, slices.Concat(staleChain(), lostUpdate))
	if got.IsExact || !slices.Equal(got.Strongest, []isolation.Model{"read-atomic"}) {
		t.Errorf("the history satisfies %v, exactly: %v", got.Strongest, got.IsExact)
	}
}

// At the limit, only a model that has no other search is unknown.
func TestVisibilityLimit(t *testing.T) {
	short.Skip(t, spendsBudget)
	all := staleChain()
	want := map[isolation.Model]checker.Verdict{
		"read-atomic": checker.Valid, "causal-cerone": checker.Unknown,
		isolation.Serializable: checker.Valid,
	}
	for _, model := range slices.Sorted(maps.Keys(want)) {
		got := isolation.Checker{Models: []isolation.Model{model}}.Check(all)
		if got.Verdict != want[model] {
			t.Errorf("%s: %s %v", model, got.Verdict, got.Counts)
		}
	}
	// Two readers that depend on different writers of key -1 each read the other's value.
	violation := transactions{
		txn(0, 9, w(-1, 1)), txn(0, 9, single(-1, 1), w(-2, 1)),
		txn(0, 9, w(-1, 2)), txn(0, 9, single(-1, 2), w(-3, 1)),
		txn(0, 9, single(-2, 1), single(-1, 2)), txn(0, 9, single(-3, 1), single(-1, 1)),
	}
	c := isolation.Checker{Models: []isolation.Model{"causal-cerone"}}
	if got := c.Check(slices.Concat(all, violation)); got.Counts["causality-violation"] != 1 {
		t.Errorf("after the budget is spent: %s %v", got.Verdict, got.Counts)
	}
}

// Each transaction of a chain reads two keys of the one before it, so the paths double with each.
func TestSearchVisitsTransactionOnce(t *testing.T) {
	all := transactions{txn(0, 9, w(0, 1)), txn(0, 9, w(2, 1), w(3, 1))}
	for key := 2; key < 48; key += 2 {
		all = append(all,
			txn(0, 9, null(0), single(key, 1), single(key+1, 1), w(key+2, 1), w(key+3, 1)))
	}
	got := isolation.Checker{Models: []isolation.Model{"causal-cerone"}}.Check(all)
	if got.Verdict != checker.Valid {
		t.Errorf("%s %v", got.Verdict, got.Doubts)
	}
}

// Each transaction of a long chain misses only a recent write, so each search can end early.
func TestSearchEndsAtOldestMissedWrite(t *testing.T) {
	all := transactions{txn(0, 9, w(1, 1))}
	for key := 1; key < 5000; key++ {
		all = append(all,
			txn(0, 9, w(-key, 1)), txn(0, 9, null(-key), single(key, 1), w(key+1, 1)))
	}
	got := isolation.Checker{Models: []isolation.Model{"causal-cerone"}}.Check(all)
	if got.Verdict != checker.Valid {
		t.Errorf("%s %v", got.Verdict, got.Doubts)
	}
}
