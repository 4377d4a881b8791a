package wal

import (
	"errors"
	"fmt"
	"io"
)

// What Open reads need not be on the disk. The previous process may have died before its sync, or
// the sync may have failed. After a failed sync Linux keeps the pages in its cache and marks them
// clean, so another sync succeeds without writing them (Rebello et al., "Can Applications Recover
// from fsync Failures?", USENIX ATC 2020). The node is about to acknowledge what it has read, so
// everything that is not proven durable is written again and then synced.

// settle makes the contents of the newest generation durable, and continues from them.
func (s *Storage) settle(c *contents, found files) error {
	if c.torn != "" {
		s.Log.Warn("CUT OFF A TORN END: the last batch of the log is incomplete",
			"file", s.path(), "from byte", c.end, "bytes dropped", c.size-c.end, "because", c.torn,
			"last entry kept", c.last(), "term", c.rescued.Term, "vote", c.rescued.VotedFor)
	}
	if c.hasBadSeal {
		s.Log.Warn("one of the two seals is torn or damaged; it is written again", "file", s.path())
	}
	if c.version != formatVersion {
		return s.migrate(c, found)
	}
	file, overwrites := s.file.(io.WriterAt)
	if !overwrites || !nameIsProven(c, found) {
		return s.copyToNext(c, found)
	}
	if err := s.writeAgain(file, c); err != nil {
		return withPath(s.path(), err)
	}
	s.Identity, s.state = c.identity, c.state()
	s.size, s.synced, s.seals = c.end, c.end, c.seals
	if c.proven < c.end || c.hasBadSeal { // the node is about to rely on the last batch, too
		if err := s.sealAll(); err != nil {
			return withPath(s.path(), err)
		}
	}
	s.resetIndex(c.saved.Snapshot, c.pieces, c.saved.Entries)
	s.stage.follow(s.generation, c.identity, c.saved.Snapshot.Index)
	if c.rescued == s.state {
		return nil
	}
	return errors.Join(s.Write(c.rescued.update()), s.Sync())
}

// nameIsProven reports whether the directory was synced after the newest generation got its name.
// The evidence is any of the steps that follow that sync.
func nameIsProven(c *contents, found files) bool {
	if c.end > c.head {
		return true // a batch was appended
	}
	// The previous generation was removed, or the marker file was written after the first one.
	return len(found.generations) == 1 && found.used
}

// writeAgain overwrites the records that are not proven durable with the same bytes, cuts off what
// follows them, and syncs. It must not truncate and append instead: the last batch may well have
// been acknowledged, and a crash in between would lose it.
func (s *Storage) writeAgain(file io.WriterAt, c *contents) error {
	// The cache may have dropped a page since the replay, so the bytes are checked once more.
	unproven := excerpt{c.proven, make([]byte, c.end-c.proven)}
	if len(unproven.bytes) > 0 {
		if _, err := s.file.ReadAt(unproven.bytes, c.proven); err != nil {
			return err
		}
		if err := unproven.verify(c.layout); err != nil {
			return err
		}
		if _, err := file.WriteAt(unproven.bytes, c.proven); err != nil {
			return wrapFull(err)
		}
	}
	if c.end < c.size {
		if err := s.file.Truncate(c.end); err != nil {
			return err
		}
	}
	return errors.Join(s.file.Sync(), s.FS.SyncDir())
}

// copyToNext writes the contents into a new generation, and leaves the current one untouched until
// the new one is durable.
func (s *Storage) copyToNext(c *contents, found files) error {
	if err := s.remove(found.unfinished); err != nil { // the copy may need their space
		return err
	}
	return s.next(head{
		identity: c.identity, snapshot: c.saved.Snapshot, state: c.rescued, entries: c.saved.Entries,
	})
}

// excerpt is a part of a file in memory.
type excerpt struct {
	from  int64 // offset in the file
	bytes []byte
}

// ReadAt implements io.ReaderAt for ranges within the excerpt.
func (e excerpt) ReadAt(b []byte, offset int64) (int, error) {
	return copy(b, e.bytes[offset-e.from:]), nil
}

// verify checks that the excerpt consists of intact records.
func (e excerpt) verify(l layout) error {
	end := e.from + int64(len(e.bytes))
	for at := e.from; at < end; {
		h, _, err := readRecord(e, end, l, at, nil)
		if err != nil {
			return fmt.Errorf("the record at byte %d has changed since it was read: %w", at, err)
		}
		at += l.headerSize() + h.length
	}
	return nil
}
