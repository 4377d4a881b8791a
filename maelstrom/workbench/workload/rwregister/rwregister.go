// Package rwregister is the txn-rw-register workload: transactions read and write registers. A
// register shows only its last write, so the order of most writes is unknown. The final reads add
// evidence: the last writes to different keys must agree on one order of transactions.
package rwregister

import (
	"maelraft/maelstrom/workbench/checker/isolation"
	"maelraft/maelstrom/workbench/workload/txn"
)

// New returns the workload.
func New(o txn.Options) *txn.Workload { return txn.New(o, isolation.Write, meanings) }

// meanings explains each anomaly and suggests likely causes.
var meanings = txn.Meanings(map[string]string{
	isolation.DirtyWrite: "The writes of two transactions are interleaved: one transaction won " +
		"in one key, and the other in another. Do concurrent transactions write key by key?",
	isolation.CyclicVersions: "The versions of a key form a cycle. Did an older value overwrite " +
		"the write of a transaction that had read it?",
	isolation.CircularFlow: "These transactions form a cycle in which each read or overwrote a " +
		"write of the previous one. Are a transaction's writes visible before it commits?",
	isolation.ReadSkew: "A transaction missed a write of another transaction that must have come " +
		"before it. Does it read keys one by one, so that another transaction can commit in " +
		"between?",
	isolation.NonAdjacent: "Two transactions saw the writes of others in different orders. Does " +
		"each node apply updates in the order in which they happen to arrive?",
	isolation.WriteSkew: "These transactions form a cycle, because they missed each other's " +
		"writes (write skew). Does a commit check only the written keys for conflicts? It must " +
		"also check the keys that were read.",

	isolation.AbortedRead: "A transaction read a value from an aborted transaction. Does an " +
		"abort undo its writes? Better still, apply them only on commit.",
	isolation.IntermediateRead: "A transaction read a value that its writer overwrote before " +
		"committing. Do all writes of a transaction become visible at once?",
	isolation.Internal: "A transaction did not see its own write, or read a key twice with " +
		"inconsistent results. Do all its micro-operations use the same snapshot?",
	isolation.FutureRead: "A transaction read a value before writing it. Are its reads evaluated " +
		"after its writes, instead of in order?",
	isolation.LostUpdate: "Two transactions read the same value and both overwrote it. Does the " +
		"second detect that the value has changed since its read? Write with cas.",
	isolation.Phantom: "A register has a value that no transaction wrote. Does a read of an " +
		"unwritten key return a default value instead of null?",

	txn.LostWrite: "A write was acknowledged, but the key is empty on every node at the end. Is " +
		"the write stored?",
})
