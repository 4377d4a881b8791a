package driver

import (
	"errors"
	"fmt"
	"io"
	"runtime/debug"
	"slices"

	"maelraft/raft"
)

// A snapshot replaces the log, so the node must not store one that cannot be restored. Every
// capture of the state, for a snapshot or a backup, passes the checks in this file. A capture does
// not change the state, so a failure there, even a panic, leaves the node running.

// ErrSnapshot means that the state machine could not write its state: it returned an error,
// panicked, or wrote zero bytes or too many. The error also wraps the cause. The storage is not at
// fault.
var ErrSnapshot = errors.New("driver: the state machine failed to write its state")

var errEmpty = errors.New("the snapshot has zero bytes, unlike that of the initial state")

// SnapshotErr returns why the state machine's last snapshot failed, or nil. The error matches
// [ErrSnapshot]. The node keeps its log and tries again, until a snapshot succeeds.
//
// A Backup that fails in the state machine counts too, until a backup or a snapshot succeeds.
// SnapshotErr takes no lock, and never waits for the state machine.
func (d *Driver[C, R]) SnapshotErr() error {
	h := d.replica.health
	if err := h.snapshot.Load(); err != nil && errors.Is(*err, ErrSnapshot) {
		return *err
	}
	if err := h.backup.Load(); err != nil {
		return *err
	}
	return nil
}

// capturePanic is a panic in a capture. Snapshot has no other way to report an error.
type capturePanic struct {
	value any
	stack []byte
}

func (p *capturePanic) Error() string { return fmt.Sprintf("panic: %v", p.value) }

func (p *capturePanic) Unwrap() []error {
	if cause, ok := p.value.(error); ok {
		return []error{ErrPanic, cause}
	}
	return []error{ErrPanic}
}

// captureError blames the state machine for a cause.
func captureError(cause error) error { return fmt.Errorf("%w: %w", ErrSnapshot, cause) }

// tryCapture makes a call of the state machine, and returns a panic there as an error.
func tryCapture(call func()) (err error) {
	defer func() {
		if p := recover(); p != nil {
			err = captureError(&capturePanic{p, debug.Stack()})
		}
	}()
	call()
	return nil
}

// withStack returns the log attributes for an error, which include the stack of a capturePanic.
func withStack(err error) []any {
	var p *capturePanic
	if errors.As(err, &p) {
		return []any{"error", err, "stack", string(p.stack)}
	}
	return []any{"error", err}
}

// checkSize returns an error if a state of that size must not be stored. A limit of zero is none.
func (r *Replica[C, R]) checkSize(size, limit int64) error {
	if size == 0 && r.needsBytes {
		return captureError(errEmpty)
	}
	if limit > 0 && size > limit {
		return captureError(fmt.Errorf(
			"the snapshot has %d bytes, so peers would refuse it: MaxStateBytes is %d",
			size, limit))
	}
	return nil
}

// sizeLimit returns the size of the largest snapshot that the node's peers accept, or zero if none
// of them stores the state. A node cannot know their setting, so it assumes its own.
func (r *Replica[C, R]) sizeLimit(members *raft.Configuration) int64 {
	self := r.Node.Status().ID
	for _, id := range slices.Concat(members.Voters, members.Outgoing, members.Learners) {
		if id != self && !members.Witness(id) {
			return r.Node.MaxStateBytes()
		}
	}
	return 0
}

// checkedBytes captures the state for a snapshot in memory. Any goroutine may call the result.
func (r *Replica[C, R]) checkedBytes(limit int64) func() ([]byte, error) {
	var serialize func() []byte
	err := tryCapture(func() { serialize = captureBytes(r.Machine) })
	return func() (state []byte, _ error) {
		if err != nil {
			return nil, err
		}
		if err := tryCapture(func() { state = serialize() }); err != nil {
			return nil, err
		}
		if err := r.checkSize(int64(len(state)), limit); err != nil {
			return nil, err
		}
		return state, nil
	}
}

// checkedStream captures the state with the methods that the node uses for its snapshots. Any
// goroutine may call write. Its error is that of the writer, or else matches ErrSnapshot. If the
// capture fails at once, write returns err too.
func (r *Replica[C, R]) checkedStream(limit int64) (write func(io.Writer) error, err error) {
	var unchecked func(io.Writer) error
	if err := tryCapture(func() { unchecked = captureStream(r.Machine, r.stored) }); err != nil {
		return func(io.Writer) error { return err }, err
	}
	return func(w io.Writer) error {
		out := &stateWriter{to: w}
		err := out.receive(unchecked)
		if out.err != nil {
			return out.err
		}
		if err != nil {
			return captureError(err)
		}
		return r.checkSize(out.bytes, limit)
	}, nil
}

// stateWriter counts the bytes of a state, and distinguishes the failures of their destination from
// those of the state machine.
type stateWriter struct {
	to      io.Writer
	bytes   int64
	err     error // the first one of to
	writing bool  // stays set if to panics
}

// Write implements io.Writer.
func (w *stateWriter) Write(b []byte) (int, error) {
	if w.err != nil {
		return 0, w.err
	}
	w.writing = true
	n, err := w.to.Write(b)
	w.bytes, w.err, w.writing = w.bytes+int64(n), err, false
	return n, err
}

// receive calls the function of a capture, and returns its error or its panic. It does not recover
// from a panic of the destination.
func (w *stateWriter) receive(write func(io.Writer) error) (err error) {
	defer func() {
		if w.writing {
			return
		}
		if p := recover(); p != nil {
			err = &capturePanic{p, debug.Stack()}
		}
	}()
	return write(w)
}
