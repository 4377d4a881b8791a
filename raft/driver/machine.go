package driver

import (
	"maelraft/internal/base/optional"
	"maelraft/raft"
)

// StateMachine is what a cluster replicates: it turns commands C into results R. The driver calls
// its methods one at a time, in a goroutine beside the node's loop: a slow call delays the requests
// at its node, but no heartbeat.
//
// It must be deterministic: the same commands in the same order give the same results and the same
// state on every node. A command that cannot be executed gets a result that says so.
//
// Unless the machine is a [Snapshotter], the library stores it as encoding/json does, so it must be
// a pointer or a map. The start fails if JSON would lose or alter a part of its type, such as an
// unexported field, a field with the tag json:"-", or an interface. A type with its own JSON or
// text methods is trusted. Beside its data, the machine's own struct may have channels, functions,
// loggers of the standard library and one mutex. Those are neither stored nor changed, and the
// library holds that mutex while it reads or replaces the state.
//
// A snapshot of such a machine fails if JSON cannot carry a value: NaN, a string that is not UTF-8,
// a pointer whose target is nil, or data that two pointers, maps or slices share. Some values come
// back in an equivalent form: a time.Time with a fixed offset in place of its location, a
// json.RawMessage as compact JSON, and an empty slice with the option omitempty as nil.
//
// A restore replaces all stored fields, so pointers to the machine stay valid. It fails if the
// snapshot has data for which the type has no field. A field that the snapshot lacks gets the value
// that it had at the start. It is zero instead if it has the option omitempty or omitzero, or lies
// in a map, in a slice or behind a pointer.
type StateMachine[C, R any] interface {
	// Apply executes the command at an index of the log. Indices grow from call to call, with gaps.
	Apply(index raft.Index, command C) R
	// Query answers a query without changing the state.
	Query(query C) R
}

// Snapshotter is a StateMachine that stores its state itself. The start fails if a machine has only
// one of these methods, or inherits both from an embedded field and adds a field that may be state.
//
// A snapshot fails if it is nil. It also fails if it is the JSON of the machine's struct, and that
// has an unexported field that may be state. A field may be state unless it is a mutex, a logger of
// the standard library, a channel or a function, or has the tag json:"-".
type Snapshotter interface {
	// Snapshot returns the whole state, because the bytes replace the log. Equal states give equal
	// bytes, at most the peers' Settings.MaxStateBytes. It reports an error by panic(err), which
	// fails only this snapshot; see [ErrSnapshot]. The driver copies the bytes before its next call.
	Snapshot() []byte
	// Restore replaces the whole state with one that Snapshot returned, on this node or another.
	// If it returns an error, the state must be unchanged.
	Restore(state []byte) error
}

// Capturer is a Snapshotter that can capture its state quickly and serialize it later. Any other
// state machine delays its node's requests for as long as Snapshot takes. The driver calls Capture
// in place of Snapshot.
type Capturer interface {
	// Capture returns a function that appends what Snapshot would have returned now. Another
	// goroutine calls that function while the state machine continues. Both may panic, as
	// Snapshot may. No other capture begins until the function has returned.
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

// Optional is the type assertion machine.(I) for an optional interface of a state machine, such as
// [Capturer], [Streamer] or [Rememberer]. It fails if a method of I is promoted from an embedded
// field, and the method that it stands in for is not promoted from the same field:
//
//	Capture         stands in for Snapshot
//	CaptureStream   stands in for Snapshot and Capture
//	RestoreStream   stands in for Restore
//	any other       stands in for Apply
//
// The caller then uses the required methods. The driver decides in this way, and a state machine
// that wraps another should do so too. Optional uses reflection: do not call it for each command.
func Optional[I any](machine any) (I, bool) { return optional.As[I](machine) }
