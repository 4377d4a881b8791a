package wal

import (
	"errors"
	"slices"

	"maelraft/raft"
)

// Spool implements driver.Spooler. The spool is a draft of the next generation, so that the Write
// of the snapshot only has to add the entries after it. If another generation is created first,
// that Write copies the state instead. Spool and the spool's methods may be called concurrently
// with the storage's. They return raft.ErrFull if there is no space.
func (s *Storage) Spool(at raft.Snapshot) (raft.Spool, error) {
	generation, number, err := s.stage.begin(^raft.Index(0))
	if err != nil {
		return nil, err
	}
	defer s.stage.running.Done()
	name := asideName(generation, number)
	d, err := s.startDraft(name, generation, s.stage.currentIdentity(), at)
	st := &stored{storage: s, draft: d}
	if err == nil {
		st.file, err = s.FS.View(name)
	}
	if err != nil {
		s.discard(d)
		return nil, withPath(s.FS.Path(name), wrapFull(err))
	}
	st.path, st.layout = s.FS.Path(name), layout{formatVersion, generation}
	s.stage.register(st, generation)
	return st, nil
}

// Write implements raft.Spool.
func (st *stored) Write(b []byte) (n int, err error) {
	err = st.withDraft(func(d *draft) (err error) {
		n, err = d.Write(b)
		return err
	})
	return n, err
}

// Finish implements raft.Spool.
func (st *stored) Finish() error {
	return st.withDraft(func(d *draft) error {
		if err := d.endState(); err != nil {
			return err
		}
		if err := d.file.Sync(); err != nil {
			return err
		}
		st.pieces, d.snapshot.Stored = d.pieces, st
		return nil
	})
}

// withDraft calls f with the draft of a spool.
func (st *stored) withDraft(f func(*draft) error) error {
	st.writing.Lock()
	defer st.writing.Unlock()
	if st.draft == nil {
		return ErrClosed
	}
	if err := f(st.draft); err != nil {
		return withPath(st.storage.FS.Path(st.draft.name), err)
	}
	return nil
}

// takeSpooled takes the draft from a head's spool, if it can become the next generation.
func (s *Storage) takeSpooled(b head) *draft {
	st, ok := b.snapshot.Stored.(*stored)
	if !ok || st.storage != s {
		return nil
	}
	st.writing.Lock()
	defer st.writing.Unlock()
	d := st.draft
	if d == nil || d.to.generation != s.generation+1 {
		return nil
	}
	if !sameSnapshot(d.snapshot, b.snapshot) || !slices.Equal(d.voters, b.identity.Voters) {
		return nil
	}
	st.draft = nil
	return d
}

// renamed tells the spool whose draft has become the current generation the file's new path.
func (s *Storage) renamed(d *draft) {
	st := d.snapshot.Stored.(*stored)
	st.mu.Lock()
	defer st.mu.Unlock()
	st.path = s.path()
}

// giveUp disposes of a draft that could not be completed. A spool that has found the disk full gets
// its draft back, because the Write may be retried and the state exists nowhere else. Any other
// draft is discarded.
func (s *Storage) giveUp(d *draft, spooled bool, cause error) {
	if !spooled || !errors.Is(cause, raft.ErrFull) || d.rewind() != nil {
		s.discard(d) // if this fails, the next Open removes it
		return
	}
	st := d.snapshot.Stored.(*stored)
	st.writing.Lock()
	defer st.writing.Unlock()
	st.draft = d
	if st.closed {
		st.draft = nil
		s.discard(d)
	}
}
