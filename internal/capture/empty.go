package capture

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"reflect"
	"sync/atomic"
)

// Zero bytes may be an empty state, or come from a Snapshot that has dropped an error. A snapshot
// replaces the log, so what matters is whether a node could start from it.

// ErrRepeat means that a capture has zero bytes, and the next one will tell whether those are
// valid. It is no failure of the machine.
var ErrRepeat = errors.New("the capture has zero bytes, and must be repeated to check them")

// EmptyCheck accepts zero bytes if an unused machine restores them. If the initial state has zero
// bytes, that is the machine which runs afterward (TryInitial). Otherwise it makes one new machine.
//
// The new machine may share its state with the running one, such as a database. So it is made only
// inside Begin, when the state is known to be empty, and a Restore of zero bytes changes nothing.
type EmptyCheck struct {
	// New makes a machine. If it is nil or gives no second one, zero bytes only cause a warning.
	New func() Machine
	// Log gets that warning, or a note on the acceptance. It may be nil.
	Log *slog.Logger

	hasChanged atomic.Bool
	isExpected atomic.Bool // the next Begin serializes the state at once
	verdict    atomic.Pointer[error]
	warned     atomic.Bool
}

// NoteChange follows each change of the state. The initial state has nothing to lose, and needs no
// new machine.
func (e *EmptyCheck) NoteChange() {
	if !e.hasChanged.Load() { // a store would take longer
		e.hasChanged.Store(true)
	}
}

// TryInitial decides on zero bytes if an unused machine's state has them, and so has nothing to
// lose. After an error, the machine may be damaged.
func (e *EmptyCheck) TryInitial(unused Machine) error {
	if !HasZeroBytes(unused) {
		return nil
	}
	err := restoreZeroBytes(unused)
	if err == nil && !HasZeroBytes(unused) {
		err = errors.New("the snapshot has zero bytes, from which Restore makes another state")
	}
	e.verdict.Store(&err)
	return err
}

// HasZeroBytes reports whether the state of a machine that is not running has zero bytes.
func HasZeroBytes(unused Machine) bool { return Of(unused).Begin(true).IsEmpty() }

func (e *EmptyCheck) check(running Machine, isCurrent bool) error {
	switch verdict := e.verdict.Load(); {
	case e.New == nil:
		e.warn()
		return nil
	case !e.hasChanged.Load():
		return nil
	case verdict != nil:
		return *verdict
	case !isCurrent:
		e.isExpected.Store(true)
		return ErrRepeat
	}
	err := e.restoreNew(running)
	e.verdict.Store(&err)
	return err
}

// restoreNew returns an error if a new machine does not restore zero bytes.
func (e *EmptyCheck) restoreNew(running Machine) error {
	var fresh Machine
	if try(func() { fresh = e.New() }) != nil || fresh == nil || isSame(fresh, running) {
		e.warn()
		return nil
	}
	err := restoreZeroBytes(fresh)
	if err == nil && e.Log != nil {
		e.Log.Info("the service's snapshot has zero bytes, which Restore accepts as an empty state")
	}
	return err
}

// restoreZeroBytes returns an error if an unused machine does not restore zero bytes.
func restoreZeroBytes(unused Machine) error {
	// The Restore of a Streamer may be a stub.
	err := restoreError(func() error {
		if streamer := Of(unused).streamer; streamer != nil {
			return streamer.RestoreStream(bytes.NewReader(nil))
		}
		return unused.Restore([]byte{})
	})
	if err != nil {
		return fmt.Errorf("the snapshot has zero bytes, which Restore rejects: %w", err)
	}
	return nil
}

// restoreError returns the error or the panic of a call.
func restoreError(restore func() error) (err error) {
	panicked := try(func() { err = restore() })
	return cmp.Or(panicked, err)
}

// isSame reports whether two machines are one.
func isSame(a, b Machine) bool {
	x, y := reflect.ValueOf(a), reflect.ValueOf(b)
	if x.Kind() == reflect.Map && y.Kind() == reflect.Map {
		return x.UnsafePointer() == y.UnsafePointer()
	}
	return x.Comparable() && x.Equal(y)
}

func (e *EmptyCheck) warn() {
	if e.Log != nil && !e.warned.Swap(true) {
		e.Log.Warn("the state machine's snapshot is empty: " +
			"any state that it has now is lost at a restart")
	}
}

// IsEmpty reports whether the capture succeeds with zero bytes. It stops a stream at its first.
func (c *State) IsEmpty() bool { return c.Write(&Writer{To: noRoom{}}) == nil }

// noRoom is a writer that fails at the first byte.
type noRoom struct{}

func (noRoom) Write(b []byte) (int, error) {
	if len(b) > 0 {
		return 0, io.ErrShortWrite
	}
	return 0, nil
}
