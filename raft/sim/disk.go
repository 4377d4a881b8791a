package sim

import (
	"errors"
	"math/rand/v2"
	"slices"

	"maelraft/raft"
	"maelraft/raft/driver"
)

// The errors of a simulated disk: the node crashed during the call, the disk is full, or the sync
// failed.
var (
	ErrCrash = errors.New("sim: crash")
	ErrFull  = errors.New("sim: no space left")
	ErrSync  = errors.New("sim: sync failed")
)

// Disk is the stable storage of a simulated node, and outlives the node. Load may be called at any
// time, and returns the data that is guaranteed to survive a crash.
type Disk interface {
	driver.Storage
	// Lose simulates the effect of a crash on unsynced data. It returns an error if synced data was
	// lost too.
	Lose() error
	// Fill sets whether the disk is full.
	Fill(full bool)
}

// Peeker is a Disk that can show its contents without copying them. The invariants read the disks
// after every event, so that makes a simulation much faster.
type Peeker interface {
	// Peek is like Load, but the result is read-only, and valid only until the disk's next call.
	Peek() raft.Saved
}

// durable returns what is on a node's disk, for immediate reading.
func (m *member[C, R]) durable() raft.Saved {
	if p, ok := m.disk.(Peeker); ok {
		return p.Peek()
	}
	saved, _ := m.disk.Load()
	return saved
}

// Hazards is the fault injector that a Disk consults at each operation.
type Hazards struct {
	// Rand must be the disk's only source of randomness.
	Rand *rand.Rand
	// Crash reports whether the node crashes during this operation, in which case the disk's result
	// is ignored. SyncFails reports whether this sync fails.
	Crash, SyncFails func() bool
	// Kill lets the disk itself crash the node during this operation.
	Kill func()
}

// disk is an in-memory Disk that may lose unsynced writes in a crash.
type disk struct {
	Hazards
	durable raft.Saved
	written []raft.Update // since the last sync
	full    bool
}

// Load implements driver.Storage.
func (d *disk) Load() (raft.Saved, error) {
	saved := d.durable
	saved.Entries = slices.Clone(saved.Entries) // later writes reuse their memory
	return saved, nil
}

// Peek implements Peeker.
func (d *disk) Peek() raft.Saved { return d.durable }

// Write implements driver.Storage. A full disk stores only a prefix of the update.
func (d *disk) Write(c raft.Update) error {
	c = inMemory(c)
	switch {
	case d.Crash():
		return ErrCrash
	case d.full:
		d.written = append(d.written, d.tear(c))
		return ErrFull
	}
	d.written = append(d.written, c)
	return nil
}

// Sync implements driver.Storage. The node may crash before or after the data becomes durable. A
// failed sync loses unsynced writes as a crash does, and a later sync does not recover them.
// Operating systems behave the same way.
func (d *disk) Sync() error {
	switch {
	case d.Crash():
		return ErrCrash
	case d.SyncFails():
		_ = d.Lose()
		return ErrSync
	}
	d.keep(len(d.written))
	if d.Crash() {
		return ErrCrash
	}
	return nil
}

// keep makes the first n written records durable, and drops the others.
func (d *disk) keep(n int) {
	for _, c := range d.written[:n] {
		d.durable = d.durable.With(c)
	}
	d.written = nil
}

// Lose implements Disk. A random prefix of the unsynced records survives, and its last record may
// be torn.
func (d *disk) Lose() error {
	n := d.Rand.IntN(len(d.written) + 1)
	if n > 0 && d.Rand.IntN(2) == 0 {
		d.written[n-1] = d.tear(d.written[n-1])
	}
	d.keep(n)
	return nil
}

// Fill implements Disk.
func (d *disk) Fill(full bool) { d.full = full }

// tear truncates a record's entries to a random prefix.
func (d *disk) tear(c raft.Update) raft.Update {
	c.Entries = c.Entries[:d.Rand.IntN(len(c.Entries)+1)]
	return c
}

// has reports whether the saved log contains the entry, or the snapshot covers its index.
func has(saved raft.Saved, i raft.Index, t raft.Term) bool {
	if i <= saved.Snapshot.Index {
		return true
	}
	e, ok := entryAt(saved.Entries, i)
	return ok && e.Term == t
}
