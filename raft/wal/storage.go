package wal

import (
	"errors"
	"fmt"
	"io"
	"log/slog"

	"maelraft/raft"
)

// keepBuffer is the largest buffer in bytes that is kept for the next batch.
const keepBuffer = 1 << 20

// Options say what to open.
type Options struct {
	// FS is the directory, as Dir returns it.
	FS FS
	// Identity says who opens it.
	Identity Identity
	// Slack is how many bytes of the log file may be records that nothing depends on any more,
	// before it is written anew without them; they may also be deadShare times as many as the
	// others. Zero is defaultSlack.
	Slack int64
	// Log receives what an operator must know; nil is slog.Default.
	Log *slog.Logger
	// Convert adapts the contents of a directory of format 2 (release d6e2edc) before they are
	// checked against Identity and written in the present format. It must treat an entry the same
	// way on every node. If it fails, the directory stays as it is. Most programs leave it nil; see
	// Format2.
	Convert func(*Format2) error
}

// Storage is a driver.Storage in a directory. It is used by one goroutine at a time, but for Stage.
type Storage struct {
	Options
	lock io.Closer
	// loaded is what Open has found, until Load takes it.
	loaded *raft.Saved

	generation uint64
	file       File
	size       int64 // what was written
	synced     int64 // what is durable
	state      state
	snapshot   raft.Snapshot // index and term alone
	places     []place       // of the entries behind the snapshot
	live       int64         // bytes of the snapshot and of the entries
	// noRewriteBefore is the size up to which the file grows before it is written anew, because
	// there was no room the last time.
	noRewriteBefore int64
	buffer          []byte
	stage           stage
	// failed is why nothing can be promised any more. A sync that has failed may have lost what it
	// was to make durable, and the next one would not say so; nor does anybody know what a failed
	// write has left in the file.
	failed error
}

// Load implements driver.Storage. It returns what Open has found, once.
func (s *Storage) Load() (raft.Saved, error) {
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
	places, err := s.compose(to, next, c.Entries)
	if err != nil {
		return err
	}
	if c.HardState != nil || c.Lives > 0 || c.LeaseFree != nil { // the state a second time
		if _, err := to.batch(next, 0, 0, nil); err != nil {
			return err
		}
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
		s.replace(int(c.Entries[0].Index-s.snapshot.Index-1), places)
	}
	return nil
}

// check refuses what cannot be meant.
func (s *Storage) check(c raft.Update) error {
	base, last := s.snapshot.Index, s.snapshot.Index+raft.Index(len(s.places))
	if c.Snapshot != nil {
		if c.Snapshot.Index < base || c.Snapshot.Index == 0 {
			return fmt.Errorf("wal: a snapshot of %d cannot replace one of %d", c.Snapshot.Index, base)
		}
		base = c.Snapshot.Index
		last = base + raft.Index(len(s.behind(*c.Snapshot)))
	}
	for i, e := range c.Entries {
		first := c.Entries[0].Index
		if first <= base || first > last+1 || e.Index != first+raft.Index(i) {
			return fmt.Errorf("wal: entry %d cannot follow a log from %d to %d", e.Index, base+1, last)
		}
		if e.Config != nil && e.Config.Index != e.Index {
			return fmt.Errorf("wal: a configuration of %d in entry %d", e.Config.Index, e.Index)
		}
	}
	return nil
}

// compose adds a batch of entries, in as many records as it takes.
func (s *Storage) compose(to *composer, st state, entries []raft.Entry) ([]place, error) {
	var places []place
	for first := true; first || len(entries) > 0; first = false {
		var index raft.Index
		if len(entries) > 0 {
			index = entries[0].Index
		}
		part, err := to.batch(st, index, len(entries), func(b []byte, i int) ([]byte, error) { return appendEntry(b, entries[i]) })
		if err != nil {
			return nil, err
		}
		for i := range part {
			part[i].term = entries[i].Term
		}
		places, entries = append(places, part...), entries[len(part):]
	}
	return places, nil
}

// append writes at the end of the file. If there is no room, what went in is cut off again; a draft
// that has taken the last of it gives way.
func (s *Storage) append(b []byte) error {
	n, err := s.file.Write(b)
	if err == nil {
		s.size += int64(n)
		return nil
	}
	if !errors.Is(err, raft.ErrFull) {
		return s.fail(err)
	}
	if cut := s.file.Truncate(s.size); cut != nil {
		return s.fail(cut)
	}
	if d := s.stage.take(); d != nil {
		s.discard(d)
		return s.append(b)
	}
	return fmt.Errorf("wal: %s: %w", s.path(), err)
}

// Sync implements driver.Storage.
func (s *Storage) Sync() error {
	if s.failed != nil {
		return s.failed
	}
	if s.synced == s.size {
		return nil
	}
	if err := s.file.Sync(); err != nil {
		return s.fail(err)
	}
	s.synced = s.size
	return nil
}

// Size returns how many bytes the file has.
func (s *Storage) Size() int64 { return s.size }

// fail makes an error last.
func (s *Storage) fail(err error) error {
	// Not to be taken for a lack of room that ends.
	s.failed = fmt.Errorf("wal: %s: %v; nothing is promised any more", s.path(), err)
	return s.failed
}

func (s *Storage) path() string { return s.FS.Path(nameOf(s.generation)) }

// Close gives the directory back. It syncs nothing, and waits for Stage: nobody else may have the
// directory while something is written to it.
func (s *Storage) Close() error {
	s.discard(s.stage.close())
	var err error
	if s.file != nil {
		err = s.file.Close()
	}
	s.failed = ErrClosed
	return errors.Join(err, s.lock.Close())
}
