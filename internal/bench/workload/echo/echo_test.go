package echo_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"maelraft/internal/bench/checker/oracletest"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/workload/echo"
)

func TestListedOperationsAreIllegal(t *testing.T) {
	t.Parallel()
	isLegal := func(listed []*history.Op) bool {
		return !slices.ContainsFunc(listed, func(op *history.Op) bool {
			e := op.Operation.(*echo.Echo)
			return !slices.Equal(e.Sent, e.Back)
		})
	}
	oracletest.CheckListed(t, 100, func(draws *rand.Rand) (oracletest.Case, oracletest.PartOracle) {
		h := &history.History{}
		for range 3 {
			e := &echo.Echo{Sent: []byte("0"), Back: fmt.Append(nil, draws.IntN(2))}
			h.Ops = append(h.Ops, &history.Op{Operation: e, Outcome: history.OK})
		}
		return oracletest.Case{Strict: echo.New().Check(h).Strict}, isLegal
	})
}
