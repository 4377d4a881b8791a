package wal_test

import (
	"errors"
	"io"
	"slices"
	"testing"

	"maelraft/internal/testkit/simfs"
	"maelraft/raft"
	"maelraft/raft/wal"
)

// appendOnly is a directory whose files cannot be overwritten.
type appendOnly struct{ wal.FS }

func (d appendOnly) Open(name string) (wal.File, error) {
	f, err := d.FS.Open(name)
	return struct{ wal.File }{f}, err
}

// TestRestartAfterFailedSync fails each sync of a file or of the directory in turn, and restarts
// the process with the page cache intact. What the new process has read survives a power cut.
func TestRestartAfterFailedSync(t *testing.T) {
	for name, wrap := range map[string]func(wal.FS) wal.FS{
		"overwrite": func(fs wal.FS) wal.FS { return fs },
		"copy":      func(fs wal.FS) wal.FS { return appendOnly{fs} },
	} {
		for _, ahead := range []int{unstaged, 0} {
			for nth := 1; ; nth++ {
				fs, failed := runWithFailedSync(nth, ahead)
				if !failed {
					break
				}
				_, seen, err := open(wrap(fs), io.Discard)
				if err != nil {
					t.Fatalf("%s, sync %d failed: %v", name, nth, err)
				}
				for _, image := range fs.Left() {
					if _, saved, err := open(simfs.New(image), io.Discard); err != nil || !same(seen, saved) {
						t.Fatalf("%s, sync %d failed: saw %+v\nread %+v, %v", name, nth, seen, saved, err)
					}
				}
			}
		}
	}
}

// runWithFailedSync runs the script until its nth sync fails, and reports whether there was one.
func runWithFailedSync(nth, ahead int) (fs *simfs.FS, failed bool) {
	fs = simfs.New(nil)
	fs.Fault = func(op simfs.Op) (int, error) {
		if op == simfs.Sync || op == simfs.SyncDir {
			if nth--; nth == 0 {
				return 0, errors.New("input/output error")
			}
		}
		return 0, nil
	}
	if s, _, err := open(fs, io.Discard); err == nil {
		_, _, _ = runBatches(s, script, ahead)
	}
	fs.Reopen()
	return fs, nth <= 0
}

// TestCrashWhileSettling: the last batch was acknowledged although no record proves it durable, so
// it must survive a crash while it is written again.
func TestCrashWhileSettling(t *testing.T) {
	states := model()
	crashWhileOpening(t, whole(t), states[len(states)-1], 1)
}

// crashWhileOpening cuts the power at each step of Open, up to depth times in a row. Whatever is
// left opens with the wanted contents.
func crashWhileOpening(t *testing.T, image map[string][]byte, want raft.Saved, depth int) {
	t.Helper()
	if _, got, err := open(simfs.New(image), io.Discard); err != nil || !same(got, want) {
		t.Fatalf("want %+v\nread %+v, %v", want, got, err)
	}
	for at, crashed := 1, depth > 0; crashed; at++ {
		fs := simfs.New(image)
		fs.CrashAt(at)
		_, _, _ = open(fs, io.Discard)
		crashed = fs.Down()
		for _, left := range fs.Left() {
			crashWhileOpening(t, left, want, depth-1)
		}
	}
}

// TestInitialVotersAreRecordedOnce: a directory takes its voters from its Identity or else from
// the first update that has some, even if a snapshot was staged before that, and keeps them.
func TestInitialVotersAreRecordedOnce(t *testing.T) {
	first, other := []raft.NodeID{"n1", "n2"}, []raft.NodeID{"n7"}
	staged := snapshot(2, 1)
	for name, c := range map[string]struct {
		identity []raft.NodeID
		update   update
	}{
		"identity": {first, update{Members: other}},
		"update":   {nil, update{Members: first}},
		"snapshot": {nil, update{Members: first, Snapshot: staged}},
	} {
		fs := simfs.New(nil)
		id := wal.Identity{Node: me.Node, Cluster: me.Cluster, Voters: c.identity}
		s, err := wal.Open(wal.Options{FS: fs, Identity: id})
		if err != nil {
			t.Fatal(err)
		}
		if saved, _ := s.Load(); !slices.Equal(saved.Members, c.identity) {
			t.Errorf("%s: a new directory has members %v", name, saved.Members)
		}
		err = errors.Join(s.Write(update{Entries: entries(1, 1, 4)}), s.Stage(*staged),
			s.Write(c.update), s.Write(update{Members: other}), s.Sync())
		if err != nil {
			t.Fatal(err)
		}
		for _, image := range fs.Left() {
			_, saved, err := open(simfs.New(image), io.Discard)
			if err != nil || !slices.Equal(saved.Members, first) || saved.Entries[len(saved.Entries)-1].Index != 4 {
				t.Errorf("%s: read %+v, %v", name, saved, err)
			}
		}
	}
}

// onWrite is a writer that calls a function.
type onWrite func()

func (f onWrite) Write(b []byte) (int, error) {
	f()
	return len(b), nil
}

// The cache drops a page after the replay, when Open warns of a torn end. Open must not seal the
// bytes that the disk has there.
func TestRecordChangesBeforeItIsWrittenAgain(t *testing.T) {
	fs := simfs.New(logOf(noOps(1, 1), torn))
	head := len(logOf()[wal.NameOf(1)])
	_, _, err := open(fs, onWrite(func() { fs.Flip(wal.NameOf(1), 8*head) }))
	wantError(t, err, "has changed since it was read")
}

func TestRecordCannotDeclareItselfDurable(t *testing.T) {
	content := logOf(noOps(1, 1))[wal.NameOf(1)]
	content[slices.Max(wal.Records(content))+10] = 1 // a durable length of 64 KiB
	fs := simfs.New(only(wal.Reseal(content, 1)))
	_, _, err := open(fs, io.Discard)
	must(t, err)
	wantAllSealed(t, fs, wal.NameOf(1))
}
