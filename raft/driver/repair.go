package driver

import (
	"errors"
	"sync/atomic"
	"time"

	"maelraft/raft"
)

// A running node has its state and its log in memory, so damage on its disk loses nothing until it
// stops. The node therefore looks for damage, and then writes all of its data again.

// repairs follows the damage in a Scrubber.
type repairs struct {
	damage    atomic.Pointer[error] // what has been found, and not yet repaired
	count     atomic.Uint64
	scrubbing bool // a function of Scrub is running
}

// Repairs returns how often the node has found damage in a [Scrubber], and has repaired it.
func (d *Driver[C, R]) Repairs() uint64 { return d.replica.repairs.count.Load() }

// scrub repairs the damage that is known, or else looks for some in the next part of the storage.
func (r *Replica[C, R]) scrub(now time.Duration) error {
	storage, ok := r.Storage.(Scrubber)
	if !ok || r.repairs.scrubbing {
		return nil
	}
	if r.repairs.damage.Load() != nil {
		return r.repair(storage)
	}
	check := storage.Scrub()
	r.repairs.scrubbing = true
	r.inBackground(func() func(time.Duration) {
		err := check()
		return func(time.Duration) {
			r.repairs.scrubbing = false
			if err != nil {
				r.noteDamage(err)
			}
		}
	}, func() time.Duration { return now })
	return nil
}

// noteDamage records that stored data cannot be read.
func (r *Replica[C, R]) noteDamage(err error) {
	if r.repairs.damage.CompareAndSwap(nil, &err) {
		r.health.log.Error("STORAGE DAMAGED: this node writes its data again from memory; "+
			"do not kill it until it has done so", "error", err)
		r.verifyAt = 0 // the repair begins in this turn
	}
	if r.size.stored.Load() > 0 {
		r.Node.ReplaceSnapshot()
	}
}

// repair rewrites a storage that holds no state. Any other is repaired by its next snapshot.
func (r *Replica[C, R]) repair(storage Scrubber) error {
	if r.size.stored.Load() > 0 {
		return nil
	}
	err := r.health.updates.run(storage.Rewrite)
	if err == nil {
		r.noteRewritten()
	}
	if errors.Is(err, raft.ErrFull) {
		return nil // the next call tries again
	}
	return err
}

// noteRewritten records that all stored data is new.
func (r *Replica[C, R]) noteRewritten() {
	if r.repairs.damage.Swap(nil) != nil {
		r.repairs.count.Add(1)
		r.health.log.Warn("repaired the damaged data from memory; check the disk")
	}
}
