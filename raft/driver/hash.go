package driver

import (
	"bufio"
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"maelraft/internal/base/capture"
	"maelraft/raft"
)

// Raft keeps the logs equal, but cannot know what the state machines make of them. To compare
// those, each node captures its state after the same entry, and hashes it in the background. The
// log is not involved: the state machine's goroutine pauses after that entry.

// ErrPassed means that the state machine is beyond the entry after which it was to be hashed.
var ErrPassed = errors.New("driver: the state machine has passed that index")

// StateHash describes the state of a node after one entry.
type StateHash struct {
	Index raft.Index
	// Sum is the SHA-256 of the bytes that [Driver.Backup] would write.
	Sum [sha256.Size]byte
	// Restored is the index of the last snapshot that the state machine has restored, or 0. It has
	// executed the later commands itself.
	Restored raft.Index
	// Took is the time to capture and hash the state.
	Took time.Duration
}

// Hash hashes the state as it is after the entry at an index. Correct nodes have equal sums there.
// A good index is the leader's Status().Last: no node has passed it, and all reach it soon.
//
// Hash does not block. It calls done once, from another goroutine unless the driver is stopping.
// It fails with [ErrPassed] if it comes too late, and with context.DeadlineExceeded if the state
// machine does not reach the index within limit. The hashing itself has no limit, and needs as much
// memory as a snapshot. If another capture is being serialized at that index, the state machine
// waits for it.
func (d *Driver[C, R]) Hash(index raft.Index, limit time.Duration, done func(StateHash, error)) {
	d.HashWith(nil, index, limit, done)
}

// HashWith is Hash for another form of the state. It calls capture, unless that is nil, between two
// calls of the state machine, like Streamer.CaptureStream. An error that matches [ErrSnapshot]
// counts for [Driver.SnapshotErr].
func (d *Driver[C, R]) HashWith(
	capture func() func(io.Writer) error, index raft.Index, limit time.Duration,
	done func(StateHash, error),
) {
	w := &hashWait{index: index, capture: capture, result: make(chan captured, 1)}
	started := d.goUnlessStopping(func() {
		hash, err := d.awaitHash(w, limit)
		d.callBack(func(R, error) { done(hash, err) }, *new(R), nil)
	})
	if !started {
		done(StateHash{}, ErrStopped)
		return
	}
	d.replica.queue.hashes.add(w)
	d.replica.queue.add(task[C, R]{}) // the state machine may be idle at that index
}

// goUnlessStopping runs f in a goroutine that Stop waits for. It returns false if the stop has
// begun.
func (d *Driver[C, R]) goUnlessStopping(f func()) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.isStopping() {
		return false
	}
	d.work.Go(func() { d.own.run(f) })
	return true
}

func (d *Driver[C, R]) awaitHash(w *hashWait, limit time.Duration) (StateHash, error) {
	defer w.claimed.Store(true)
	if s := d.Status(); s.Configuration.Witness(s.ID) {
		return StateHash{}, fmt.Errorf("%w: a witness has no state", raft.ErrNotServing)
	}
	timer := time.NewTimer(limit)
	defer timer.Stop()
	select {
	case c := <-w.result:
		return d.sum(c)
	case <-d.stopping:
		return StateHash{}, ErrStopped
	case <-d.failed:
		return StateHash{}, d.Err()
	case <-timer.C:
		if !w.claimed.Swap(true) {
			return StateHash{}, fmt.Errorf("%w: the state machine has not reached index %d",
				context.DeadlineExceeded, w.index)
		}
		return d.sum(<-w.result) // the capture has begun
	}
}

// sum completes the hash of a captured state.
func (d *Driver[C, R]) sum(c captured) (StateHash, error) {
	if c.err != nil {
		return StateHash{}, c.err
	}
	start, h := time.Now(), sha256.New()
	w := bufio.NewWriterSize(h, streamBuffer)
	err := cmp.Or(c.write(capture.Stoppable(w, d.stopping)), w.Flush())
	d.replica.health.backupEnded(err)
	if err != nil {
		return StateHash{}, err
	}
	if d.isStopping() {
		return StateHash{}, ErrStopped // the state may be incomplete, although write has succeeded
	}
	c.Sum, c.Took = [sha256.Size]byte(h.Sum(nil)), c.Took+time.Since(start)
	return c.StateHash, nil
}

// hashWait is a call of Hash whose index the state machine has not reached.
type hashWait struct {
	index   raft.Index
	capture func() func(io.Writer) error
	claimed atomic.Bool // by the state machine to capture, or by the caller to give up
	result  chan captured
}

// captured is a state that has yet to be hashed.
type captured struct {
	StateHash
	write func(io.Writer) error
	err   error
}

// hashWaits passes calls of Hash to the state machine's goroutine.
type hashWaits struct {
	any     atomic.Bool // spares each entry the mutex
	mu      sync.Mutex
	waiting []*hashWait
}

func (h *hashWaits) add(w *hashWait) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.waiting = append(h.waiting, w)
	h.any.Store(true)
}

// takeDue removes and returns the waits for an index up to executed, and drops those given up.
func (h *hashWaits) takeDue(executed raft.Index) (due []*hashWait) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.waiting = slices.DeleteFunc(h.waiting, func(w *hashWait) bool {
		if w.index <= executed && !w.claimed.Swap(true) {
			due = append(due, w)
		}
		return w.claimed.Load()
	})
	h.any.Store(len(h.waiting) > 0)
	return due
}

// captureHashes serves the calls of Hash that are due. The state machine's goroutine calls it after
// each entry and each task.
func (r *Replica[C, R]) captureHashes() {
	if !r.queue.hashes.any.Load() || r.ended() != nil {
		return
	}
	for _, w := range r.queue.hashes.takeDue(r.Executed()) {
		r.captureHash(w)
	}
}

func (r *Replica[C, R]) captureHash(w *hashWait) {
	c := captured{err: ErrPassed}
	defer func() { w.result <- c }()
	if w.index < r.Executed() {
		return
	}
	defer r.health.machine.enter(inSnapshot).leave()
	start := time.Now()
	if w.capture == nil {
		state := r.beginCapture()
		c.write = func(to io.Writer) error { return writeState(to, state, noLimit) }
	} else {
		state := r.source().BeginWith(w.capture)
		c.write = func(to io.Writer) error { return state.Write(&capture.Writer{To: to}) }
	}
	c.err = nil
	c.StateHash = StateHash{Index: w.index, Restored: r.queue.restored, Took: time.Since(start)}
}
