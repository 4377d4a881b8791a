package faults

import (
	"math/rand/v2"

	"maelraft/internal/bench/cluster/clock"
	"maelraft/internal/bench/faults/disk"
	"maelraft/internal/bench/faults/faultplan"
)

// This file draws which sync each power cut hits, and what survives it.

// cut has the random choices of one power cut.
type cut struct {
	keeps faultplan.Survivors
	// takesNextSync makes the cut hit the next sync, which usually is the first of a commit. The
	// most files have unsynced writes then.
	takesNextSync bool
	passes        int    // see disk.Aim
	sync          int    // see disk.Aim
	seed          uint64 // for the place of a tear
}

// fullCut loses all that was not synced.
var fullCut = cut{keeps: faultplan.KeepNothing}

func (c cut) aim() *disk.Aim {
	if c.takesNextSync {
		return &disk.Aim{Sync: c.sync}
	}
	return &disk.Aim{Sync: c.sync, Passes: c.passes, Tears: c.keeps == faultplan.KeepTorn}
}

// deck has nine cuts. It is shuffled, so that a short test meets each kind.
var deck = []cut{
	{keeps: faultplan.KeepNothing},
	{keeps: faultplan.KeepNothing},
	{keeps: faultplan.KeepNames},
	{keeps: faultplan.KeepTorn},
	{keeps: faultplan.KeepTorn},
	{keeps: faultplan.KeepTorn},
	{keeps: faultplan.KeepTorn, takesNextSync: true},
	{keeps: faultplan.KeepTorn, takesNextSync: true},
	{keeps: faultplan.KeepEverything},
}

// maxPasses lets a cut hit any of three consecutive syncs.
const maxPasses = 2

// dealer draws the cuts of a test in their order. A plan and a schedule get the same ones from a
// seed, so a stored plan repeats them.
type dealer struct {
	draws *rand.Rand
	hand  []cut
}

// newDealer returns a dealer whose first cut keeps nothing, so that a plan with one cut loses the
// most with any seed.
func newDealer(seed uint64) *dealer {
	return &dealer{draws: clock.Stream(seed, "nemesis", "survivors"), hand: []cut{fullCut}}
}

func (d *dealer) next() cut {
	if len(d.hand) == 0 {
		for _, i := range d.draws.Perm(len(deck)) {
			d.hand = append(d.hand, deck[i])
		}
	}
	c := d.hand[0]
	d.hand = d.hand[1:]
	c.passes = d.draws.IntN(maxPasses + 1)
	c.seed = d.draws.Uint64()
	return c
}
