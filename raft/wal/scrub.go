package wal

import (
	"errors"
	"fmt"
	"io/fs"

	"maelraft/raft"
)

// scrubBytes is how much one call of Scrub reads, rounded up to whole records.
const scrubBytes = 1 << 20

// Scrub implements driver.Scrubber. Its result verifies the next mebibyte of the synced records,
// and starts over after the last one. It leaves out the seals, which change meanwhile.
func (s *Storage) Scrub() func() error {
	if s.scrubbed == nil {
		s.scrubbed = new(int64)
	}
	at, end, seals := s.scrubbed, s.synced, s.seals.offset
	l, path := layout{formatVersion, s.generation}, s.path()
	name := nameOf(s.generation)
	return func() error {
		f, err := s.FS.View(name)
		if errors.Is(err, fs.ErrNotExist) || isFull(err) {
			return nil // the next generation has replaced it, or there is no free descriptor
		}
		if err != nil {
			return withPath(path, err)
		}
		defer f.Close()
		stop := min(*at+scrubBytes, end) // the zeros after the end must stay cached for appends
		if real, isReal := f.(*file); isReal {
			dropCache(real.File, *at, stop-*at)
		}
		var body []byte
		source := &readAhead{file: f, size: end}
		for *at < stop {
			if _, body, err = readRecord(source, end, l, *at, body); err != nil {
				return fmt.Errorf("wal: %s is damaged at byte %d: %w", path, *at, err)
			}
			if *at += headerSize + int64(len(body)); *at == seals {
				*at += 2 * sealSize
			}
		}
		*at %= end
		return nil
	}
}

// Rewrite implements driver.Scrubber. It writes the next generation.
func (s *Storage) Rewrite() error {
	if s.failed != nil {
		return s.failed
	}
	return s.renew(raft.Update{})
}
