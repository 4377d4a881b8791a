package sets_test

import (
	"math/rand/v2"
	"slices"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/checker/oracletest"
	"maelraft/internal/bench/checker/sets"
	"maelraft/internal/bench/history"
)

// elementCount is small, so that adds repeat elements.
const elementCount = 5

type (
	run       = oracletest.Run[history.Set]
	drawnRead = oracletest.Read[history.Set]
)

var subject = oracletest.Subject[history.Set]{Draw: drawRun, Check: check}

func check(r *run) checker.Result {
	adds, reads := make([]sets.Add, len(r.Adds)), make([]sets.Read, len(r.Reads))
	for i, a := range r.Adds {
		adds[i] = sets.Add{Op: a.Op, Element: a.Value}
	}
	for i, read := range r.Reads {
		reads[i] = sets.Read{Op: read.Op, Set: read.Value}
	}
	return sets.Check(&r.History, "element", adds, reads)
}

// drawRun draws a run of a set. In half of the runs, one result is then damaged.
func drawRun(draws *rand.Rand) *run {
	c := oracletest.NewCluster[history.Set](draws)
	c.DrawValue = func() int { return c.IntN(elementCount) }
	c.Merge = setOf
	c.IsSet = true
	c.Load(6 + c.IntN(20))
	c.Finish(12, c.Add, c.Read)
	if len(c.Reads) > 0 && c.IntN(2) == 0 {
		damage(draws, &c.Reads[c.IntN(len(c.Reads))].Value)
	}
	return &c.Run
}

func damage(draws *rand.Rand, s *history.Set) {
	elements := slices.Collect(s.Elements.All())
	switch kind := draws.IntN(12); {
	case kind == 0:
		s.Foreign = []string{`"1"`}
	case kind < 4 || len(elements) == 0:
		*s = setOf(append(elements, draws.IntN(elementCount))...)
	default:
		i := draws.IntN(len(elements))
		*s = setOf(slices.Delete(elements, i, i+1)...)
	}
}
