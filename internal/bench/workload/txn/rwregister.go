package txn

import "maelraft/internal/bench/checker/isolation"

// RWRegister returns the workload whose transactions read and write registers. A register shows
// only its last write, so the order of most writes is unknown. The final reads add evidence: the
// last writes to different keys must agree on one order of transactions.
func RWRegister(o Options) *Workload { return newWorkload(o, isolation.Write, registerMeanings) }

// registerMeanings defines each anomaly.
var registerMeanings = completeMeanings(map[string]string{
	isolation.DirtyWrite: "The writes of two transactions are interleaved: one transaction won " +
		"in one key, and the other in another.",
	isolation.CyclicVersions: "The versions of a key form a cycle.",
	isolation.CircularFlow: "These transactions form a cycle in which each read or overwrote a " +
		"write of the previous one.",
	isolation.ReadSkew: "A transaction missed a write of another transaction that must have come " +
		"before it.",
	isolation.NonAdjacent: "Two transactions saw the writes of others in different orders.",
	isolation.WriteSkew: "These transactions form a cycle, because they missed each other's " +
		"writes (write skew).",

	isolation.AbortedRead: "A transaction read a value from an aborted transaction.",
	isolation.IntermediateRead: "A transaction read a value that its writer overwrote before " +
		"committing.",
	isolation.Internal: "A transaction did not see its own write, or read a key twice with " +
		"inconsistent results.",
	isolation.FutureRead: "A transaction read a value before writing it.",
	isolation.LostUpdate: "Two transactions read the same value and both overwrote it.",
	isolation.Phantom:    "A register has a value that no transaction wrote.",
})
