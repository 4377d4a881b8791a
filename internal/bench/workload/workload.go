// Package workload defines the interface between the bench and a workload. Each subpackage is one
// complete workload: its operations, messages, checks and explanations of anomalies. To add a
// workload, copy the most similar subpackage.
package workload

import (
	"context"
	"math/rand/v2"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/history"
)

// Workload generates the operations of a test and checks its history. The bench calls Next from one
// goroutine only.
type Workload interface {
	// Setup returns the operations that each node receives, in order, before the load phase. If one
	// fails, the test ends.
	Setup() []Operation
	// Next returns the next operation of the test. The result must depend only on draws and on
	// earlier calls, never on replies or time, so that a seed determines the sequence. Only the
	// variant of a KillAware workload is exempt.
	Next(draws *rand.Rand) Operation
	// Final returns the operations that each node receives after all faults have healed. Each is
	// retried until the node serves it, unless waiting cannot help.
	Final() []Operation
	// Empty returns a new operation for the function f, into which a history file is decoded. It
	// returns nil if the workload has no such function.
	Empty(f string) history.Operation
	// Check checks a history, which may have been read from a file.
	Check(h *history.History) checker.Result
	// Help documents the requests that a node must handle.
	Help() Help
}

// Writer is a workload with state. After faults, its cluster must serve a final write.
type Writer interface {
	// NextWrite is like Next, but returns an update that no state permits a node to refuse.
	NextWrite(draws *rand.Rand) Operation
}

// Operation is an operation that a client can perform. Its fields hold the arguments and, after
// Invoke has succeeded, the result.
type Operation interface {
	history.Operation
	// Invoke performs the operation. Most operations send one request; some send several.
	Invoke(ctx context.Context, client *Client) error
}
