package wal

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"path/filepath"

	"maelraft/raft"
)

// keepBuffer is the largest buffer, in bytes, that is reused for the next batch.
const keepBuffer = 1 << 20

// Options configure Open.
type Options struct {
	// FS is the directory, as Dir returns it.
	FS FS
	// Identity must match the one stored in the directory, if there is one.
	Identity Identity
	// Slack is how many obsolete bytes the log file may have before it is rewritten without them.
	// The file may also have four times as many obsolete bytes as live ones. The default is 1 MiB.
	Slack int64
	// Log receives warnings for the operator. Nil is slog.Default.
	Log *slog.Logger
	// Convert adapts the contents of a directory of format 2 (release 1) before they are
	// checked against Identity and written in the current format. It must treat an entry the same
	// way on every node. If it fails, the directory stays as it is. Most programs leave it nil; see
	// Format2.
	Convert func(*Format2) error
}

// Storage is a driver.Storage in a directory. Only Stage, Spool and the result of Scrub may be
// called concurrently with other methods.
type Storage struct {
	Options
	lock io.Closer
	// loaded holds the state that Open has read, until Load returns it.
	loaded *raft.Saved

	generation uint64
	file       File
	size       int64 // bytes written
	synced     int64 // bytes durable
	seals      seals
	state      state
	snapshot   raft.Snapshot // without its state
	pieces     pieces        // of that state
	live       int64         // bytes of the snapshot and of the entries
	// entries are those after the snapshot, and share their commands with the node's log. A new
	// generation takes them from here, so damage in the old file does not matter.
	entries []raft.Entry
	// scrubbed is the offset at which Scrub continues. Each generation has its own variable.
	scrubbed *int64
	// noRewriteBefore is the file size at which to retry a rewrite that has failed.
	noRewriteBefore int64
	buffer          []byte
	stage           stage
	// failed is the error that has made the storage unusable. A failed sync may have lost data, and
	// a later sync would not report that. A failed write leaves the file in an unknown state.
	failed error
}

// Load implements driver.Storage. It returns the state that Open has read, and may be called once.
func (s *Storage) Load() (raft.Saved, error) {
	saved, err := s.LoadStored()
	if state := saved.Snapshot.Stored; state != nil {
		defer state.Close()
		saved.Snapshot, err = inMemory(saved.Snapshot)
	}
	return saved, err
}

// LoadStored implements driver.Spooler. It is Load, but leaves the snapshot's state in the file.
func (s *Storage) LoadStored() (raft.Saved, error) {
	if s.loaded == nil {
		return raft.Saved{}, errors.New("wal: loaded twice")
	}
	saved := *s.loaded
	s.loaded = nil
	return saved, nil
}

// Write implements driver.Storage. A snapshot is durable when Write returns.
func (s *Storage) Write(c raft.Update) error {
	if s.failed != nil {
		return s.failed
	}
	if err := s.check(c); err != nil {
		return err
	}
	if c.Snapshot != nil {
		return s.compact(c)
	}
	if s.recordsVoters(c) {
		return s.renew(c)
	}
	if done, err := s.rewrite(c); done || err != nil {
		return err
	}
	next := s.state.with(c)
	to := &composer{generation: s.generation, base: s.size, synced: s.synced, buffer: s.buffer[:0]}
	isPromise := c.HardState != nil || c.Lives > 0 || c.LeaseFree != nil
	for rest := c.Entries; len(rest) > 0 || len(to.buffer) == 0; {
		start := len(to.buffer)
		var err error
		if rest, err = to.batch(next, rest); err != nil {
			return err
		}
		to.markEnd(start, next, isPromise) // a promise is written twice, in case one copy is torn
	}
	if err := s.append(to.buffer); err != nil {
		return err
	}
	s.buffer = nil
	if cap(to.buffer) <= keepBuffer {
		s.buffer = to.buffer
	}
	s.state = next
	if len(c.Entries) > 0 {
		s.replace(int(c.Entries[0].Index-s.snapshot.Index-1), c.Entries)
	}
	return nil
}

