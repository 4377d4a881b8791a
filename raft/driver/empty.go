package driver

import (
	"fmt"
	"time"

	"maelraft/raft"
)

// A service's snapshot of zero bytes waits until it is overdue, and is then tried: see
// capture.EmptyCheck. This file tells the check when that is, and repairs what a failed try leaves.

// takeSnapshot takes a snapshot of the current state. An error means that the state is lost.
func (r *Replica[C, R]) takeSnapshot(at raft.Snapshot, now func() time.Duration) error {
	empty := r.source().Innermost().Empty
	if empty == nil {
		r.capture(at, now)
		return nil
	}
	newest, entries := r.Node.OverdueLog()
	mayBeDamaged := empty.ForSnapshot(len(entries) > 0, func() { r.capture(at, now) })
	// Without a snapshot, only a new machine could start over, and it may share the old state. The
	// node then goes on: a failed Restore should change nothing, and other bytes after a successful
	// one may still be the same state.
	if !mayBeDamaged || newest.Index == 0 {
		return nil
	}
	return r.rebuild(newest, entries)
}

// rebuild replaces the state by that of a snapshot and the entries after it, as a restart would.
// It calls nothing else meanwhile, so no request sees an earlier state.
func (r *Replica[C, R]) rebuild(from raft.Snapshot, entries []raft.Entry) error {
	r.log.Warn("the service has not restored zero bytes, so the node rebuilds its state from the "+
		"last snapshot and the log", "snapshot", from.Index, "entries", len(entries))
	if err := r.restoreWatched(from); err != nil {
		return fmt.Errorf("%w at index %d, after zero bytes: %w", ErrRestore, from.Index, err)
	}
	r.queue.restored = from.Index
	for i := 0; i < len(entries) && r.ended() == nil; i++ {
		if _, err := r.executeWatched(&entries[i], nil); err != nil {
			return err
		}
		r.queue.noteProgress()
	}
	return nil
}
