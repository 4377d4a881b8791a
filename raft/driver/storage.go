package driver

import (
	"slices"

	"maelraft/raft"
)

// Storage keeps what must survive a crash: Figure 2's persistent state, and the snapshot. The
// driver calls its methods one at a time.
type Storage interface {
	// Load returns what was durable when the process ended, or the zero Saved for a new storage.
	Load() (raft.Saved, error)
	// Write records an update, as raft.Saved.With does. A snapshot replaces all entries up to its
	// index; later entries stay only if the log contained its last entry. Entries replace the log
	// from the index of the first one on. The caller does not modify the slices afterward. A
	// crash must not leave an update's Lives or Entries without its HardState.
	Write(raft.Update) error
	// Sync makes all earlier writes durable.
	Sync() error
}

// writeAndSync stores an update that is not part of a batch.
func writeAndSync(s Storage, u raft.Update) error {
	if err := s.Write(u); err != nil {
		return err
	}
	return s.Sync()
}

// Verifier is a Storage that can notice the loss of its data while nothing is written.
type Verifier interface {
	// VerifyStored returns an error if synced data is gone, which fails the node. The driver calls
	// it about once a second, between two batches, so it must be quick.
	VerifyStored() error
}

// Scrubber is a Storage that can find damage in its data, and repair it from what is in memory. Its
// Write of a snapshot must replace all stored data without reading it. That snapshot may have the
// index of the stored one, and the entries after it then stay.
type Scrubber interface {
	// Scrub returns a function that reads the next small part of the data, and fails if that is
	// damaged. The driver calls Scrub about once a second, after the last such function has
	// returned. The function may run concurrently with the other methods.
	Scrub() func() error
	// Rewrite durably replaces all stored data. The driver calls it after damage if no snapshot with
	// a state is stored, and otherwise writes a new snapshot.
	Rewrite() error
}

// Stager is a Storage that can write a large snapshot in the background.
type Stager interface {
	// Stage writes a snapshot to where Write will need it, and may run concurrently with the other
	// methods. It has no effect until Write is given the same snapshot. After an error, Write has
	// to do all the work itself.
	Stage(raft.Snapshot) error
}

// Spooler is a Storage that keeps the state of snapshots out of memory. The driver uses it in place
// of Load and Stage with Settings.StreamSnapshots. Write then gets snapshots whose Stored is a
// finished spool. The storage's own Close must release the spools and states that are still open.
//
// A method SpillDir() string is optional. It names a directory for the driver's temporary files,
// which it prefers to the system's.
//
// A storage that embeds wal.Storage must override these methods too if it overrides Load or Stage,
// or changes a snapshot in Write.
type Spooler interface {
	// LoadStored is Load, but returns a state that is not empty in Snapshot.Stored.
	LoadStored() (raft.Saved, error)
	// Spool starts the state of a snapshot. It has no effect until Write is given that snapshot. It
	// may run concurrently with the other methods, and so may the methods of the spool.
	Spool(at raft.Snapshot) (raft.Spool, error)
}

// MemoryStorage is for tests, and for clusters whose data need not outlive a restart. The zero
// value is ready to use.
type MemoryStorage struct{ saved raft.Saved }

// Load implements Storage.
func (s *MemoryStorage) Load() (raft.Saved, error) {
	saved := s.saved
	saved.Entries = slices.Clone(saved.Entries) // Write reuses their memory
	return saved, nil
}

// Sync implements Storage.
func (s *MemoryStorage) Sync() error { return nil }

// Write implements Storage.
func (s *MemoryStorage) Write(c raft.Update) error {
	if c.Snapshot != nil {
		s.compact(c.Snapshot)
		c.Snapshot = nil
	}
	s.saved = s.saved.With(c)
	return nil
}

// compact writes a snapshot as raft.Saved.With does, but keeps the memory of the log for new
// entries.
func (s *MemoryStorage) compact(snapshot *raft.Snapshot) {
	entries := s.saved.Entries
	covered := int(snapshot.Index - s.saved.Snapshot.Index)
	if covered < 1 || covered > len(entries) || entries[covered-1].Term != snapshot.Term {
		covered = len(entries)
	}
	s.saved.Snapshot, s.saved.Entries = *snapshot, slices.Delete(entries, 0, covered)
}