// check refuses an update that does not fit the stored log.
func (s *Storage) check(c raft.Update) error {
	base, last := s.snapshot.Index, s.snapshot.Index+raft.Index(len(s.entries))
	if c.Snapshot != nil {
		if c.Snapshot.Index < base || c.Snapshot.Index == 0 {
			return fmt.Errorf("wal: a snapshot at index %d cannot replace one at index %d",
				c.Snapshot.Index, base)
		}
		base = c.Snapshot.Index
		last = base + raft.Index(len(s.retainedAfter(*c.Snapshot)))
	}
	for i, e := range c.Entries {
		first := c.Entries[0].Index
		if first <= base || first > last+1 || e.Index != first+raft.Index(i) {
			return fmt.Errorf("wal: entry %d cannot follow a log from %d to %d", e.Index, base+1, last)
		}
		if e.Config != nil && e.Config.Index != e.Index {
			return fmt.Errorf("wal: entry %d has a configuration with index %d", e.Index, e.Config.Index)
		}
	}
	return nil
}

// append writes at the end of the file, and updates a seal. If the disk is full, it truncates the
// partial write, discards the staged draft if there is one, and then retries.
func (s *Storage) append(b []byte) error {
	n, err := s.file.Write(b)
	if err == nil {
		err = s.writeSeal()
	}
	if err == nil {
		s.size += int64(n)
		return nil
	}
	if !errors.Is(err, raft.ErrFull) {
		return s.fail(err)
	}
	// Without the sync, a crash could leave a mix of this write and the next, and no zeros.
	if cut := errors.Join(s.file.Truncate(s.size), s.syncFile()); cut != nil {
		return s.fail(cut)
	}
	if d := s.stage.take(); d != nil {
		s.discard(d)
		return s.append(b)
	}
	return withPath(s.path(), err)
}

// Sync implements driver.Storage.
func (s *Storage) Sync() error {
	if s.failed != nil {
		return s.failed
	}
	if s.synced == s.size {
		return nil
	}
	if err := s.syncFile(); err != nil {
		return s.fail(err)
	}
	return nil
}

// VerifyStored implements driver.Verifier. It fails if the log file in a Dir has been cut or
// deleted. It reads none of the contents.
func (s *Storage) VerifyStored() error {
	if f, isReal := s.file.(*file); isReal && s.failed == nil {
		if err := f.verify(); err != nil {
			return s.fail(err)
		}
	}
	return s.failed
}

// Size returns the length of the log file's data, in bytes.
func (s *Storage) Size() int64 { return s.size }

// SpillDir returns the directory in which a driver keeps a large stream until it can write it. That
// is the log's own, or "" if the FS names no absolute path. These files do not pass through the FS,
// so an encrypting FS does not protect them. On Linux and macOS they disappear when the process
// ends.
func (s *Storage) SpillDir() string {
	if path := s.FS.Path(""); filepath.IsAbs(path) {
		return path
	}
	return ""
}

// fail makes an error permanent: all later writes and syncs return it.
func (s *Storage) fail(err error) error { return s.failAt(nameOf(s.generation), err) }

// failAt is fail for an error about the named file.
func (s *Storage) failAt(name string, err error) error {
	// The cause is not wrapped, so that the caller cannot mistake it for a temporary raft.ErrFull.
	s.failed = fmt.Errorf("wal: %s: %v; the storage accepts no more writes", s.FS.Path(name), err)
	if s.hasLostLog(err) {
		s.failed = lostError{s.failed}
	}
	return s.failed
}

// hasLostLog reports whether the log has been deleted or cut, after an operation has failed.
func (s *Storage) hasLostLog(err error) bool {
	if errors.Is(err, fs.ErrNotExist) {
		return true
	}
	f, isReal := s.file.(*file)
	return isReal && f.isLost()
}

func (s *Storage) path() string { return s.FS.Path(nameOf(s.generation)) }

// Close syncs the log and seals all of it, so that the next Open takes no damage for a torn write.
// It then releases the directory. A storage that has failed is only released.
func (s *Storage) Close() error {
	s.discard(s.stage.close()) // waits for Stage, so that no other call uses the directory
	if s.failed != nil {
		return s.release()
	}
	if err := s.Sync(); err != nil {
		return errors.Join(err, s.release())
	}
	if err := s.sealAll(); err != nil {
		return errors.Join(withPath(s.path(), err), s.release())
	}
	return s.release()
}

// release releases the directory without syncing. It first closes all spools and stored states, so
// that no other process gets the lock while a draft is being written.
func (s *Storage) release() error {
	for _, st := range s.stage.allStored() {
		_ = st.Close()
	}
	var err error
	if s.file != nil {
		err = s.file.Close()
	}
	s.failed = ErrClosed
	return errors.Join(err, s.lock.Close())
}
