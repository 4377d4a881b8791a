package sim_test

import (
	"errors"
	"testing"

	"maelraft/raft/sim"
)

// A minority is wiped at any time, beside any other faults.
func TestWipes(t *testing.T) {
	campaignOf(t, sim.Wipes, 0, seedCount(), *span, newWorkload, (*workload).runWithWipes)
}

// runWithWipes is run, but lets the cluster stop if the wiped nodes are no longer a minority. That
// happens if a leader removes other voters before it has noticed a wipe.
func (w *workload) runWithWipes() error {
	err := w.run()
	var v *sim.Violation
	hasStopped := errors.As(err, &v) && v.Rule == "phase two: a healed quorum serves"
	hasChanges := w.swarm.Faults&(sim.Members|sim.Rejoins) != 0
	if hasStopped && hasChanges && !w.CanRecover() {
		return nil
	}
	return err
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
