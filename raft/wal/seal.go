package wal

import (
	"errors"
	"fmt"
	"io"
)

// The end of a file cannot prove how long the file was: zeros there look like a torn write, and a
// lost end leaves no trace. So two records near the start of the file, the seals, state how much of
// it is durable. Each batch overwrites one of them with the length at the previous sync, and the
// batch's own sync covers that write. The statement is true whichever of the two writes a power cut
// keeps. The seals take turns, so that one is intact even if the other is torn.

// sealSize is the length of a seal in bytes: a header with the durable length, and the kind.
const sealSize = headerSize + 1

// seals is the position and the state of a file's two seals.
type seals struct {
	offset int64 // of the first one
	next   int   // the one to overwrite, 0 or 1; the other is intact and durable
	dirty  bool  // next has been overwritten since the last sync
}

// seal adds a seal that states the composer's durable length.
func (c *composer) seal() {
	at := c.begin()
	c.buffer = append(c.buffer, byte(kindSeal))
	c.end(at)
}

// writeSeal overwrites a seal with the durable length, once between two syncs. It does nothing in a
// file that cannot be overwritten.
func (s *Storage) writeSeal() error {
	file, overwrites := s.file.(io.WriterAt)
	if !overwrites || s.seals.dirty {
		return nil
	}
	offset := s.seals.offset + int64(s.seals.next)*sealSize
	to := composer{generation: s.generation, base: offset, synced: s.synced}
	to.seal()
	if _, err := file.WriteAt(to.buffer, offset); err != nil {
		return wrapFull(withoutPath(err))
	}
	s.seals.dirty = true
	return nil
}

// syncFile makes the file durable. The other seal may then be overwritten.
func (s *Storage) syncFile() error {
	if err := s.file.Sync(); err != nil {
		return err
	}
	s.synced = s.size
	if s.seals.dirty {
		s.seals.next, s.seals.dirty = 1-s.seals.next, false
	}
	return nil
}

// sealAll makes both seals cover the whole file, which must be synced. No part of it can then be
// taken for a torn write, even if one seal is damaged too.
func (s *Storage) sealAll() error {
	for range 2 {
		if err := s.writeSeal(); err != nil {
			return err
		}
		if err := s.syncFile(); err != nil {
			return err
		}
	}
	return nil
}

// readSeals reads the seals, which follow the first record. A crash can tear only one of them.
func (c *contents) readSeals(f View, path string) error {
	c.seals.offset = c.end
	lengths := [2]int64{-1, -1}
	for i := range lengths {
		offset := c.seals.offset + int64(i)*sealSize
		h, body, err := readRecord(f, c.size, c.layout, offset, nil)
		if errors.As(err, &readFailure{}) {
			return fmt.Errorf("wal: %s at byte %d: %w", path, offset, err)
		}
		if err == nil && len(body) == 1 && kind(body[0]) == kindSeal {
			lengths[i] = h.synced
		}
	}
	if lengths[1] < lengths[0] {
		c.seals.next = 1
	}
	c.sealed, c.hasBadSeal = lengths[1-c.seals.next], lengths[c.seals.next] < 0
	if c.sealed < 0 {
		return &DamageError{path, c.end, "neither seal can be read"}
	}
	c.end += 2 * sealSize
	c.records += 2
	return nil
}

// checkSealed returns a *DamageError if the intact records end before the sealed length.
func (c *contents) checkSealed(path string) error {
	if c.end >= c.sealed {
		return nil
	}
	why := c.torn
	if why == "" {
		why = "the records end here"
	}
	return &DamageError{path, c.end, fmt.Sprintf("%s, but %d bytes were durable", why, c.sealed)}
}
