// Package txn is a transactional map from JSON values to lists of JSON values, the state machine of
// the workloads txn-list-append and txn-rw-register. A register is a list of one element. This
// package is for maelraft's own use.
//
// The store executes one whole transaction at a time, so transactions that go through a replicated
// log are strict-serializable and never conflict.
package txn

import "maelraft/kv"

// Limits. A key or an element counts for its canonical form plus 64 bytes.
const (
	// MaxBytes limits the size of all keys and lists together.
	MaxBytes = 128 << 20
	// MaxReadBytes limits the size of all lists that one transaction reads, because its result is
	// kept for retries. It also limits the size of each list, so that every list can be read.
	MaxReadBytes = 2 << 20
)

// The micro-operations.
const (
	Read   kv.Op = "r"      // returns the list of Key
	Write  kv.Op = "w"      // replaces the list of Key by the one element Value
	Append kv.Op = "append" // appends Value to the list of Key
)

// The statuses of a transaction that exceeds MaxReadBytes.
const (
	ListTooLarge  kv.Status = "list too large"
	ReadsTooLarge kv.Status = "reads too large"
)

// Command is a transaction. Each micro-operation sees the effects of those before it.
type Command struct {
	Ops []MicroOp `json:"ops"`
}

// MicroOp is one step of a transaction.
type MicroOp struct {
	Op    kv.Op    `json:"op"`
	Key   kv.Value `json:"key,omitzero"`
	Value kv.Value `json:"value,omitzero"`
}

// Result is the outcome of a transaction. Unless its Status is kv.OK, nothing has changed.
type Result struct {
	Status kv.Status `json:"status"` // kv.OK, kv.Invalid, kv.Full, ListTooLarge or ReadsTooLarge
	// Reads has a list for each Read, in order. The list is nil if the key does not exist.
	Reads [][]kv.Value `json:"reads,omitzero"`
}
