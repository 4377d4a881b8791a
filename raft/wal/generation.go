package wal

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"maelraft/raft"
)

const (
	// prefix and digits form the name of a generation: log-0000000001.
	prefix = "log-"
	digits = 10
	// suffix marks an unfinished generation, which Open ignores and removes.
	suffix = ".new"
	// markerFile shows that the directory has or had a generation. Its text warns the operator.
	markerFile = "README"
	noteText   = "This directory holds the vote and the log of one node of a cluster. Never delete " +
		"single files. Delete the whole directory only after the node has left the cluster.\n"
)

func nameOf(generation uint64) string { return fmt.Sprintf("%s%0*d", prefix, digits, generation) }

// files classifies the files of a directory.
type files struct {
	generations []uint64 // in order
	unfinished  []string
	used        bool // the marker file exists
}

func list(fs FS) (files, error) {
	var f files
	names, err := fs.List()
	if err != nil {
		return f, withPath(fs.Path(""), err)
	}
	f.used = slices.Contains(names, markerFile)
	for _, name := range names {
		number, complete := strings.CutPrefix(name, prefix)
		if !complete {
			continue
		}
		if strings.HasSuffix(number, suffix) {
			f.unfinished = append(f.unfinished, name)
			continue
		}
		if n, err := strconv.ParseUint(number, 10, 64); err == nil && nameOf(n) == name {
			f.generations = append(f.generations, n)
		}
	}
	slices.Sort(f.generations)
	slices.Sort(f.unfinished)
	return f, nil
}

func (f files) newest() uint64 { return f.generations[len(f.generations)-1] }

// outdated returns the files that can be removed once the newest generation has been verified.
func (f files) outdated() []string {
	var names []string
	for _, g := range f.generations[:max(len(f.generations), 1)-1] {
		names = append(names, nameOf(g))
	}
	return append(names, f.unfinished...)
}

// head is the initial contents of a new generation.
type head struct {
	identity Identity
	snapshot raft.Snapshot
	state    state
	entries  []raft.Entry
}

// compact writes an update with a snapshot as a new generation, without the entries that the
// snapshot covers.
func (s *Storage) compact(c raft.Update) error {
	kept := s.retainedAfter(*c.Snapshot)
	if len(c.Entries) > 0 {
		kept = kept[:c.Entries[0].Index-c.Snapshot.Index-1]
	}
	b := head{s.Identity, *c.Snapshot, s.state.with(c), slices.Concat(kept, c.Entries)}
	if s.recordsVoters(c) {
		b.identity.Voters = c.Members
	}
	return s.next(b)
}

// recordsVoters reports whether an update brings the initial voters to a directory that has none.
// They are part of the first record, so such an update starts a new generation.
func (s *Storage) recordsVoters(c raft.Update) bool {
	return len(s.Identity.Voters) == 0 && len(c.Members) > 0
}

// retainedAfter returns the entries that remain valid after a snapshot.
func (s *Storage) retainedAfter(snapshot raft.Snapshot) []raft.Entry {
	i := int(snapshot.Index - s.snapshot.Index)
	switch {
	case i == 0 && snapshot.Term == s.snapshot.Term:
		return s.entries
	case i >= 1 && i <= len(s.entries) && s.entries[i-1].Term == snapshot.Term:
		return s.entries[i:]
	}
	return nil
}

// next writes the next generation and switches to it. It removes the old file last, so that a
// complete generation exists at every moment.
func (s *Storage) next(b head) error {
	d := s.takeSpooled(b)
	spooled := d != nil
	if !spooled {
		d = s.takeStaged(b)
	}
	var err error
	if d == nil {
		d, err = s.newDraft(nameOf(s.generation+1)+suffix, s.generation+1, b.identity, b.snapshot)
	}
	if err == nil {
		err = d.finish(b)
	}
	name := nameOf(s.generation + 1)
	if err == nil {
		err = s.FS.Rename(d.name, name)
	}
	if err != nil {
		s.giveUp(d, spooled, err)
		if isHarmless(err) {
			return withPath(s.FS.Path(name), err)
		}
		return s.failAt(name, err)
	}
	old, oldName := s.file, nameOf(s.generation)
	s.file, s.generation, s.seals = d.file, d.to.generation, d.seals
	if spooled {
		s.renamed(d)
	}
	if err := s.FS.SyncDir(); err != nil {
		return s.fail(err)
	}
	s.size, s.synced, s.noRewriteBefore, s.scrubbed = d.to.base, d.to.base, 0, nil
	s.Identity, s.state = b.identity, b.state
	s.resetIndex(b.snapshot, d.pieces, b.entries)
	s.discard(s.stage.follow(s.generation, b.identity, b.snapshot.Index))
	if old != nil {
		// If a power cut brought the old file back, it would hide a loss of the new one.
		if err := errors.Join(old.Close(), s.FS.Remove(oldName), s.FS.SyncDir()); err != nil {
			s.Log.Warn("cannot remove an obsolete file; the next start will remove it",
				"file", s.FS.Path(oldName), "error", err)
		}
	}
	return nil
}

// isHarmless reports whether the storage can go on with its file after this error of a new one.
func isHarmless(err error) bool {
	return errors.Is(err, raft.ErrFull) || errors.Is(err, errUnreadable)
}

// finish writes the rest of a generation's head, and syncs the file.
func (d *draft) finish(b head) error {
	rest, err := d.to.batch(b.state, b.entries)
	for len(rest) > 0 { // it is empty after an error
		if err := d.flush(); err != nil {
			return err
		}
		rest, err = d.to.batch(b.state, rest)
	}
	if err != nil {
		return err
	}
	d.to.complete()
	if err := d.flush(); err != nil {
		return err
	}
	return d.file.Sync()
}
