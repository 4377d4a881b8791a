package driver

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"log/slog"
	"time"

	"maelraft/internal/base/capture"
	"maelraft/raft"
)

// Streamer is a Snapshotter whose snapshots need not fit in memory beside its state. The bytes are
// those of Snapshot and Restore. The driver uses it if Settings.StreamSnapshots is set. It then
// calls CaptureStream in place of Snapshot and Capture, and RestoreStream in place of Restore,
// except to undo a skipped command. The setting may differ between nodes and between starts.
type Streamer interface {
	// CaptureStream returns, in constant time, a function that writes the state as it is now.
	// The function is called at most once, usually while the state machine continues, and returns
	// the first error of w. Writes to w are buffered. They fail once the driver is stopping, except
	// for a backup, and before a restore of zero bytes. After an error of the function's own, or a
	// panic, the node keeps its log and tries again later. No other capture begins until the
	// function has returned.
	CaptureStream() func(w io.Writer) error
	// RestoreStream replaces the state with the one that r holds, up to io.EOF. On an error,
	// including one of r, the state is unchanged. Reads fail once the driver is stopping.
	RestoreStream(r io.Reader) error
}

// warnUnlessStreamed says why a machine that has the methods of a Streamer is not used as one.
func warnUnlessStreamed(m any, log *slog.Logger) {
	if _, ok := Optional[Streamer](m); !ok {
		log.Warn("snapshots are whole in memory: the state machine overrides Snapshot, Capture or "+
			"Restore of an embedded type, but not its streaming methods",
			"type", fmt.Sprintf("%T", m))
	}
}

// restoreWhole restores a stream for such a machine. Release 3 wrote snapshots with the promoted
// CaptureStream, so the promoted RestoreStream gets a state that Restore rejects.
func (r *Replica[C, R]) restoreWhole(stream io.Reader) error {
	state, err := io.ReadAll(stream)
	if err != nil {
		return err
	}
	if err = r.source().Restore(state); err == nil {
		return nil
	}
	if r.Machine.(Streamer).RestoreStream(bytes.NewReader(state)) != nil {
		return err
	}
	r.log.Error("an earlier release wrote this snapshot: it holds only the state of the embedded "+
		"type, and any state that the state machine adds is missing", "error", err)
	return nil
}

// restoreState gives the state machine the state of a snapshot, if that has one for the node.
func (r *Replica[C, R]) restoreState(s raft.Snapshot, node raft.NodeID) error {
	if s.Size() == 0 {
		if s.Index == 0 || s.Config.Witness(node) {
			return nil // there is no snapshot, or the node stores no state
		}
		if r.beginCapture().IsEmpty() {
			return nil // nothing would change, and the state machine may not expect zero bytes
		}
	}
	source := r.source()
	if r.stored == nil || s.Stored == nil && s.Size() > 0 {
		return source.Restore(bytes.Clone(s.State)) // which may keep the bytes, and change them
	}
	state := stoppableReader{bufio.NewReaderSize(s.Reader(), streamBuffer), r.stored.stopping}
	if source.Streamer() == nil {
		return r.restoreWhole(state)
	}
	return source.RestoreStream(state)
}

// restoreWatched is restoreState on a running node.
func (r *Replica[C, R]) restoreWatched(s raft.Snapshot) error {
	defer r.health.machine.enter(inRestore).leave()
	if err := r.restoreState(s, r.Node.Status().ID); err != nil {
		return err
	}
	r.size.resetPeak()
	return nil
}

// restore gives the state machine the leader's state.
func (r *Replica[C, R]) restore(s *raft.Snapshot) error {
	if err := r.restoreWatched(*s); err != nil {
		return fmt.Errorf("%w from the leader, at index %d: %w", ErrRestore, s.Index, err)
	}
	return nil
}

// capture captures the current state for a snapshot, and has it written.
func (r *Replica[C, R]) capture(at raft.Snapshot, now func() time.Duration) {
	if r.source().Alive() != nil {
		r.captures.turnEnds.Store(int64(now() + snapshotTurn))
	}
	captured := r.tryCapture(now)
	if captured == nil {
		r.Node.Captured(now(), raft.Snapshot{}) // the node soon requests another
		return
	}
	r.captures.turnEnds.Store(0)
	r.size.resetPeak()
	limit := r.sizeLimit(&at.Config)
	if s := r.stored; s != nil {
		write := func(w io.Writer) error { return writeState(w, captured, limit) }
		s.background(s.capture(at, write))
		return
	}
	write := func() []byte { return r.serialize(captured, limit) }
	if r.Capture != nil {
		r.Capture(at, write)
		return
	}
	at.State = write()
	r.Node.Captured(now(), at)
}

// serialize returns the state of a snapshot in memory, or nil if that has failed.
func (r *Replica[C, R]) serialize(captured *capture.State, limit int64) []byte {
	state, err := captured.Append(nil)
	err = checkCapture(err, int64(len(state)), limit)
	r.captures.failed.Store(err != nil)
	if err != nil {
		r.health.snapshotFailed(err)
		return nil
	}
	return state
}

// dropFailedSnapshot removes the node's own snapshot from a batch if its capture has failed. The
// function of Replica.Capture has no error result, so such a snapshot reaches the node like any
// other. The node then keeps its log, and requests another.
func (r *Replica[C, R]) dropFailedSnapshot(b *raft.Batch) {
	if b.Snapshot != nil && b.Restore == nil && r.captures.failed.Load() {
		b.Snapshot = nil
	}
}

// capture serializes and stages a snapshot in the background.
func (d *Driver[C, R]) capture(at raft.Snapshot, write func() []byte) {
	d.background(func() func(time.Duration) {
		at.State = write()
		if !d.replica.captures.failed.Load() {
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
