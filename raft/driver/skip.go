package driver

import (
	"bytes"
	"fmt"
	"log/slog"
	"slices"

	"maelraft/internal/base/capture"
	"maelraft/raft"
)

// A committed command that cannot be decoded, or at which Apply panics, fails the node: another
// version of the program may have executed it. Options.SkipEntries is the way past such a command.
//
// A listed command is skipped only if it fails. A wrong index would otherwise drop an acknowledged
// command, and only at those nodes whose snapshot is older than it. So Apply is tried, and since it
// may change the state before it panics, a snapshot from just before the call is restored.

// Skipper is a StateMachine that records the commands of Options.SkipEntries at which its Apply has
// panicked, so that it can refuse their retries, which would fail the nodes again.
type Skipper[C, R any] interface {
	// Skip is called in place of Apply, with the state from before the command. Like Apply, it must
	// be deterministic.
	Skip(index raft.Index, command C) R
}

// Replay applies the commands of some entries to a state machine, as a node with these SkipEntries
// would. It returns the error with which that node would fail, such as an [EntryError].
func Replay[C, R any](
	m StateMachine[C, R], c Codec[C], entries []raft.Entry, skip []raft.Index, log *slog.Logger,
) error {
	source, err := capture.Of(m)
	if err != nil {
		return fmt.Errorf("driver: %w", err)
	}
	r := &Replica[C, R]{Machine: m, Codec: c.withDefaults(), SkipEntries: skip, log: log}
	r.captures.source = source
	for i := range entries {
		if _, err := r.execute(&entries[i], nil); err != nil {
			return err
		}
	}
	return nil
}

// execute applies the command of an entry, whose request is req or nil.
func (r *Replica[C, R]) execute(
	e *raft.Entry, req *request[C, R],
) (outcome executed[R], err error) {
	if e.Request.Node == "" || e.Config != nil { // a no-op, or a configuration
		return outcome, nil
	}
	command, err := r.commandOf(e, req)
	maySkip := slices.Contains(r.SkipEntries, e.Index)
	switch {
	case err != nil && maySkip:
		r.log.Warn("skipped a command that cannot be decoded", "index", e.Index, "error", err)
		return executed[R]{err: fmt.Errorf("%w: %w", ErrUnreadable, err)}, nil
	case maySkip:
		return r.applyOrSkip(e, command)
	case err == nil:
		outcome.result, err = r.callApply(e.Index, command)
	}
	if err != nil {
		return outcome, &EntryError{e.Index, err}
	}
	return outcome, nil
}

// callApply calls Apply, and returns an applyPanic if that panics.
func (r *Replica[C, R]) callApply(index raft.Index, command C) (result R, err error) {
	defer func() {
		if p := recover(); p != nil {
			err = applyPanic{r.logPanicIn("Apply", p, "index", index)}
		}
	}()
	r.source().NoteApply()
	return r.Machine.Apply(index, command), nil
}

// applyOrSkip applies a listed command. If Apply panics, it restores the earlier state. The error
// says why it cannot.
func (r *Replica[C, R]) applyOrSkip(e *raft.Entry, command C) (outcome executed[R], err error) {
	undo, err := r.checkpoint(e.Index)
	if outcome.result, outcome.err = r.callApply(e.Index, command); outcome.err == nil {
		r.log.Warn("an entry to be skipped does not fail, and has been applied", "index", e.Index)
		return outcome, nil
	}
	if err != nil {
		return outcome, &EntryError{e.Index, fmt.Errorf("%w; to skip it takes a snapshot: %w",
			outcome.err, err)}
	}
	err = undo()
	if skipper, ok := Optional[Skipper[C, R]](r.Machine); ok && err == nil {
		if outcome.result, outcome.err = r.callSkip(skipper, e); outcome.err != nil {
			err = undo()
		}
	}
	if err != nil {
		return outcome, fmt.Errorf("%w that it needs to skip the command at index %d: %w",
			ErrRestore, e.Index, err)
	}
	r.log.Warn("skipped a command at which Apply panics", "index", e.Index)
	if r.Node != nil { // Replay has none
		r.Node.RequestSnapshot() // or a corrected Apply would execute the command after a restart
	}
	return outcome, nil
}

// callSkip calls Skip. It decodes the command again, because Apply may have modified it.
func (r *Replica[C, R]) callSkip(m Skipper[C, R], e *raft.Entry) (result R, err error) {
	command, err := r.decodeText(e.Command)
	if err != nil {
		return result, err
	}
	defer r.recoverAs(&err, "Skip")
	return m.Skip(e.Index, command), nil
}

// checkpoint copies the state before an entry into memory, and returns a function that restores it.
func (r *Replica[C, R]) checkpoint(index raft.Index) (undo func() error, err error) {
	var state bytes.Buffer
	if err := writeState(&state, r.beginCapture(), noLimit); err != nil {
		return nil, err
	}
	return func() (err error) {
		defer r.recoverAs(&err, "Restore")
		return r.restoreState(raft.Snapshot{Index: index, State: state.Bytes()}, "")
	}, nil
}
