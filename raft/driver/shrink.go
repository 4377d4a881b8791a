package driver

import (
	"cmp"
	"io"
	"slices"
	"sync/atomic"
	"time"

	"maelraft/internal/base/capture"
	"maelraft/raft"
)

// The node takes a snapshot when its log has grown, and waits longer the larger the last one was.
// Small commands can delete a large state, which would then stay on the disk, be loaded at each
// start, and be sent to each new member. So the replica also watches the state's size, and requests
// a snapshot when that has halved. Such a snapshot writes less than has been deleted, and a state
// that does not shrink causes none.

// Sized is a StateMachine that knows the size of its state. The driver measures the state of any
// other machine by a capture whose bytes it only counts, in at most 1 % of the time. Unless a
// capture is known to be brief, it waits until the node is idle. A readiness probe counts as a
// request, so a busy node shrinks its storage only if its machine is Sized or a [Capturer].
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
	sized    Sized       // nil if the machine is not
	knows    atomic.Bool // sized has reported a size; otherwise the state must be measured
	minFreed int64
	stored   atomic.Int64 // the size of the newest snapshot in the storage
	nextAt   atomic.Int64 // the earliest time of the next check
	checking atomic.Bool
	missed   atomic.Bool // the last check has met another capture, and must be repeated

	// These belong to the node's side.
	changed  bool // since the last check began
	served   bool // there was an entry or a request since servedAt was set
	servedAt time.Duration

	// These belong to the machine's side.
	peak      int64 // the most that sized has reported since the last snapshot
	needsPeak bool  // before the first task: the start calls no method but Restore
}

// watchSize begins to watch a machine that has the state of a snapshot of the given size.
func (r *Replica[C, R]) watchSize(settings raft.Settings, stored int64) {
	w := &r.size
	w.sized, _ = Optional[Sized](r.Machine)
	w.minFreed = int64(cmp.Or(settings.SnapshotBytes, raft.DefaultSnapshotBytes) / freedShare)
	w.stored.Store(stored)
	w.needsPeak = true
}

// resetPeak must be called when the state is that of a snapshot.
func (w *sizeWatch) resetPeak() {
	w.needsPeak = false
	if w.sized != nil {
		w.peak = w.sized.Charged()
		w.knows.Store(w.peak >= 0)
	}
}

// follow records a batch whose update has been written.
func (w *sizeWatch) follow(b *raft.Batch) {
	if b.Snapshot != nil {
		w.stored.Store(b.Snapshot.Size())
	}
	w.served = w.served || len(b.Committed) > 0 || len(b.Outcomes) > 0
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
	isOutdated := w.changed || w.missed.Load()
	if !isOutdated || w.checking.Load() {
		return
	}
	if !w.knows.Load() && !r.shouldMeasure(now) {
		return
	}
	if now() < time.Duration(w.nextAt.Load()) {
		return
	}
	w.changed = false
	w.missed.Store(false)
	w.checking.Store(true)
	r.queue.add(task[C, R]{checkSize: true})
}

// shouldMeasure reports whether a measurement can lead to a snapshot, and would block neither
// requests nor a user of the replica that writes its snapshots in the background.
func (r *Replica[C, R]) shouldMeasure(now func() time.Duration) bool {
	if r.Capture != nil && r.Background == nil {
		return false
	}
	if r.size.stored.Load() <= r.size.minFreed {
		return false
	}
	return r.captures.isBrief.Load() || r.isIdle(now())
}

// isIdle reports whether the node has had no entry and no request for a while. That time differs
// between the voters, so that they are not all blocked when the next request arrives.
func (r *Replica[C, R]) isIdle(now time.Duration) bool {
	w := &r.size
	if w.served {
		w.served, w.servedAt = false, now
		return false
	}
	s := r.Node.Status()
	place := max(slices.Index(s.Configuration.Voters, s.ID), 0)
	return now-w.servedAt >= time.Duration(1+place)*measureEvery
}

// checkShrinkage requests a snapshot if the state has shrunk. It runs on the state machine's side.
func (r *Replica[C, R]) checkShrinkage(now func() time.Duration) {
	w := &r.size
	if !w.knows.Load() {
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
	state := r.tryCapture(now)
	if state == nil {
		r.size.missed.Store(true)
		r.endSizeCheck(false, began+measureEvery)
		return
	}
	counted := &capture.Writer{To: io.Discard}
	if r.stored != nil {
		counted.To = capture.Stoppable(io.Discard, r.stored.stopping)
	}
	work := func() func(time.Duration) {
		err := state.Write(counted)
		return func(ended time.Duration) {
			hasShrunk := err == nil && r.size.hasShrunk(r.size.stored.Load(), counted.Bytes)
			r.endSizeCheck(hasShrunk, ended+max(measureEvery, measurePause*(ended-began)))
		}
	}
	r.inBackground(work, now)
}

func (r *Replica[C, R]) endSizeCheck(hasShrunk bool, nextAt time.Duration) {
	if hasShrunk {
		r.Node.RequestCompaction()
	}
	r.size.nextAt.Store(int64(nextAt))
	r.size.checking.Store(false)
}
