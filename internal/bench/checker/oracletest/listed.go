package oracletest

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/evidence"
	"maelraft/internal/bench/history"
	"maelraft/internal/testkit/testseed"
)

// PartOracle reports whether some operations of a history are legal without the others.
type PartOracle func(listed []*history.Op) bool

// CheckListed draws histories, and requires that the operations of each anomaly are illegal by
// themselves. They must include its offenders, and its story must have a line about one of those.
func CheckListed(t *testing.T, count int, draw func(*rand.Rand) (Case, PartOracle)) {
	t.Helper()
	seed, anomalies := testseed.Get(t), 0
	for i := range count {
		c, isLegal := draw(rand.New(rand.NewPCG(seed, uint64(i))))
		for _, a := range c.Strict.Anomalies {
			anomalies++
			isUnlisted := func(op *history.Op) bool { return !slices.Contains(a.Ops, op) }
			isWrong := func(l evidence.Line) bool { return slices.Contains(a.Offenders(), l.Op) }
			isTold := slices.ContainsFunc(a.Story, isWrong)
			if !isTold || slices.ContainsFunc(a.Offenders(), isUnlisted) {
				t.Fatalf("history %d: an offender is not shown: %s\n%v", i, describe(a), c.History)
			}
			if isLegal(a.Ops) {
				t.Fatalf("history %d: the operations are legal: %s\n%v", i, describe(a), c.History)
			}
		}
	}
	if 5*anomalies < count {
		t.Fatalf("%d histories have only %d anomalies", count, anomalies)
	}
}

func describe(a checker.Anomaly) string { return fmt.Sprint(a.Name, a.Story, a.Ops) }

// Unobliging returns a copy of a write that may explain what a read returns, but obliges no read.
func Unobliging(write *history.Op) *history.Op {
	op := *write
	if op.Outcome == history.OK {
		op.Outcome = history.Info
	}
	return &op
}

// CheckListed is the function CheckListed for runs. An add that is not listed is kept as unlisted
// returns it.
func (s Subject[R]) CheckListed(
	t *testing.T, unlisted func(*history.Op) *history.Op, oracle func(*Run[R]) Oracle,
) {
	t.Helper()
	CheckListed(t, 3000, func(draws *rand.Rand) (Case, PartOracle) {
		r := s.Draw(draws)
		return Case{Strict: s.Check(r).Strict, History: r}, func(listed []*history.Op) bool {
			part := *r
			part.Reads = slices.DeleteFunc(slices.Clone(r.Reads),
				func(read Read[R]) bool { return !slices.Contains(listed, read.Op) })
			part.Adds = slices.Clone(r.Adds)
			for i, a := range part.Adds {
				if !slices.Contains(listed, a.Op) {
					part.Adds[i].Op = unlisted(a.Op)
				}
			}
			return oracle(&part).IsLegal()
		}
	})
}
