package counters_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/checker/counters"
	"maelraft/internal/bench/history"
	"maelraft/internal/testkit/short"
)

// op returns an operation that takes one millisecond.
func op(node string, phase history.Phase, outcome history.Outcome, from int) *history.Op {
	at := func(i int) history.Moment { return history.Moment{Index: i, Time: time.Duration(i) * time.Millisecond} }
	return &history.Op{Node: node, Phase: phase, Outcome: outcome, Invoked: at(from), Returned: at(from + 1)}
}

// The official verdict agrees with a naive set of all possible sums, as Maelstrom computes it.
func TestOfficialReading(t *testing.T) {
	t.Parallel()
	draws := rand.New(rand.NewPCG(1, 1))
	outcomes := []history.Outcome{history.OK, history.Fail, history.Info}
	for range max(short.Runs(200), 40) {
		var adds []counters.Add
		possible := map[int]bool{0: true}
		for i := range draws.IntN(8) {
			a := counters.Add{Op: op("n0", history.Load, outcomes[draws.IntN(3)], 2*i), Delta: draws.IntN(10) - 5}
			adds = append(adds, a)
			next := map[int]bool{}
			for sum := range possible {
				next[sum+a.Delta] = true
				if a.Outcome != history.OK {
					next[sum] = true
				}
			}
			possible = next
		}
		for value := -45; value <= 45; value++ {
			reads := []counters.Read{{Op: op("n0", history.Final, history.OK, 100), Value: value}}
			got := counters.Check(&history.History{}, adds, reads).Official.Verdict
			if (got == checker.Valid) != possible[value] {
				t.Fatalf("%d: %s, but possible are %v", value, got, possible)
			}
		}
	}
}

// Each case changes a small valid history so that it breaks at most one rule.
func TestStrictRules(t *testing.T) {
	t.Parallel()
	type parts struct {
		h     history.History
		adds  []counters.Add
		reads []counters.Read
	}
	end := func(p *parts, values ...int) { p.reads[2].Value, p.reads[3].Value = values[0], values[len(values)-1] }
	kill := history.Note{Index: 17, F: "start-kill", Value: []byte(`{"nodes":["n1"]}`)}
	for _, test := range []struct {
		name   string
		change func(*parts)
		want   string // anomalies and their descriptions
	}{
		{"valid", func(*parts) {}, ""},
		{"an add is missing", func(p *parts) { end(p, 1) }, counters.Lost + " [n0 ends with 1, which is 2 too low]"},
		{"an add counts twice", func(p *parts) { end(p, 5) }, counters.Twice + " [n0 ends with 5, which is 2 too high]"},
		{"between two sums, as a late node may be", func(p *parts) { p.adds[0].Delta = 8; p.reads[0].Value = 8; p.reads[1].Value = 10; end(p, 12) }, counters.WrongSum},
		{"the failed add counts", func(p *parts) { end(p, 103) }, counters.Twice + " [n0 ends with 103, which is 90 too high]"},
		{"out of all bounds", func(p *parts) { end(p, math.MinInt) }, counters.Lost},
		{"out of all bounds above", func(p *parts) { end(p, math.MaxInt) }, counters.Twice},
		{"a negative delta", func(p *parts) { p.adds[0].Delta = -1; p.reads[0].Value = -1; p.reads[1].Value = 0; end(p, 2) }, counters.WrongSum + " [n0 ends with 2, which is 1 too high]"},
		{"different final values", func(p *parts) { end(p, 3, 13) }, counters.Disagree + " [n0 ends with 3 n1 ends with 13]"},
		{"more than was added", func(p *parts) { p.reads[0].Value = 4 }, counters.OutOfReach + " [n0 returned 4 at 9ms, when only 0 to 3 was possible]"},
		{"a decrease", func(p *parts) { p.reads[1].Value = 3; p.adds[0].Outcome = history.Info; end(p, 2) }, counters.Fell + " [n1 returned 3 at 11ms, then 2 at 23ms]"},
		{"a kill undoes an unknown add that was read", func(p *parts) {
			p.reads[1] = counters.Read{Op: op("n1", history.Load, history.OK, 15), Value: 13}
			p.h.Notes = []history.Note{kill}
		}, counters.Lost + " [n1 returned 13 at 16ms, which needs 10 from unacknowledged adds " +
			"n0 ends with 3 instead of at least 13]"},
		{"an unknown decrement was read, and is undone", func(p *parts) {
			p.adds[2].Delta = -10
			p.reads[1] = counters.Read{Op: op("n1", history.Load, history.OK, 15), Value: -7}
		}, counters.WrongSum + " [n1 returned -7 at 16ms, which needs -7 from unacknowledged adds " +
			"n0 ends with 3 instead of at most -4]"},
		{"the first of a node's two final reads is stale", func(p *parts) {
			p.reads = append(p.reads,
				counters.Read{Op: op("n1", history.Final, history.OK, 18), Value: 1})
		}, counters.Lost + " [n1 ends with 1, which is 2 too low]"},
		{"a node's two final reads differ", func(p *parts) {
			p.reads = append(p.reads,
				counters.Read{Op: op("n1", history.Final, history.OK, 18), Value: 3})
			end(p, 13)
		}, counters.Disagree + " [n1 ends with 3 n0 ends with 13]"},
		{"a node's first final read lacks an add that an earlier one has", func(p *parts) {
			p.reads[3].Op = op("n1", history.Final, history.OK, 9000)
			p.reads = append(p.reads,
				counters.Read{Op: op("n1", history.Final, history.OK, 5000), Value: 3})
			end(p, 13)
		}, counters.Disagree + " [n0 ends with 13 n1 ends with 3]"},
		{"a later final read trades one unknown add for another", func(p *parts) {
			p.adds[3].Outcome = history.Info
			p.reads[3].Op = op("n1", history.Final, history.OK, 5000)
			end(p, 13, 103)
		}, counters.Disagree + " [n0 ends with 13 n1 ends with 103]"},
		{"a node that the header omits", func(p *parts) {
			p.h.Nodes = p.h.Nodes[:1]
			end(p, 3, 0)
		}, counters.Lost + " [n1 ends with 0, which is 3 too low]"},
	} {
		p := parts{
			h: history.History{Header: history.Header{Nodes: []string{"n0", "n1"}}},
			adds: []counters.Add{
				{Op: op("n0", history.Load, history.OK, 0), Delta: 1},
				{Op: op("n0", history.Load, history.OK, 2), Delta: 2},
				{Op: op("n1", history.Load, history.Info, 12), Delta: 10},
				{Op: op("n1", history.Load, history.Fail, 14), Delta: 100},
			},
			reads: []counters.Read{
				{Op: op("n0", history.Load, history.OK, 8), Value: 1},
				{Op: op("n1", history.Load, history.OK, 10), Value: 0},
				{Op: op("n0", history.Final, history.OK, 20), Value: 3},
				{Op: op("n1", history.Final, history.OK, 22), Value: 3},
			},
		}
		test.change(&p)
		r := counters.Check(&p.h, p.adds, p.reads).Strict
		var got []string
		for _, a := range r.Anomalies {
			got = append(got, fmt.Sprint(a.Name, " ", a.Story))
		}
		if !strings.HasPrefix(strings.Join(got, "; "), test.want) || (r.Verdict == checker.Valid) != (test.want == "") {
			t.Errorf("%s: %s, %s; want %s", test.name, r.Verdict, strings.Join(got, "; "), test.want)
		}
	}
}

