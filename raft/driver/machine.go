package driver

import "maelraft/raft"

// StateMachine is what a cluster replicates: it turns commands C into results R. The driver calls
// its methods one at a time, in a goroutine beside the node's loop: a slow call delays the requests
// at its node, but no heartbeat.
//
// It must be deterministic: the same commands in the same order give the same results and the same
// state on every node. A command that cannot be executed gets a result that says so.
type StateMachine[C, R any] interface {
	// Apply executes the command at an index of the log. Indices grow from call to call, with gaps.
	Apply(index raft.Index, command C) R
	// Query answers a query without changing the state.
	Query(query C) R
	// Snapshot returns the whole state. Equal states give equal bytes, at most the peers'
	// Settings.MaxStateBytes. It reports an error by panic(err), which fails only this snapshot;
	// see [ErrSnapshot]. So do zero bytes, unless the initial state has zero bytes too. To find
	// that out, the driver takes a snapshot when it starts.
	Snapshot() []byte
	// Restore replaces the whole state with one that Snapshot returned, on this node or another.
	// If it returns an error, the state must be unchanged.
	Restore(state []byte) error
}

// Capturer is a StateMachine that can capture its state quickly and serialize it later. Any other
// state machine delays its node's requests for as long as Snapshot takes.
type Capturer interface {
	// Capture returns a function that appends what Snapshot would have returned now. Another
	// goroutine calls that function while the state machine continues. Both may panic, as
	// Snapshot may. Only Backup and Hash begin a capture while another is in progress.
	Capture() func(to []byte) []byte
}

// Rememberer is a StateMachine that remembers results. A retry of a command that it has executed is
// answered at once, without using the log or the network.
type Rememberer[C, R any] interface {
	// Known returns what Apply would return for a command that was executed before, if it knows.
	Known(command C) (result R, known bool)
}

// Preparer is a StateMachine that completes a command from the state of the node where the command
// is submitted, before it enters the log. That state may lag behind the log.
type Preparer[C any] interface {
	// Prepare returns the command to append in place of the given one, and whether it differs. It
	// is called for each command that is not Known, and must not change what Apply or Query return.
	Prepare(command C) (prepared C, differs bool)
}
