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
//
// Only a call of Restore can tell, and that call harms some programs: their Restore mishandles zero
// bytes, or their New works only once. So the node keeps its log and waits for a state that has
// bytes, and makes the call only when it can wait no longer. TestZeroBytesMatrix in package node
// has the programs that this must suit, and the faulty ones that yield to correct ones.

// ErrRepeat means that a capture has zero bytes, which the node cannot use yet. It is no failure of
// the machine.
var ErrRepeat = errors.New("the capture has zero bytes, and must be repeated to check them")

// purpose says what becomes of a capture.
type purpose int

const (
	forCopy            purpose = iota // the log stays, as for a backup
	forSnapshot                       // it replaces the log, but can wait for a state with bytes
	forOverdueSnapshot                // it replaces the log, and cannot wait
)

// EmptyCheck lets zero bytes replace the log only if that is overdue and Restore accepts them. It
// tries them at most once: on the running machine if StartsEmpty is set, and otherwise on a new one.
//
// The new machine may share its state with the running one, such as a database. So both are tried
// only inside Begin, when the state is known to have zero bytes, and a correct Restore changes
// nothing.
type EmptyCheck struct {
	// New makes a machine. If it is nil or gives no second one, zero bytes only cause a warning.
	New func() Machine
	// StartsEmpty says that the initial state has zero bytes.
	StartsEmpty bool
	// Log gets that warning, and notes on the wait and the acceptance. It may be nil.
	Log *slog.Logger

	// These belong to the goroutine that calls the machine.
	purpose      purpose // of a capture that begins now
	mayBeDamaged bool    // the running machine has just rejected zero bytes

	hasChanged atomic.Bool
	isExpected atomic.Bool // the next Begin serializes the state at once
	verdict    atomic.Pointer[error]
	warned     atomic.Bool
	hasWaited  atomic.Bool
}

// NoteChange follows each change of the state. A copy of the initial state has nothing to lose, and
// needs no new machine.
func (e *EmptyCheck) NoteChange() {
	if !e.hasChanged.Load() { // a store would take longer
		e.hasChanged.Store(true)
	}
}

// ForSnapshot calls begin, whose capture is to replace the log. It reports whether the running
// machine has rejected zero bytes meanwhile, which may have damaged its state.
func (e *EmptyCheck) ForSnapshot(isOverdue bool, begin func()) (mayBeDamaged bool) {
	e.purpose = forSnapshot
	if isOverdue {
		e.purpose = forOverdueSnapshot
	}
	defer func() { e.purpose, e.mayBeDamaged = forCopy, false }()
	begin()
	return e.mayBeDamaged
}

// HasZeroBytes reports whether the state of a machine that has no live capture has zero bytes.
func HasZeroBytes(m Machine) bool { return Of(m).Begin(true).IsEmpty() }

// check returns the error of a capture that has zero bytes.
func (e *EmptyCheck) check(c *State) (err error) {
	switch verdict := e.verdict.Load(); {
	case e.New == nil:
		e.warn()
		return nil
	case verdict != nil && *verdict != nil:
		return *verdict
	case c.purpose == forSnapshot:
		e.logWait()
		return ErrRepeat
	case verdict != nil:
		return nil
	case c.purpose == forCopy && (e.StartsEmpty || !e.hasChanged.Load()):
		return nil // a copy does not justify a call that may harm the running machine
	case !c.isCurrent:
		e.isExpected.Store(true)
		return ErrRepeat
	case e.StartsEmpty:
		err = e.restoreRunning(c.source.machine)
	default:
		err = e.restoreNew(c.source.machine)
	}
	e.verdict.Store(&err)
	return err
}

// restoreRunning returns an error if the running machine does not restore zero bytes.
func (e *EmptyCheck) restoreRunning(running Machine) error {
	err := restoreZeroBytes(running)
	if err == nil && !HasZeroBytes(running) {
		err = errors.New("the snapshot has zero bytes, from which Restore makes another state")
	}
	e.mayBeDamaged = err != nil
	if err == nil {
		e.logAcceptance()
	}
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
	if err == nil {
		e.logAcceptance()
	}
	return err
}

// restoreZeroBytes returns an error if a machine does not restore zero bytes.
func restoreZeroBytes(m Machine) error {
	// The Restore of a Streamer may be a stub.
	err := restoreError(func() error {
		if streamer := Of(m).streamer; streamer != nil {
			return streamer.RestoreStream(bytes.NewReader(nil))
		}
		return m.Restore([]byte{})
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

// logWait logs only the first wait, because a queue may drain all the time.
func (e *EmptyCheck) logWait() {
	if e.Log != nil && !e.hasWaited.Swap(true) {
		e.Log.Info("the service's snapshot has zero bytes, so the node keeps its log until the " +
			"state has bytes, or the log has twice the usual bytes or ten times the entries")
	}
}

func (e *EmptyCheck) logAcceptance() {
	if e.Log != nil {
		e.Log.Info("the service's snapshot has zero bytes, which Restore accepts as an empty state")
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
