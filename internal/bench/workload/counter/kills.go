package counter

import (
	"math/rand/v2"

	"maelraft/internal/bench/workload"
)

// decrementUnit multiplies the negative deltas of a test with kills.
const decrementUnit = 1000

// underKills is the workload of a test with kills, in which the loss of any adds changes the sum.
// No delta is 0, and the negative deltas are so large that the positive ones do not cancel them
// out, whether these are lost too or have an unknown outcome.
type underKills struct{ *Workload }

// ForKills implements workload.KillAware.
func (w *Workload) ForKills() workload.Workload { return underKills{w} }

// Next returns a read, or an add of 1 to 5 or of -1000 to -5000.
func (w underKills) Next(draws *rand.Rand) workload.Operation {
	o := w.Workload.Next(draws)
	add, isAdd := o.(*Add)
	switch {
	case !isAdd:
	case add.Delta < 0:
		add.Delta *= decrementUnit
	default:
		add.Delta++
	}
	return o
}
