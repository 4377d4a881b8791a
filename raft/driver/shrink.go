package driver

import (
	"cmp"
	"io"
	"sync/atomic"
	"time"

	"maelraft/raft"
)

// The node takes a snapshot when its log has grown, and waits longer the larger the last one was.
// Small commands can delete a large state, which would then stay on the disk, be loaded at each
// start, and be sent to each new member. So the replica also watches the state's size, and requests
// a snapshot when that has halved. Such a snapshot writes less than has been deleted, and a state
// that does not shrink causes none.

// Sized is a StateMachine that knows the size of its state. The driver measures the state of any
// other machine by a capture whose bytes it only counts, in at most 1 % of the time.
type Sized interface {
	// Charged returns the size of the state in bytes, or a negative number if it never knows. An
	// estimate will do. It must be fast.
	Charged() int64
}

const (
	// askEvery and measureEvery are the shortest times between two checks of a state that changes,
	// for a machine that is Sized and for one that is not.
	askEvery, measureEvery = time.Second, 10 * time.Second
	// measurePause is the pause after a measurement, in multiples of its duration.
	measurePause = 100
	// freedShare is the part of Settings.SnapshotBytes that is worth a snapshot to free.
	freedShare = 16
	// storedShare is the part of the stored snapshot that a new one must free. A Sized machine may
	// leave out much of its snapshot, such as stored replies.
	storedShare = 8
)

// sizeWatch follows the size of the state.
type sizeWatch struct {
	sized    Sized // nil if the state must be measured
	minFreed int64
	stored   atomic.Int64 // the size of the newest snapshot in the storage
	nextAt   atomic.Int64 // the earliest time of the next check
	checking atomic.Bool
	// A measurement and a snapshot exclude each other, because a machine whose user takes no backups
	// may allow only one capture at a time.
	measuring, snapshotting atomic.Bool

	changed bool  // since the last check began; it belongs to the node's side
	peak    int64 // the most that sized has reported since the last snapshot; the machine's side
}

// start begins to watch a machine that has the state of a snapshot of the given size.
func (w *sizeWatch) start(machine any, settings raft.Settings, stored int64) {
	if sized, ok := Optional[Sized](machine); ok && sized.Charged() >= 0 {
		w.sized = sized
	}
	w.minFreed = int64(cmp.Or(settings.SnapshotBytes, raft.DefaultSnapshotBytes) / freedShare)
	w.stored.Store(stored)
	w.resetPeak()
}

// resetPeak must be called when the state is that of a snapshot.
func (w *sizeWatch) resetPeak() {
	if w.sized != nil {
		w.peak = w.sized.Charged()
	}
}

// follow records a batch whose update has been written.
func (w *sizeWatch) follow(b *raft.Batch) {
	if b.Snapshot != nil {
		w.stored.Store(b.Snapshot.Size())
	}
	w.changed = w.changed || len(b.Committed) > 0 || b.Snapshot != nil
}

// hasShrunk reports whether a change of the size is worth a snapshot.
func (w *sizeWatch) hasShrunk(before, after int64) bool {
	return before-after >= max(after, w.minFreed, w.stored.Load()/storedShare, 1)
}

// queueSizeCheck queues a check if one is due. It needs no timer: every node ticks at least once
// per election timeout.
func (r *Replica[C, R]) queueSizeCheck(now func() time.Duration) {
	w := &r.size
	if !w.changed || w.checking.Load() || w.sized == nil && !r.shouldMeasure() {
		return
	}
	if now() < time.Duration(w.nextAt.Load()) {
		return
	}
	w.changed = false
	w.checking.Store(true)
	r.queue.add(task[C, R]{checkSize: true})
}

// shouldMeasure reports whether a measurement can lead to a snapshot, and would not block a user of
// the replica that writes its snapshots in the background.
func (r *Replica[C, R]) shouldMeasure() bool {
	if r.Capture != nil && r.Background == nil {
		return false
	}
	return r.size.stored.Load() > r.size.minFreed
}

// checkShrinkage requests a snapshot if the state has shrunk. It runs on the state machine's side.
func (r *Replica[C, R]) checkShrinkage(now func() time.Duration) {
	w := &r.size
	if w.sized == nil {
		r.measure(now)
		return
	}
	size := w.sized.Charged()
	w.peak = max(w.peak, size)
	r.endSizeCheck(w.hasShrunk(w.peak, size), now()+askEvery)
}

// measure compares the size of a capture with that of the stored snapshot. If the capture fails,
// the size is unknown, and the next snapshot reports the cause.
func (r *Replica[C, R]) measure(now func() time.Duration) {
	began := now()
	if r.size.snapshotting.Load() {
		r.endSizeCheck(false, began+measureEvery)
		return
	}
	r.size.measuring.Store(true)
	write, _ := r.checkedStream(0) // write repeats the error
	counted := &stateWriter{to: io.Discard}
	if r.stored != nil {
		counted.to = stoppableWriter{io.Discard, r.stored.stopping}
	}
	work := func() func(time.Duration) {
		err := write(counted)
		r.size.measuring.Store(false)
		return func(ended time.Duration) {
			hasShrunk := err == nil && r.size.hasShrunk(r.size.stored.Load(), counted.bytes)
			r.endSizeCheck(hasShrunk, ended+max(measureEvery, measurePause*(ended-began)))
		}
	}
	if r.Background != nil {
		r.Background(work)
		return
	}
	done := work()
	done(now())
}

func (r *Replica[C, R]) endSizeCheck(hasShrunk bool, nextAt time.Duration) {
	if hasShrunk {
		r.Node.RequestSnapshot()
	}
	r.size.nextAt.Store(int64(nextAt))
	r.size.checking.Store(false)
}
