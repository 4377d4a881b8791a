package driver

import (
	"context"
	"errors"
	"fmt"

	"maelraft/internal/base/capture"
	"maelraft/raft"
)

// These errors say why a request failed. They do not say whether a command was executed: it may
// have been if the error also matches raft.ErrUnknown, and otherwise it never will be.
var (
	// ErrStopped means that the driver was stopped.
	ErrStopped = capture.ErrStopped
	// ErrStorage means that a write or a sync failed, which took the node out of the cluster. The
	// error also wraps the storage's own.
	ErrStorage = errors.New("driver: storage failed")
	// ErrRestore means that the state machine rejected a snapshot. The error also wraps the reason.
	ErrRestore = errors.New("driver: the state machine rejected a snapshot")
	// ErrPanic means that user code panicked, or that the node found an invariant broken.
	ErrPanic = capture.ErrPanic
	// ErrEncoding means that Codec.Encode failed, as the default does for a value that it would
	// alter. The error also wraps the codec's own.
	ErrEncoding = errors.New("driver: not executed: encoding failed")
	// ErrUnreadable means that Codec.Decode cannot read what Codec.Encode wrote. Such a command is
	// refused before it enters the log.
	ErrUnreadable = errors.New("driver: not executed: the command cannot be read")
)

// EntryError means that the node cannot decode a committed command, or that Apply has panicked at
// it; after a panic the error also matches ErrPanic. Other nodes may have executed the command, so
// this node has left the cluster instead of continuing with a different state.
type EntryError struct {
	Index raft.Index
	Err   error // of Codec.Decode, or the panic
}

// Error implements error.
func (e *EntryError) Error() string {
	step := "decode"
	if errors.As(e.Err, new(applyPanic)) {
		step = "apply"
	}
	return fmt.Sprintf("driver: cannot %s the committed command at index %d: %v",
		step, e.Index, e.Err)
}

// Unwrap returns the cause.
func (e *EntryError) Unwrap() error { return e.Err }

// applyPanic is the cause of an EntryError after a panic in Apply, as opposed to one in Decode.
type applyPanic struct{ error }

func (p applyPanic) Unwrap() error { return p.error }

// queryPanic is the error of a read whose Query has panicked.
type queryPanic struct{ error }

func (p queryPanic) Unwrap() []error { return []error{raft.ErrUnknown, p.error} }

// errBlocked is the cause when the loop does not get to a request by its deadline.
var errBlocked = fmt.Errorf("%w: the node is not running, or is blocked in user code or I/O",
	context.DeadlineExceeded)

// requestError adds a cause to the outcome of a request. errors.Is matches both.
type requestError struct {
	outcome error // raft.ErrUnavailable or raft.ErrUnknown
	cause   error
}

// notExecuted returns the error for a request that has had no effect and never will.
func notExecuted(cause error) error { return &requestError{raft.ErrUnavailable, cause} }

// unknownOutcome returns the error for a request that may have taken effect, or may do so later.
func unknownOutcome(cause error) error { return &requestError{raft.ErrUnknown, cause} }

// withCause adds a cause to the two errors of package raft that have none of their own.
func withCause(err, cause error) error {
	if cause == nil {
		return err
	}
	if err == raft.ErrUnavailable || err == raft.ErrUnknown {
		return &requestError{err, cause}
	}
	return err
}

// Error leaves out the outcome's own text, which would blame a timeout.
func (e *requestError) Error() string {
	if e.outcome == raft.ErrUnknown {
		return e.cause.Error() + " (the request may have been executed)"
	}
	return e.cause.Error() + " (the request was not executed)"
}

func (e *requestError) Unwrap() []error { return []error{e.outcome, e.cause} }

// panicError turns a recovered value into an error.
func panicError(value any) error { return fmt.Errorf("%w: %v", ErrPanic, value) }
