package wal

import (
	"errors"
	"log/slog"

	"maelraft/raft"
)

// Open locks a directory and reads it. An empty directory gets the caller's identity. If the
// directory must not be used, Open changes nothing and returns ErrLocked, ErrDeleted, an
// *IdentityError or a *DamageError. It truncates a torn tail, with a warning. It migrates a
// directory of an earlier release, which needs space for a second copy of the contents; without
// that space the error is raft.ErrFull and the directory keeps its format.
func Open(o Options) (*Storage, error) {
	s := &Storage{Options: o.withDefaults()}
	var err error
	if s.lock, err = s.FS.Lock(); err != nil {
		return nil, withPath(s.FS.Path(""), err)
	}
	if err := s.recover(); err != nil {
		return nil, errors.Join(err, s.release())
	}
	return s, nil
}

func (o Options) withDefaults() Options {
	if o.Log == nil {
		o.Log = slog.Default()
	}
	if o.Slack == 0 {
		o.Slack = defaultSlack
	}
	return o
}

// recover loads the newest generation, or creates the first one.
func (s *Storage) recover() error {
	files, err := list(s.FS)
	if err != nil {
		return err
	}
	s.loaded = &raft.Saved{Members: s.Identity.Voters}
	switch {
	case len(files.generations) > 0:
		err = s.open(files)
	case files.used:
		err = deletedError(s.FS)
	default:
		err = s.next(head{identity: s.Identity})
	}
	if err == nil && !files.used {
		err = s.markUsed()
	}
	if err != nil {
		return err
	}
	if files, err = list(s.FS); err != nil { // next may have replaced an unfinished file
		return err
	}
	return s.remove(files.outdated())
}

// remove durably removes files that are no longer needed.
func (s *Storage) remove(names []string) error {
	if len(names) == 0 {
		return nil
	}
	for _, name := range names {
		s.Log.Info("removing a file that a newer one has replaced", "file", s.FS.Path(name))
		if err := s.FS.Remove(name); err != nil {
			return withPath(s.FS.Path(name), err)
		}
	}
	if err := s.FS.SyncDir(); err != nil {
		return withPath(s.FS.Path(""), err)
	}
	return nil
}

// markUsed creates the marker file, once a generation exists. A marker without a generation shows
// that the log has been deleted.
func (s *Storage) markUsed() error {
	f, err := s.FS.Create(markerFile)
	if err == nil {
		_, err = f.Write([]byte(noteText))
		cut := f.Truncate(int64(len(noteText))) // remove the preallocated zeros
		if _, isReal := f.(*file); isReal {
			// The storage needs only the name. The text is for the operator of a real directory.
			err = errors.Join(err, f.Sync())
		}
		err = errors.Join(err, cut, f.Close(), s.FS.SyncDir())
	}
	if err != nil {
		return withPath(s.FS.Path(markerFile), err)
	}
	return nil
}

// open continues the newest generation.
func (s *Storage) open(found files) error {
	f, err := s.FS.Open(nameOf(found.newest()))
	if err != nil {
		return withPath(s.FS.Path(nameOf(found.newest())), err)
	}
	s.generation, s.file = found.newest(), f
	c, err := s.read(f, s.generation)
	if err != nil {
		return err
	}
	if err := s.settle(c, found); err != nil {
		return err
	}
	saved := c.result()
	saved.Snapshot.State = nil
	saved.Snapshot.Stored, err = s.view() // settle may have replaced the file that was read
	s.loaded = &saved
	return err
}

// read returns the contents of a generation, converted to the current format. It fails if they
// belong to another node.
func (o Options) read(f View, generation uint64) (*contents, error) {
	c, err := replay(f, o.FS.Path(nameOf(generation)), generation, o.Log)
	if c.version == format2 {
		if err == nil {
			err = o.convert(c)
		}
		if err != nil { // only a converted identity can be compared
			return nil, err
		}
	}
	if c.records > 0 { // damage in another node's directory is not ours to report
		if mismatch := o.Identity.check(c.identity, o.FS.Path("")); mismatch != nil {
			return nil, mismatch
		}
	}
	return c, err
}

// result returns what Load returns for these contents.
func (c *contents) result() raft.Saved {
	saved := c.saved.With(c.rescued.update())
	saved.Members = c.identity.Voters
	return saved
}

// check returns an *IdentityError if the identity found in a directory is not id.
func (id Identity) check(found Identity, dir string) error {
	switch {
	case found.Node != id.Node:
		return &IdentityError{dir, "node", found.Node, id.Node}
	case found.Cluster != id.Cluster:
		return &IdentityError{dir, "cluster", found.Cluster, id.Cluster}
	}
	return nil
}
