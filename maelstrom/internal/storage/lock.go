package storage

import (
	"io"

	"maelraft/raft/wal"
)

// LockedDir is a data directory that serve locks before it writes its identity there, and so before
// the node opens its log.
type LockedDir struct {
	wal.FS
	held io.Closer // nil until Acquire has succeeded
}

// Acquire takes the lock. It implements server.Own.Lock.
func (d *LockedDir) Acquire() (hasLog bool, err error) {
	if d.held, err = d.FS.Lock(); err != nil {
		return false, err
	}
	owner, err := wal.Whose(d.FS)
	return owner.Node != "" || err != nil, nil // wal.Open explains a damaged log
}

// CheckLog implements server.Own.CheckLog.
func (d *LockedDir) CheckLog() error { return wal.Inspect(d, io.Discard, false) }

// Release releases the lock, if it is held.
func (d *LockedDir) Release() {
	if d.held != nil {
		_ = d.held.Close() // nothing was written through it
	}
}

// Lock implements wal.FS. The lock is already held, and outlasts the node.
func (d *LockedDir) Lock() (io.Closer, error) { return io.NopCloser(nil), nil }

// Locked implements wal.FS. No other process has the lock.
func (d *LockedDir) Locked() (bool, error) { return false, nil }
