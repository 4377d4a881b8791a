package wal_test

import (
	"bytes"
	"errors"
	"io"
	"slices"
	"testing"

	"maelraft/internal/testkit/simfs"
	"maelraft/raft"
	"maelraft/raft/wal"
)

// inBytes is a raft.StoredState of another kind of storage.
type inBytes struct{ *bytes.Reader }

func (inBytes) Close() error { return nil }

// Write stores the snapshot that it is given, however similar a staged or spooled one is.
func TestDraftOfAnotherSnapshotIsNotUsed(t *testing.T) {
	drafts := map[string]func(*wal.Storage, *raft.Snapshot) (*raft.Snapshot, error){
		"spooled": spooled,
		"staged": func(s *wal.Storage, of *raft.Snapshot) (*raft.Snapshot, error) {
			return of, s.Stage(*of)
		},
	}
	for name, change := range map[string]func(*raft.Snapshot){
		"index":   func(s *raft.Snapshot) { s.Index++ },
		"term":    func(s *raft.Snapshot) { s.Term++ },
		"members": func(s *raft.Snapshot) { s.Config = *members(2, 1) },
		"length":  func(s *raft.Snapshot) { s.State, s.Stored = s.State[:len(s.State)/2], nil },
		"bytes":   func(s *raft.Snapshot) { s.State, s.Stored = bytes.ToUpper(s.State), nil },
		"stored":  func(s *raft.Snapshot) { s.Stored = inBytes{bytes.NewReader([]byte("other"))} },
	} {
		for how, draft := range drafts {
			t.Run(how+"/"+name, func(t *testing.T) {
				fs, s := history{}.run(t, 0)
				given, err := draft(s, snapshot(5, 1))
				must(t, err)
				change(given)
				want := *given
				want.State, err = io.ReadAll(given.Reader())
				must(t, err, s.Write(update{Snapshot: given}), s.Close())
				wantDurable(t, fs, raft.Saved{Snapshot: want})
				wantFiles(t, fs, 2)
			})
		}
	}
}

// A spool's file becomes a generation once, and only in its own directory. Other writes copy it.
func TestSpoolIsWrittenSeveralTimes(t *testing.T) {
	ownFS, own := history{}.run(t, 0)
	otherFS, other := history{}.run(t, 0)
	stored, err := spooled(own, snapshot(5, 1))
	must(t, err)
	u := update{Snapshot: stored}
	must(t, other.Write(u), own.Write(u), own.Write(u))
	wantDurable(t, ownFS, raft.Saved{Snapshot: *snapshot(5, 1)})
	wantDurable(t, otherFS, raft.Saved{Snapshot: *snapshot(5, 1)})
}

func TestInitialVotersArriveWithASpool(t *testing.T) {
	fs := simfs.New(logOf())
	s, _, err := open(fs, io.Discard)
	must(t, err)
	stored, err := spooled(s, snapshot(5, 1))
	must(t, err, s.Write(update{Snapshot: stored, Members: me.Voters}))
	if id, err := wal.Whose(fs); err != nil || !slices.Equal(id.Voters, me.Voters) {
		t.Errorf("read %+v, %v", id, err)
	}
}

// A spool whose partial write cannot be cut off is copied by the retry.
func TestSpoolThatCannotBeRewound(t *testing.T) {
	fs, s := history{}.run(t, 0)
	stored, err := spooled(s, snapshot(5, 1))
	must(t, err)
	failOnce(fs, map[simfs.Op]error{simfs.Write: raft.ErrFull, simfs.Truncate: errDisk})
	wantError(t, s.Write(update{Snapshot: stored}), raft.ErrFull.Error())
	must(t, s.Write(update{Snapshot: stored}))
	wantDurable(t, fs, raft.Saved{Snapshot: *snapshot(5, 1)})
}

func TestSpoolIsRemovedAfterAPermanentError(t *testing.T) {
	fs, s := history{}.run(t, 0)
	stored, err := spooled(s, snapshot(5, 1))
	must(t, err)
	failOnce(fs, map[simfs.Op]error{simfs.Sync: errDisk})
	wantError(t, s.Write(update{Snapshot: stored}), errDisk.Error())
	wantFiles(t, fs, 1)
}

// sink is a file that keeps only the first byte of each write, to save time.
type sink struct{ wal.File }

func (f sink) Write(b []byte) (int, error) {
	_, err := f.File.Write(b[:min(1, len(b))])
	return len(b), err
}

type sinks struct{ wal.FS }

func (d sinks) Create(name string) (wal.File, error) {
	f, err := d.FS.Create(name)
	return sink{f}, err
}

// A large state takes many writes and few syncs. No later step hides the failure of one.
func TestEachPartOfALargeStateCanFail(t *testing.T) {
	large := raft.Snapshot{Index: 2, Term: 1, State: make([]byte, 10<<20)}
	for at, failed := 1, true; failed; at++ {
		fs := simfs.New(nil)
		s, _, err := open(sinks{fs}, io.Discard)
		must(t, err)
		syncs := 0
		fs.Steps, fs.Fault = 0, func(op simfs.Op) (int, error) {
			if op == simfs.Sync {
				syncs++
			}
			if fs.Steps == at {
				return 0, errDisk
			}
			return 0, nil
		}
		err = s.Stage(large)
		if failed = fs.Steps >= at; errors.Is(err, errDisk) != failed || syncs > 2 {
			t.Errorf("step %d: %d syncs, %v", at, syncs, err)
		}
		if failed {
			wantFiles(t, fs, 1)
		}
	}
}

func TestSpoolIsClosedWhileItsWriteFails(t *testing.T) {
	fs, s := history{}.run(t, 0)
	stored, err := spooled(s, snapshot(5, 1))
	must(t, err)
	fs.Fault = func(simfs.Op) (int, error) {
		fs.Fault = nil
		must(t, stored.Stored.Close())
		return 0, raft.ErrFull
	}
	wantError(t, s.Write(update{Snapshot: stored}), raft.ErrFull.Error())
	wantFiles(t, fs, 1)
}

func TestSpoolThatCannotBeReadLeavesNoFile(t *testing.T) {
	fs := &flaky{FS: simfs.New(nil)}
	s := opened(t, fs)
	fs.left = 2
	_, err := s.Spool(raft.Snapshot{Index: 2})
	wantError(t, err, errDisk.Error())
	wantFiles(t, fs, 1)
}
