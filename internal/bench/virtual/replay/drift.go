package replay

import (
	"fmt"
	"maps"
	"slices"

	"maelraft/internal/bench/checker/registers"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/virtual/story"
)

// adviceDrift takes the drift in percent, and the ratio of the speeds. The messages do not show a
// lease, so the advice is conditional.
const adviceDrift = "This run has no finding if all clocks have the same speed. If a leader " +
	"serves reads under a lease, that must end before its followers may vote. To allow for %d%% " +
	"of drift, divide its length by %g (thesis §6.4.1), or confirm each read with a majority."

// driftFlag returns the flag of search for a drift in percent.
func driftFlag(percent int) string { return fmt.Sprintf("--clock-drift %d%%", percent) }

// largestDrift returns the drift of the fastest clock in percent, or 0 if there is none.
func (r *Run) largestDrift() int {
	return slices.Max(append(slices.Collect(maps.Values(r.schedule.Drift.Percent)), 0))
}

// clocks returns a clause that names the fast clocks, or "" if there is no drift.
func (r *Run) clocks() string { return story.Clocks(r.schedule.Drift, r.cluster.Nodes()) }

// adviseOnDrift replaces the advice on a history that is linearizable without the drift. The usual
// advice on a stale read would say that every lease is a mistake.
func (r *Run) adviseOnDrift(findings []result.Finding) {
	if !r.needs.Drift || !r.finding().IsAnomaly() {
		return
	}
	percent := r.largestDrift()
	for i, f := range findings {
		if f.Anomaly != nil && f.Anomaly.Name == registers.NotLinearizable {
			findings[i].Advice = fmt.Sprintf(adviceDrift, percent, float64(100+percent)/100)
		}
	}
}