// Huge deltas in a file must neither exhaust memory nor overflow into an anomaly.
func TestGiantDeltas(t *testing.T) {
	t.Parallel()
	for delta, want := range map[int]checker.Verdict{
		math.MaxInt / 4: checker.Valid, math.MaxInt: checker.Unknown, math.MinInt: checker.Unknown,
	} {
		h := &history.History{Nodes: []string{"n0"}}
		adds := []counters.Add{
			{Op: op("n0", history.Load, history.Info, 0), Delta: delta}, {Op: op("n0", history.Load, history.Info, 2), Delta: delta},
		}
		reads := []counters.Read{{Op: op("n0", history.Final, history.OK, 4), Value: delta}}
		if r := counters.Check(h, adds, reads).Strict; r.Verdict != want {
			t.Errorf("delta %d: %+v, want %s", delta, r, want)
		}
	}
}

func TestTooManySumsToListStillHaveBounds(t *testing.T) {
	t.Parallel()
	adds := []counters.Add{{Op: op("n0", history.Load, history.Info, 0), Delta: 1 << 28}}
	for _, value := range []int{-1, 1<<28 + 1} {
		reads := []counters.Read{{Op: op("n0", history.Final, history.OK, 2), Value: value}}
		if r := counters.Check(&history.History{}, adds, reads); r.Official.Verdict != checker.Invalid {
			t.Errorf("%d: %+v", value, r.Official)
		}
	}
}

func TestLossLeadsWithItsSize(t *testing.T) {
	t.Parallel()
	adds := []counters.Add{{Op: op("n0", history.Load, history.OK, 0), Delta: 5}}
	reads := []counters.Read{
		{Op: op("n0", history.Final, history.OK, 2), Value: 6},
		{Op: op("n1", history.Final, history.OK, 4), Value: 2},
		{Op: op("n2", history.Final, history.OK, 6), Value: 5},
	}
	h := &history.History{Nodes: []string{"n0", "n1", "n2"}}
	all := counters.Check(h, adds, reads).Strict.Anomalies
	if !strings.Contains(all[0].Meaning, "lacks 3 of 5") {
		t.Errorf("the first anomaly is %+v", all[0])
	}
	a := all[2]
	if a.Name != counters.Disagree || !slices.Equal(a.Offenders(), history.Ops(reads[:2])) {
		t.Errorf("the wrong reads are not blamed: %+v", a)
	}
}

func TestNoFinalReadIsTheCause(t *testing.T) {
	h := &history.History{Nodes: []string{"n0"}}
	adds := []counters.Add{{Op: &history.Op{Node: "n0", Outcome: history.OK}, Delta: 1}}
	r := counters.Check(h, adds, nil).Strict
	if r.Verdict != checker.Unknown || len(r.Doubts) != 1 {
		t.Errorf("%+v", r)
	}
}

// The time to compare final reads in pairs is quadratic, so only 1000 of them are compared.
func TestFinalReadsAreComparedUpToALimit(t *testing.T) {
	t.Parallel()
	h := &history.History{Nodes: []string{"n0", "n1"}}
	adds := []counters.Add{
		{Op: op("n0", history.Load, history.Info, 0), Delta: 1},
		{Op: op("n0", history.Load, history.Info, 2), Delta: -1},
	}
	for odd, want := range map[int]checker.Verdict{998: checker.Invalid, 999: checker.Valid} {
		var reads []counters.Read
		for i := range 1100 {
			o := op(h.Nodes[min(i, 1)], history.Final, history.OK, 4+2*i)
			o.Invoked.Time, o.Returned.Time = time.Second, time.Second
			reads = append(reads, counters.Read{Op: o})
		}
		reads[odd].Value = 1
		if got := counters.Check(h, adds, reads).Strict.Verdict; got != want {
			t.Errorf("read %d differs: %s, want %s", odd, got, want)
		}
	}
}
