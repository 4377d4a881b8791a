package judge

import (
	"testing"
	"time"

	"maelraft/internal/bench/cluster/clock"
)

func TestNextPhaseDiscardsOnlyTheStrainOfTheStart(t *testing.T) {
	t.Parallel()
	starving := func() clock.Strain { return clock.Strain{Elapsed: time.Hour, Paused: time.Hour} }
	g := Gauge{Measure: func() func() clock.Strain { return starving }}
	g.Start(Starting)
	g.Start(Loading)
	g.Start(Finishing)
	g.Stop()
	g.Stop() // no phase is left to end
	for phase, want := range map[Phase]bool{Starting: false, Loading: true, Finishing: true} {
		if got := g.Starvation(phase); (got != "") != want {
			t.Errorf("phase %d has the starvation %q", phase, got)
		}
	}
}
