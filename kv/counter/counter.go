// Package counter is a 64-bit counter, the state machine of the workloads g-counter and pn-counter.
// This package is for maelraft's own use.
package counter

import (
	"fmt"
	"strconv"

	"maelraft/kv"
	"maelraft/kv/internal/state"
)

// The operations.
const (
	Add  kv.Op = "add" // Delta
	Read kv.Op = "read"
)

// Overflow is the status of an add whose sum does not fit into an int64.
const Overflow kv.Status = "overflow"

// Command is an operation on the counter.
type Command struct {
	Op    kv.Op `json:"op"`
	Delta int64 `json:"delta,omitzero"`
}

// Result is the outcome of a Command. Unless its Status is kv.OK, the counter has not changed.
type Result struct {
	Status kv.Status `json:"status"`         // kv.OK, kv.Invalid or Overflow
	Value  int64     `json:"value,omitzero"` // the result of a read
}

// Counter is the state. It is not safe for concurrent use.
type Counter struct{ value int64 }

// New returns a counter at zero.
func New() *Counter { return &Counter{} }

// Apply executes a command.
func (n *Counter) Apply(c Command) Result {
	if c.Op != Add {
		return n.Query(c)
	}
	sum := n.value + c.Delta
	if wrapped := (sum < n.value) != (c.Delta < 0); wrapped {
		return Result{Status: Overflow}
	}
	n.value = sum
	return Result{Status: kv.OK}
}

// Query answers a read. Any other command is kv.Invalid.
func (n *Counter) Query(c Command) Result {
	if c.Op != Read {
		return Result{Status: kv.Invalid}
	}
	return Result{Status: kv.OK, Value: n.value}
}

// Snapshot returns the value in decimal.
func (n *Counter) Snapshot() []byte { return strconv.AppendInt(nil, n.value, 10) }

// Restore replaces the state by one that Snapshot returned. On an error nothing changes.
func (n *Counter) Restore(snapshot []byte) error {
	value, err := strconv.ParseInt(string(snapshot), 10, 64)
	if err != nil || strconv.FormatInt(value, 10) != string(snapshot) {
		return fmt.Errorf("counter: snapshot: %w", state.ErrForm)
	}
	n.value = value
	return nil
}
