package workload

import "maelraft/internal/bench/history"

// A kill can make a node lose an acknowledged update, and a later operation can hide that: it may
// overwrite the update, repeat it, or cancel it out. This file has the optional interfaces with
// which a workload prevents that. A workload whose updates only accumulate needs none of them.

// KillAware is a workload that has a variant for tests with kills.
type KillAware interface {
	// ForKills returns that variant, which takes the place of the unused workload. Its operations
	// may depend on the calls of Retirer and Observer, and so on the timing of the test.
	ForKills() Workload
}

// Retirer is a workload that protects what clients have written before a kill.
type Retirer interface {
	// Retire tells the workload that nodes have been killed since its last operation. The bench
	// calls it from the goroutine that calls Next.
	Retire()
}

// Observer is a workload whose next operations depend on the outcomes of earlier ones.
type Observer interface {
	// Observe reports that an operation of the load has completed. The bench calls it from the
	// goroutine that calls Next.
	Observe(op *history.Op)
}

// LossChecker is a workload that may need its final operations only to find what a kill has lost.
type LossChecker interface {
	// FinalNeedsKill reports whether the test ends with its load if no node was killed.
	FinalNeedsKill() bool
}
