package sim_test

import (
	"errors"
	"testing"

	"maelraft/raft/sim"
)

// A minority is wiped at any time, beside any other faults.
func TestWipes(t *testing.T) {
	campaignOf(t, sim.Wipes, 0, seedCount(), *span, newWorkload, (*workload).run)
}

// The same runs lose committed entries if a wiped node takes itself for a new one.
func TestWipesNeedTheRecovery(t *testing.T) {
	const limit = 1000
	for seed := range uint64(limit) {
		w := newWorkload(sim.DrawFrom(everyFault, seed, *span, sim.Wipes, 0))
		w.SkipRecovery()
		var v *sim.Violation
		if errors.As(w.run(), &v) && v.Rule == "leader completeness" {
			t.Logf("seed %d: %v", seed, v)
			return
		}
	}
	t.Errorf("none of %d runs has elected a leader without a committed entry", limit)
}
