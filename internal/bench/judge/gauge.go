package judge

import (
	"cmp"

	"maelraft/internal/bench/cluster/clock"
)

// Gauge measures the strain on the machine in each phase of a test, so that a short spell of
// starvation is not lost in the average of a long test.
type Gauge struct {
	Measure func() func() clock.Strain // starts an interval
	strain  func() clock.Strain        // describes the current phase; nil if there is none
	phase   Phase                      // the current phase, or the last one
	starved [phaseCount]string         // the starvation of each finished phase, or ""
}

// Phase is a part of a test that the gauge measures separately.
type Phase int

// The phases of a test.
const (
	Starting  Phase = iota // init and the set-up of the workload
	Loading                // the load
	Finishing              // healing, settling and the final operations
	phaseCount
)

// Start ends the current phase and starts another. It discards the measurement of the start of the
// nodes: many programs saturate the machine then, which explains nothing that they do later.
func (g *Gauge) Start(p Phase) {
	if g.phase != Starting {
		g.Stop()
	}
	g.phase = p
	g.strain = g.Measure()
}

// Stop ends the current phase, if there is one.
func (g *Gauge) Stop() {
	if g.strain != nil {
		g.starved[g.phase] = g.strain().Starvation()
		g.strain = nil
	}
}

// Phase returns the current phase, or the last one.
func (g *Gauge) Phase() Phase { return g.phase }

// Starvation describes the first starvation in some finished phases, or returns "".
func (g *Gauge) Starvation(phases ...Phase) (first string) {
	for _, p := range phases {
		first = cmp.Or(first, g.starved[p])
	}
	return first
}
