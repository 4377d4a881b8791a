package maelstrom

import (
	"io"

	"maelraft/raft/wal"
)

// lockedDir is a data directory that serve locks before it writes its identity there, and so before
// the node opens its log.
type lockedDir struct {
	wal.FS
	held io.Closer // nil until acquire has succeeded
}

// acquire takes the lock. It implements server.Own.Lock.
func (d *lockedDir) acquire() (hasLog bool, err error) {
	if d.held, err = d.FS.Lock(); err != nil {
		return false, err
	}
	owner, err := wal.Whose(d.FS)
	return owner.Node != "" || err != nil, nil // wal.Open explains a damaged log
}

// checkLog implements server.Own.CheckLog.
func (d *lockedDir) checkLog() error { return wal.Inspect(d, io.Discard, false) }

// release releases the lock, if it is held.
func (d *lockedDir) release() {
	if d.held != nil {
		_ = d.held.Close() // nothing was written through it
	}
}

// Lock implements wal.FS. The lock is already held, and outlasts the node.
func (d *lockedDir) Lock() (io.Closer, error) { return io.NopCloser(nil), nil }

// Locked implements wal.FS. No other process has the lock.
func (d *lockedDir) Locked() (bool, error) { return false, nil }
