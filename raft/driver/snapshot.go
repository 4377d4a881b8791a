package driver

import (
	"bufio"
	"fmt"
	"io"
	"time"

	"maelraft/raft"
)

// Streamer is a StateMachine whose snapshots need not fit in memory beside its state. The bytes are
// those of Snapshot and Restore. The driver uses it if Settings.StreamSnapshots is set.
type Streamer interface {
	// CaptureStream returns, in constant time, a function that writes the state as it is now.
	// Another goroutine calls the function at most once, while the state machine continues. The
	// function returns the first error of w. Writes to w are buffered.
	CaptureStream() func(w io.Writer) error
	// RestoreStream replaces the state with the one that r holds, up to io.EOF. On an error,
	// including one of r, the state is unchanged.
	RestoreStream(r io.Reader) error
}

// restoreState gives a state machine the state of a snapshot, unless that is empty.
func restoreState[C, R any](m StateMachine[C, R], s raft.Snapshot) error {
	switch {
	case s.Size() == 0:
		return nil
	case s.Stored != nil: // only a Streamer gets one
		return m.(Streamer).RestoreStream(bufio.NewReaderSize(s.Reader(), streamBuffer))
	}
	return m.Restore(s.State)
}

// restore gives the state machine the leader's state.
func (r *Replica[C, R]) restore(s *raft.Snapshot) error {
	if err := restoreState(r.Machine, *s); err != nil {
		return fmt.Errorf("%w from the leader, at index %d: %w", ErrRestore, s.Index, err)
	}
	return nil
}

// capture takes a snapshot of the current state.
func (r *Replica[C, R]) capture(at raft.Snapshot, now func() time.Duration) {
	if s := r.stored; s != nil {
		s.background(s.capture(at, r.Machine.(Streamer).CaptureStream()))
		return
	}
	var write func() []byte
	if m, ok := r.Machine.(Capturer); ok {
		captured := m.Capture()
		write = func() []byte { return captured(nil) }
	} else {
		state := r.Machine.Snapshot()
		write = func() []byte { return state }
	}
	if r.Capture != nil {
		r.Capture(at, write)
		return
	}
	at.State = write()
	r.Node.Captured(now(), at)
}

// capture serializes and stages a snapshot in the background.
func (d *Driver[C, R]) capture(at raft.Snapshot, write func() []byte) {
	d.background(func() func(time.Duration) {
		at.State = write()
		d.stage(at)
		return func(now time.Duration) { d.replica.Node.Captured(now, at) }
	})
}

// background runs a job in a goroutine of its own, so that a large state does not block the loop. A
// panic there fails the node, as it would in the loop.
func (d *Driver[C, R]) background(work job) {
	d.work.Go(func() {
		d.own.run(func() {
			defer func() {
				if p := recover(); p != nil {
					d.logPanic(p)
					d.put(func(time.Duration) { d.failNode(panicError(p)) })
				}
			}()
			d.put(work())
		})
	})
}

// stage lets the storage write a snapshot before the loop needs it.
func (d *Driver[C, R]) stage(snapshot raft.Snapshot) {
	if d.isStopping() {
		return // the snapshot would never be used
	}
	if s, ok := d.Storage.(Stager); ok {
		if err := s.Stage(snapshot); err != nil {
			d.Log.Warn("a snapshot could not be written in the background", "error", err)
		}
	}
}
