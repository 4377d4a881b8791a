// Package listappend is the txn-list-append workload: transactions read lists and append to them. A
// list records the order of its appends, so a few reads reveal much of the order of transactions.
package listappend

import (
	"maelraft/maelstrom/workbench/checker/isolation"
	"maelraft/maelstrom/workbench/workload/txn"
)

// New returns the workload.
func New(o txn.Options) *txn.Workload { return txn.New(o, isolation.Append, meanings) }

// meanings explains each anomaly and suggests likely causes.
var meanings = txn.Meanings(map[string]string{
	isolation.DirtyWrite: "The appends of two transactions are interleaved: one transaction " +
		"comes first in one key, and the other in another. Do concurrent transactions apply " +
		"their appends one by one?",
	isolation.CircularFlow: "These transactions form a cycle in which each saw or followed an " +
		"append of the previous one. Are a transaction's appends visible before it commits?",
	isolation.ReadSkew: "A transaction missed an append of another transaction that must have " +
		"come before it. Does it read keys one by one, so that another transaction can commit in " +
		"between? If it also appended, it may have written back a stale list.",
	isolation.NonAdjacent: "Two transactions saw the appends of others in different orders. Does " +
		"each node apply updates in the order in which they happen to arrive?",
	isolation.WriteSkew: "These transactions form a cycle, because they missed each other's " +
		"appends (write skew). Does a commit check only the written keys for conflicts? It must " +
		"also check the keys that were read.",

	isolation.AbortedRead: "A list has an element from an aborted transaction. Does an abort " +
		"undo its appends? Better still, apply them only on commit.",
	isolation.IntermediateRead: "A transaction saw only some of another transaction's appends to " +
		"a key. Do all appends of a transaction become visible at once?",
	isolation.Internal: "A transaction did not see its own append, or read a key twice with " +
		"inconsistent results. Do all its micro-operations use the same snapshot?",
	isolation.FutureRead: "A transaction read an element before appending it. Does the reply " +
		"refer to the stored list, which a later append then modifies? Copy the list.",
	isolation.Duplicate: "An element is in a list twice. Is an append retried that only appeared " +
		"to fail?",
	isolation.IncompatibleOrder: "Two reads of a key returned lists of which neither is a prefix " +
		"of the other. Can two nodes read a list, extend it and write it back concurrently? " +
		"Write with cas, and retry when it fails.",
	isolation.DirtyUpdate: "A committed append follows an append of an aborted transaction. Can " +
		"a transaction start from another's uncommitted state?",
	isolation.LostUpdate: "Two transactions read the same list and both appended to it. Does the " +
		"second detect that the list has changed since its read? Write with cas.",
	isolation.Phantom: "A list has an element that no transaction appended. Does each list start " +
		"out empty?",

	txn.LostWrite: "An append was acknowledged, but no node has it at the end. Was the list " +
		"overwritten?",
})
