package txn

import "maelraft/internal/bench/checker/isolation"

// ListAppend returns the workload whose transactions read lists and append to them. A list records
// the order of its appends, so a few reads reveal much of the order of transactions.
func ListAppend(o Options) *Workload { return newWorkload(o, isolation.Append, listMeanings) }

// listMeanings defines each anomaly.
var listMeanings = completeMeanings(map[string]string{
	isolation.DirtyWrite: "The appends of two transactions are interleaved: one transaction " +
		"comes first in one key, and the other in another.",
	isolation.CircularFlow: "These transactions form a cycle in which each saw or followed an " +
		"append of the previous one.",
	isolation.ReadSkew: "A transaction missed an append of another transaction that must have " +
		"come before it.",
	isolation.NonAdjacent: "Two transactions saw the appends of others in different orders.",
	isolation.WriteSkew: "These transactions form a cycle, because they missed each other's " +
		"appends (write skew).",

	isolation.AbortedRead: "A list has an element from an aborted transaction.",
	isolation.IntermediateRead: "A transaction saw only some of another transaction's appends to " +
		"a key.",
	isolation.Internal: "A transaction did not see its own append, or read a key twice with " +
		"inconsistent results.",
	isolation.FutureRead: "A transaction read an element before appending it.",
	isolation.Duplicate:  "An element is in a list twice.",
	isolation.IncompatibleOrder: "Two reads of a key returned lists of which neither is a prefix " +
		"of the other.",
	isolation.DirtyUpdate: "A committed append follows an append of an aborted transaction.",
	isolation.LostUpdate:  "Two transactions read the same list and both appended to it.",
	isolation.SplitAppends: "A list has an append without the one that its transaction made " +
		"before it.",
	isolation.Phantom: "A list has an element that no transaction appended.",
})
