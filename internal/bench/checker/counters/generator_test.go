package counters_test

import (
	"math/rand/v2"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/checker/counters"
	"maelraft/internal/bench/checker/oracletest"
)

type (
	run       = oracletest.Run[int]
	drawnRead = oracletest.Read[int]
)

var subject = oracletest.Subject[int]{Draw: drawRun, Check: check}

func check(r *run) checker.Result {
	adds, reads := make([]counters.Add, len(r.Adds)), make([]counters.Read, len(r.Reads))
	for i, a := range r.Adds {
		adds[i] = counters.Add{Op: a.Op, Delta: a.Value}
	}
	for i, read := range r.Reads {
		reads[i] = counters.Read(read)
	}
	return counters.Check(&r.History, adds, reads)
}

// drawRun draws a run of a g-counter or a pn-counter. In most runs, results are then damaged.
func drawRun(draws *rand.Rand) *run {
	c := oracletest.NewCluster[int](draws)
	lowest := -4 * c.IntN(2)
	c.DrawValue = func() int { return lowest + c.IntN(5-lowest) }
	c.Merge = func(deltas ...int) (sum int) {
		for _, delta := range deltas {
			sum += delta
		}
		return sum
	}
	c.Load(4 + c.IntN(12))
	c.Finish(10, c.Read)
	if len(c.Reads) > 0 && c.IntN(3) > 0 {
		damage(c)
	}
	return &c.Run
}

// damage changes one read, or all from one on, by a small number or by the delta of an add.
func damage(c *oracletest.Cluster[int]) {
	change := 1 + c.IntN(2)
	if len(c.Adds) > 0 && c.IntN(4) > 0 {
		change = c.Adds[c.IntN(len(c.Adds))].Value
	}
	if c.IntN(3) > 0 {
		change = -change
	}
	reads := c.Reads[c.IntN(len(c.Reads)):]
	if c.IntN(3) > 0 {
		reads = reads[:1]
	}
	for i := range reads {
		reads[i].Value += change
	}
}
