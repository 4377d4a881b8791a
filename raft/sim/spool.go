package sim

import (
	"bytes"
	"errors"
	"io"
	"time"

	"maelraft/raft"
	"maelraft/raft/driver"
)

// Streamed snapshots. With Settings.StreamSnapshots, a node whose disk is a driver.Spooler streams
// its snapshots in two of three incarnations, as the seed decides. So the two kinds of node also
// exchange snapshots, and start from each other's disks.

// maxChunkTime is the longest that reading or writing chunks takes. The node runs meanwhile.
const maxChunkTime = 20 * time.Millisecond

// spoolingDisk is a busyDisk that offers the driver.Spooler of its disk.
type spoolingDisk[C, R any] struct {
	*busyDisk[C, R]
	driver.Spooler
}

// storage returns the storage for a node's next incarnation.
func (c *Cluster[C, R]) storage(m *member[C, R]) driver.Storage {
	d := &busyDisk[C, R]{Disk: m.disk, c: c, m: m}
	if spooler, ok := m.disk.(driver.Spooler); ok && (m.seed+uint64(m.incarnation))%3 > 0 {
		return spoolingDisk[C, R]{d, spooler}
	}
	return d
}

// background runs a node's work on stored snapshots after a random delay, and reports its result
// after another, unless the node crashes first. One in eight delays is as long as a whole snapshot
// may take.
func (c *Cluster[C, R]) background(m *member[C, R], work func() func(time.Duration)) {
	longest := maxChunkTime
	if c.snapshotRNG.IntN(8) == 0 {
		longest = maxSnapshotWriteTime
	}
	delay := time.Duration(c.snapshotRNG.Int64N(int64(longest / 2)))
	c.inputLater(m, delay, func(time.Duration) { c.inputLater(m, delay, work()) })
}

// errClosed means that a spool was used after Close.
var errClosed = errors.New("sim: the spool is closed")

// spool is a raft.Spool of the in-memory disk.
type spool struct {
	disk     *disk
	state    []byte
	finished bool
	closed   bool
}

// LoadStored implements driver.Spooler.
func (d *disk) LoadStored() (raft.Saved, error) {
	saved, err := d.Load()
	if s := &saved.Snapshot; len(s.State) > 0 {
		s.State, s.Stored = nil, &spool{disk: d, state: s.State, finished: true}
	}
	return saved, err
}

// Spool implements driver.Spooler.
func (d *disk) Spool(raft.Snapshot) (raft.Spool, error) { return &spool{disk: d}, nil }

// Write implements raft.Spool.
func (s *spool) Write(b []byte) (int, error) {
	switch {
	case s.closed || s.finished:
		panic(errClosed)
	case s.disk.Crash():
		return 0, ErrCrash
	case s.disk.full:
		return 0, ErrFull
	}
	s.state = append(s.state, b...)
	return len(b), nil
}

// Finish implements raft.Spool.
func (s *spool) Finish() error {
	if s.disk.SyncFails() {
		return ErrSync
	}
	s.finished = true
	return nil
}

// ReadAt implements raft.Spool.
func (s *spool) ReadAt(b []byte, offset int64) (int, error) {
	if s.closed || !s.finished {
		panic(errClosed)
	}
	return bytes.NewReader(s.state).ReadAt(b, offset)
}

// Size implements raft.Spool.
func (s *spool) Size() int64 { return int64(len(s.state)) }

// Close implements raft.Spool.
func (s *spool) Close() error {
	s.closed = true
	return nil
}

// stateOf returns the state of a snapshot, wherever that is. It panics if that cannot be read,
// which the simulator reports as a violation.
func stateOf(s raft.Snapshot) []byte {
	if s.Stored == nil {
		return s.State
	}
	state, err := io.ReadAll(s.Reader())
	if err != nil {
		panic(err)
	}
	return state
}

// inMemory returns an update whose snapshot does not depend on a spool.
func inMemory(u raft.Update) raft.Update {
	if u.Snapshot != nil && u.Snapshot.Stored != nil {
		s := *u.Snapshot
		s.State, s.Stored = stateOf(s), nil
		u.Snapshot = &s
	}
	return u
}
