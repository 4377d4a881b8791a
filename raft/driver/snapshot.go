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

// restoreState gives a state machine the state of a snapshot, if the snapshot has one for the node.
func restoreState[C, R any](
	m StateMachine[C, R], s raft.Snapshot, node raft.NodeID, streams bool,
) error {
	if s.Size() == 0 {
		if s.Index == 0 || s.Config.Witness(node) {
			return nil // there is no snapshot, or the node stores no state
		}
		if hasEmptyState(m, streams) {
			return nil // nothing would change, and the state machine may not expect zero bytes
		}
	}
	if s.Stored != nil || streams && s.Size() == 0 { // only a Streamer gets a stored state
		return m.(Streamer).RestoreStream(bufio.NewReaderSize(s.Reader(), streamBuffer))
	}
	return m.Restore(s.State)
}

// hasEmptyState reports whether a snapshot of a state machine would have zero bytes.
func hasEmptyState[C, R any](m StateMachine[C, R], streams bool) bool {
	if streams {
		return m.(Streamer).CaptureStream()(noRoom{}) == nil
	}
	return len(m.Snapshot()) == 0
}

// noRoom is a writer that fails at the first byte.
type noRoom struct{}

// Write implements io.Writer.
func (noRoom) Write(b []byte) (int, error) {
	if len(b) > 0 {
		return 0, io.ErrShortWrite
	}
	return 0, nil
}

// restore gives the state machine the leader's state.
func (r *Replica[C, R]) restore(s *raft.Snapshot) error {
	if err := restoreState(r.Machine, *s, r.Node.Status().ID, r.stored != nil); err != nil {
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
