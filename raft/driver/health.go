package driver

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"sync/atomic"
	"time"
)

// TroubleKind says what is wrong with a storage.
type TroubleKind string

// The kinds of problem, the most severe first. A node takes part in the cluster only with the last
// two.
const (
	// StorageFailed lasts until the node is restarted; see [ErrStorage].
	StorageFailed TroubleKind = "failed"
	// StorageHung means that a Write or Sync has not returned for three seconds.
	StorageHung TroubleKind = "hung"
	// StorageFull means that the node waits for space for its log.
	StorageFull TroubleKind = "full"
	// StorageDamaged lasts until the node has repaired a [Scrubber], which it must do before it stops.
	StorageDamaged TroubleKind = "damaged"
	// SnapshotFailed means that the last snapshot could not be stored, or that a call for a
	// snapshot has not returned for 30 seconds. The node cannot compact its log meanwhile.
	SnapshotFailed TroubleKind = "snapshot"
)

// Trouble describes what is wrong with a storage. It is zero if nothing is.
type Trouble struct {
	Kind TroubleKind
	Err  error // the storage's error, or which call hangs and for how long
}

// Suspends reports whether the problem keeps the node from taking part in the cluster, whatever
// role its Status shows.
func (t Trouble) Suspends() bool {
	return t.Kind == StorageFailed || t.Kind == StorageHung || t.Kind == StorageFull
}

// Trouble returns the most severe problem that the storage has now. It takes no lock, and never
// waits for the storage.
func (d *Driver[C, R]) Trouble() Trouble {
	h := d.replica.health
	if err := d.Err(); errors.Is(err, ErrStorage) {
		return Trouble{StorageFailed, err}
	}
	if err := h.updates.hung(); err != nil {
		return Trouble{StorageHung, err}
	}
	if err := h.full.Load(); err != nil {
		return Trouble{StorageFull, *err}
	}
	if err := d.replica.repairs.damage.Load(); err != nil {
		return Trouble{StorageDamaged, *err}
	}
	if err := cmp.Or(h.captures.hung(), h.transfers.hung()); err != nil {
		return Trouble{SnapshotFailed, err}
	}
	if err := h.snapshot.Load(); err != nil && !errors.Is(*err, ErrSnapshot) {
		return Trouble{SnapshotFailed, *err}
	}
	return Trouble{}
}

// verifyEvery is the time between two calls of a Verifier, or of a Scrubber.
const verifyEvery = time.Second

// verifyStorage fails the node if its storage has lost data. An idle node syncs nothing, and would
// otherwise count as sound until the cluster needs it.
func (r *Replica[C, R]) verifyStorage(now time.Duration) error {
	if now < r.verifyAt || r.ended() != nil {
		return nil
	}
	r.verifyAt = now + verifyEvery
	var err error
	if verifier, ok := r.Storage.(Verifier); ok {
		err = r.health.updates.run(verifier.VerifyStored)
	}
	if err == nil {
		err = r.scrub(now)
	}
	if err != nil {
		err = fmt.Errorf("%w: %w", ErrStorage, err)
		r.fail(err)
	}
	return err
}

// health records the temporary problems of the storage and the state machine, and logs the start
// and the end of each.
type health struct {
	log *slog.Logger

	// The calls that write the log, that write the node's own snapshot, and that read or write the
	// chunks of a transfer.
	updates, captures, transfers callWatch
	machine                      machineWatch

	full     atomic.Pointer[error] // why the log cannot be written
	snapshot atomic.Pointer[error] // why the last snapshot was given up
	backup   atomic.Pointer[error] // why the state machine failed in the last backup
}

// sample looks for calls that hang. It reports whether one has just suspended the node.
func (h *health) sample() (suspended bool) {
	began, ended := h.updates.sample("a write or sync of the log", callHangsAfter)
	if began {
		h.log.Error("STORAGE HUNG: this node takes no part in the cluster until the disk responds",
			"error", h.updates.found.Load().err)
	}
	if ended > 0 {
		h.log.Error("the write or sync that hung has returned", "after", ended)
	}
	h.sampleSnapshots(&h.captures, "a write or sync of a snapshot")
	h.sampleSnapshots(&h.transfers, "a read or write for the transfer of a snapshot")
	return began
}

func (h *health) sampleSnapshots(w *callWatch, what string) {
	began, ended := w.sample(what, snapshotHangsAfter)
	if began {
		h.log.Warn("a snapshot waits for the disk", "error", w.found.Load().err)
	}
	if ended > 0 {
		h.log.Warn("a snapshot no longer waits for the disk", "after", ended)
	}
}

// snapshotFailed records why a snapshot was given up. Of a series of failures, it logs the first,
// and each that moves the fault between the state machine and the storage.
func (h *health) snapshotFailed(err error) {
	last := h.snapshot.Swap(&err)
	if last == nil || errors.Is(*last, ErrSnapshot) != errors.Is(err, ErrSnapshot) {
		h.log.Warn("a snapshot could not be written; the node will try again", withStack(err)...)
	}
}

// backupEnded records the result of a capture for a backup, and logs the first of a series of
// failures. An error of the backup's destination says nothing about the state machine.
func (h *health) backupEnded(err error) {
	if err == nil {
		h.backup.Store(nil)
		return
	}
	if errors.Is(err, ErrStopped) {
		return
	}
	if errors.Is(err, ErrSnapshot) && h.backup.Swap(&err) == nil {
		h.log.Warn("the state could not be captured", withStack(err)...)
	}
}

// snapshotDone ends a series of failures, and logs how.
func (h *health) snapshotDone(how string) {
	if h.snapshot.Swap(nil) != nil {
		h.log.Warn(how)
	}
}
