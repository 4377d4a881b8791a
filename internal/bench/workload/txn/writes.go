package txn

import (
	"slices"

	"maelraft/internal/bench/checker/isolation"
)

// Writes implements history.Updater.
func (t *Transaction) Writes() bool {
	isWrite := func(m isolation.MicroOp) bool { return m.F != isolation.Read }
	return slices.ContainsFunc(t.MicroOps, isWrite)
}
