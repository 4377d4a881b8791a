package driver

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"log/slog"
	"time"

	"maelraft/raft"
	"maelraft/raft/internal/probe"
)

// Streamer is a StateMachine whose snapshots need not fit in memory beside its state. The bytes are
// those of Snapshot and Restore. The driver uses it if Settings.StreamSnapshots is set.
type Streamer interface {
	// CaptureStream returns, in constant time, a function that writes the state as it is now.
	// Another goroutine calls the function at most once, while the state machine continues. The
	// function returns the first error of w. Writes to w are buffered, and fail once the driver is
	// stopping. After an error of the function's own, or a panic, the node keeps its log and tries
	// again later.
	CaptureStream() func(w io.Writer) error
	// RestoreStream replaces the state with the one that r holds, up to io.EOF. On an error,
	// including one of r, the state is unchanged. Reads fail once the driver is stopping.
	RestoreStream(r io.Reader) error
}

// streamerOf returns what streams the snapshots of a machine that has the methods of a Streamer.
func streamerOf[C, R any](m StateMachine[C, R], log *slog.Logger) Streamer {
	if streamer, ok := Optional[Streamer](m); ok {
		return streamer
	}
	log.Warn("snapshots are whole in memory: the state machine overrides Snapshot, Capture or "+
		"Restore of an embedded type, but not its streaming methods", "type", fmt.Sprintf("%T", m))
	return inMemory[C, R]{m, log}
}

// inMemory is a Streamer for a machine whose own streaming methods would bypass a part of its
// state.
type inMemory[C, R any] struct {
	machine StateMachine[C, R]
	log     *slog.Logger
}

// CaptureStream implements Streamer.
func (m inMemory[C, R]) CaptureStream() func(io.Writer) error {
	return writerOf(captureBytes(m.machine))
}

// RestoreStream implements Streamer. Release 3 wrote snapshots with the promoted
// CaptureStream, so the promoted RestoreStream gets a state that Restore rejects.
func (m inMemory[C, R]) RestoreStream(r io.Reader) error {
	state, err := io.ReadAll(r)
	if err != nil {
		return err
	}
	if err = m.machine.Restore(state); err == nil {
		return nil
	}
	if m.machine.(Streamer).RestoreStream(bytes.NewReader(state)) != nil {
		return err
	}
	m.log.Error("an earlier release wrote this snapshot: it holds only the state of the embedded "+
		"type, and any state that the state machine adds is missing", "error", err)
	return nil
}

// captureBytes captures the state, and returns a function that any goroutine may call to get it.
func captureBytes[C, R any](m StateMachine[C, R]) func() []byte {
	if capturer, ok := Optional[Capturer](m); ok {
		captured := capturer.Capture()
		return func() []byte { return captured(nil) }
	}
	state := m.Snapshot()
	return func() []byte { return state }
}

// captureStream captures the state with the methods that the node uses for its snapshots. Stored is
// nil unless those are streamed.
func captureStream[C, R any](m StateMachine[C, R], stored *storedSnapshots) func(io.Writer) error {
	if stored != nil {
		return stored.machine.CaptureStream()
	}
	return writerOf(captureBytes(m))
}

// writerOf adapts the result of captureBytes to that of Streamer.CaptureStream.
func writerOf(state func() []byte) func(io.Writer) error {
	return func(w io.Writer) error {
		_, err := w.Write(state())
		return err
	}
}

// restoreState gives a state machine the state of a snapshot, if the snapshot has one for the node.
// Stored is nil unless snapshots are streamed.
func restoreState[C, R any](
	m StateMachine[C, R], s raft.Snapshot, node raft.NodeID, stored *storedSnapshots,
) error {
	if s.Size() == 0 {
		if s.Index == 0 || s.Config.Witness(node) {
			return nil // there is no snapshot, or the node stores no state
		}
		if hasEmptyState(m, stored) {
			return nil // nothing would change, and the state machine may not expect zero bytes
		}
	}
	if stored != nil && (s.Stored != nil || s.Size() == 0) {
		state := bufio.NewReaderSize(s.Reader(), streamBuffer)
		return stored.machine.RestoreStream(stoppableReader{state, stored.stopping})
	}
	return m.Restore(s.State)
}

// hasEmptyState reports whether a snapshot of a state machine would succeed, and have zero bytes.
func hasEmptyState[C, R any](m StateMachine[C, R], stored *storedSnapshots) (is bool) {
	_ = tryCapture(func() {
		if stored != nil {
			is = probe.WritesNothing(stored.machine.CaptureStream())
			return
		}
		is = len(m.Snapshot()) == 0
	})
	return is
}

// restore gives the state machine the leader's state.
func (r *Replica[C, R]) restore(s *raft.Snapshot) error {
	if err := restoreState(r.Machine, *s, r.Node.Status().ID, r.stored); err != nil {
		return fmt.Errorf("%w from the leader, at index %d: %w", ErrRestore, s.Index, err)
	}
	r.size.resetPeak()
	return nil
}

// capture takes a snapshot of the current state.
func (r *Replica[C, R]) capture(at raft.Snapshot, now func() time.Duration) {
	if r.size.measuring.Load() {
		r.Node.Captured(now(), raft.Snapshot{}) // the node soon requests another
		return
	}
	r.size.resetPeak()
	r.size.snapshotting.Store(true)
	limit := r.sizeLimit(&at.Config)
	if s := r.stored; s != nil {
		write, _ := r.checkedStream(limit) // write repeats the error
		s.background(s.capture(at, func(w io.Writer) error {
			defer r.size.snapshotting.Store(false)
			return write(w)
		}))
		return
	}
	serialize := r.checkedBytes(limit)
	write := func() []byte {
		state, err := serialize()
		r.size.snapshotting.Store(false)
		r.captureFailed.Store(err != nil)
		if err != nil {
			r.health.snapshotFailed(err)
		}
		return state
	}
	if r.Capture != nil {
		r.Capture(at, write)
		return
	}
	at.State = write()
	r.Node.Captured(now(), at)
}

// dropFailedSnapshot removes the node's own snapshot from a batch if its capture has failed. The
// function of Replica.Capture has no error result, so such a snapshot reaches the node like any
// other. The node then keeps its log, and requests another.
func (r *Replica[C, R]) dropFailedSnapshot(b *raft.Batch) {
	if b.Snapshot != nil && b.Restore == nil && r.captureFailed.Load() {
		b.Snapshot = nil
	}
}

// capture serializes and stages a snapshot in the background.
func (d *Driver[C, R]) capture(at raft.Snapshot, write func() []byte) {
	d.background(func() func(time.Duration) {
		at.State = write()
		if !d.replica.captureFailed.Load() {
			d.stage(at)
		}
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
		health := d.replica.health
		if err := health.captures.run(func() error { return s.Stage(snapshot) }); err != nil {
			health.snapshotFailed(err) // Write tries again
		}
	}
}
