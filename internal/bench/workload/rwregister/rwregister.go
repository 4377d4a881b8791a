// Package rwregister is the txn-rw-register workload: transactions read and write registers. A
// register shows only its last write, so the order of most writes is unknown. The final reads add
// evidence: the last writes to different keys must agree on one order of transactions.
package rwregister

import (
	"maelraft/internal/bench/checker/isolation"
	"maelraft/internal/bench/workload/txn"
)

// New returns the workload.
func New(o txn.Options) *txn.Workload { return txn.New(o, isolation.Write, meanings) }

// meanings defines each anomaly.
var meanings = txn.Meanings(map[string]string{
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

	txn.LostWrite: "A write was acknowledged, but the key is empty on every node at the end.",
})
