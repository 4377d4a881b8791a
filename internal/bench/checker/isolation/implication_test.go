package isolation_test

import (
	"math/rand/v2"
	"slices"
	"testing"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/checker/isolation"
	"maelraft/internal/bench/history"
	"maelraft/internal/testkit/short"
)

// damage changes the outcome of a transaction, or the result of one of its reads.
func damage(all transactions, registers bool, draws *rand.Rand) {
	t := all[draws.IntN(len(all))]
	m := &t.MicroOps[draws.IntN(len(t.MicroOps))]
	if isWrite(*m) || t.Outcome != history.OK {
		t.Outcome = []history.Outcome{history.Fail, history.Info}[draws.IntN(2)]
		return
	}
	var values []int
	for _, other := range all {
		for _, w := range other.MicroOps {
			if isWrite(w) && w.Key == m.Key && draws.IntN(2) == 0 {
				values = append(values, w.Value.(int))
			}
		}
	}
	if draws.IntN(2) == 0 {
		slices.Reverse(values)
	}
	if registers {
		values = values[:min(len(values), 1)]
	}
	m.Value = values
}

// hasUncertainOrder reports whether the reads of lists may show orders that are no version order.
// Under read-uncommitted, Elle orders the appends by the longest read all the same.
func hasUncertainOrder(all transactions) bool {
	mayHaveAborted := func(t isolation.Transaction) bool { return t.Outcome != history.OK }
	found := isolation.Checker{Models: []isolation.Model{isolation.ReadCommitted}}.Check(all).Counts
	return slices.ContainsFunc(all, mayHaveAborted) ||
		found[isolation.IncompatibleOrder]+found[isolation.FutureRead] > 0
}

func TestStrictRejectsWhatElleRejects(t *testing.T) {
	t.Parallel()
	models := []isolation.Model{
		isolation.ReadUncommitted, isolation.ReadCommitted, isolation.SnapshotIsolation,
		isolation.Serializable, isolation.StrictSerializable,
	}
	rejected := 0
	for seed := range short.Runs[uint64](10_000) {
		draws, registers := rand.New(rand.NewPCG(seed, 1)), seed%2 == 0
		s := newStore(models[draws.IntN(len(models))], registers, seed)
		s.keys = 2
		all, _ := s.run(3 + draws.IntN(6))
		for range draws.IntN(3) {
			damage(all, registers, draws)
		}
		for _, model := range models {
			c := isolation.Checker{Models: []isolation.Model{model}, LikeElle: true}
			elle := c.Check(all)
			if elle.Verdict != checker.Invalid ||
				model == isolation.ReadUncommitted && !registers && hasUncertainOrder(all) {
				continue
			}
			rejected++
			if c.LikeElle = false; c.Check(all).Verdict != checker.Invalid {
				t.Fatalf("seed %d, %s: only Elle finds %v", seed, model, elle.Counts)
			}
		}
	}
	if rejected < 100 {
		t.Errorf("Elle rejects only %d histories", rejected)
	}
}
