package wal_test

import (
	"bytes"
	"cmp"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"maelraft/internal/testkit/simfs"
	"maelraft/raft"
	"maelraft/raft/driver"
	"maelraft/raft/wal"
)

// realDir returns a real directory, and an open storage in it.
func realDir(t *testing.T) (path string, dir wal.FS, s *wal.Storage) {
	t.Helper()
	path = filepath.Join(t.TempDir(), "above", "data")
	dir, err := wal.Dir(path)
	if err != nil {
		t.Fatal(err)
	}
	if s, _, err = open(dir, io.Discard); err != nil {
		t.Fatal(err)
	}
	return path, dir, s
}

// Deleting files does not admit a second process while the first one runs. Deleting the whole
// directory does, but then the first process's syncs fail.
func TestOneProcessWhateverIsDeleted(t *testing.T) {
	path, dir, s := realDir(t)
	files, err := os.ReadDir(path)
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range files {
		if err := os.Remove(filepath.Join(path, f.Name())); err != nil {
			t.Fatal(err)
		}
		if _, _, err := open(dir, io.Discard); !errors.Is(err, wal.ErrLocked) {
			t.Errorf("without %s a second process got in: %v", f.Name(), err)
		}
	}
	if err := errors.Join(s.Write(update{Entries: entries(1, 1, 1)}), s.Sync()); err == nil {
		t.Error("Sync succeeded on a deleted file")
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}

	path, dir, s = realDir(t)
	if err := os.RemoveAll(path); err != nil {
		t.Fatal(err)
	}
	if _, _, err := open(dir, io.Discard); err != nil {
		t.Errorf("a new directory that replaces a deleted one: %v", err)
	}
	if err := errors.Join(s.Write(update{Entries: entries(1, 1, 1)}), s.Sync()); err == nil {
		t.Error("Sync succeeded in a deleted directory")
	}
}

// A log that another process has emptied or cut fails by the next sync, also if the storage's own
// write gives the file its length back.
func TestCutWhileRunning(t *testing.T) {
	small := entries(1, 2, 2)
	large := []raft.Entry{{Index: 2, Term: 1, Command: bytes.Repeat([]byte("x"), 2<<20)}}
	for name, c := range map[string]struct {
		missing       int64 // bytes, or 0 for all
		before, after []raft.Entry
	}{
		"emptied":                {after: small},
		"cut":                    {missing: 10, after: small},
		"before a large write":   {after: large},
		"before a preallocation": {before: large, after: small},
		"between write and sync": {missing: 10, before: small},
	} {
		path, _, s := realDir(t)
		file := filepath.Join(path, wal.NameOf(1))
		err := errors.Join(s.Write(update{Entries: entries(1, 1, 1)}), s.Sync(),
			s.Write(update{Entries: c.before}))
		length := s.Size() - cmp.Or(c.missing, s.Size())
		if err := errors.Join(err, os.Truncate(file, length)); err != nil {
			t.Fatal(err)
		}
		if c.after != nil {
			_ = s.Write(update{Entries: c.after}) // Sync repeats its error
		}
		if err := s.Sync(); err == nil || !strings.Contains(err.Error(), file) {
			t.Errorf("%s: %v", name, err)
		}
		_ = s.Close()
	}
}

func TestLossIsNoticedWithoutAWrite(t *testing.T) {
	empty := func(file string) error { return os.Truncate(file, 0) }
	for name, lose := range map[string]func(string) error{"emptied": empty, "deleted": os.Remove} {
		path, _, s := realDir(t)
		file := filepath.Join(path, wal.NameOf(1))
		verify := driver.Verifier(s).VerifyStored
		err := errors.Join(s.Write(update{Entries: entries(1, 1, 1)}), s.Sync(), verify())
		if err := errors.Join(err, lose(file)); err != nil {
			t.Fatal(err)
		}
		err = verify()
		if !errors.Is(err, wal.ErrDeleted) || !strings.Contains(err.Error(), file) {
			t.Errorf("%s: %v", name, err)
		}
		_ = s.Close()
	}
}

// Truncating a partial write must not give a cut file its length back.
func TestTruncateNoticesACut(t *testing.T) {
	dir, err := wal.Dir(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	f, err := dir.Create("file")
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	_, err = f.Write([]byte("contents"))
	if err := errors.Join(err, os.Truncate(dir.Path("file"), 0)); err != nil {
		t.Fatal(err)
	}
	if errors.Join(f.Truncate(4), f.Sync()) == nil {
		t.Error("the cut was not noticed")
	}
}

// Small batches overwrite preallocated zeros, so a sync need not update the file's size. Open
// recognizes the remaining zeros. A large batch preallocates none.
func TestPreallocation(t *testing.T) {
	path, dir, s := realDir(t)
	write := func(e ...raft.Entry) (length int64) {
		t.Helper()
		if err := errors.Join(s.Write(update{Entries: e}), s.Sync()); err != nil {
			t.Fatal(err)
		}
		info, err := os.Stat(filepath.Join(path, wal.NameOf(1)))
		if err != nil {
			t.Fatal(err)
		}
		return info.Size()
	}
	first := write(entries(1, 1, 1)...)
	for i := raft.Index(2); i <= 10; i++ {
		if length := write(entries(1, i, i)...); length != first || length <= s.Size() {
			t.Errorf("after entry %d the file has %d bytes, %d of them written, and had %d", i, length, s.Size(), first)
		}
	}
	var logs bytes.Buffer
	reopen := func() (saved raft.Saved) {
		t.Helper()
		err := s.Close()
		if err == nil {
			s, saved, err = open(dir, &logs)
		}
		if err != nil {
			t.Fatal(err)
		}
		return saved
	}
	if saved := reopen(); len(saved.Entries) != 10 || logs.Len() > 0 {
		t.Errorf("%d entries, and the log says: %s", len(saved.Entries), &logs)
	}
	large := raft.Entry{Index: 11, Term: 1, Command: bytes.Repeat([]byte("x"), 1<<20)}
	if length := write(large); length != s.Size() {
		t.Errorf("%d bytes were written, and the file has %d", s.Size(), length)
	}
	if saved := reopen(); len(saved.Entries) != 11 || logs.Len() > 0 {
		t.Errorf("%d entries, and the log says: %s", len(saved.Entries), &logs)
	}
}

// The marker file is for operators, so it has no trailing zeros.
func TestMarkerFileIsText(t *testing.T) {
	path, _, _ := realDir(t)
	text, err := os.ReadFile(filepath.Join(path, "README"))
	if err != nil || !bytes.HasSuffix(text, []byte("the cluster.\n")) {
		t.Errorf("%d bytes, %v", len(text), err)
	}
}

// markerSpy is a user's file system whose marker file must not be synced.
type markerSpy struct{ wal.FS }

type unsyncedFile struct{ wal.File }

func (unsyncedFile) Sync() error { return errors.New("the marker file was synced") }

func (s markerSpy) Create(name string) (wal.File, error) {
	f, err := s.FS.Create(name)
	if name == "README" {
		f = unsyncedFile{f}
	}
	return f, err
}

// A user's file system may count its syncs to place a crash, so the marker file adds none.
func TestMarkerFileOfAnotherFileSystemIsNotSynced(t *testing.T) {
	dir, err := wal.Dir(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	s, _, err := open(markerSpy{dir}, io.Discard)
	if err != nil {
		t.Fatal(err)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
}

// The log file is locked too, because some network file systems lock a directory only locally.
func TestLogIsLocked(t *testing.T) {
	path, dir, _ := realDir(t)
	if _, err := dir.Open(wal.NameOf(1)); !errors.Is(err, wal.ErrLocked) {
		t.Errorf("%s was opened twice: %v", path, err)
	}
}

// A node whose log has been deleted has forgotten its votes: it does not start as a new one.
func TestDeletedLogIsRefused(t *testing.T) {
	image := whole(t)
	fs := simfs.New(image)
	s, _, err := open(fs, io.Discard)
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(s.Close(), fs.Remove(wal.NameOf(4))); err != nil {
		t.Fatal(err)
	}
	steps := fs.Steps
	if _, _, err := open(fs, io.Discard); !errors.Is(err, wal.ErrDeleted) || fs.Steps > steps {
		t.Errorf("%d steps, %v", fs.Steps-steps, err)
	}
	for _, name := range logsIn(fs) {
		t.Errorf("made %s", name)
	}
}

// Only the user who runs the node can read its files.
func TestPrivateFiles(t *testing.T) {
	path, _, _ := realDir(t)
	err := filepath.WalkDir(filepath.Dir(path), func(name string, entry os.DirEntry, err error) error {
		if err != nil {
			return err
		}
		info, err := entry.Info()
		if err == nil && info.Mode().Perm()&0o077 != 0 {
			t.Errorf("%s has mode %v", name, info.Mode())
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

// TestCutOrInserted removes each record from the middle of a log, duplicates it, or inserts a byte
// as a text-mode copy does. All of these are corruption, because a crash moves no data.
func TestCutOrInserted(t *testing.T) {
	image := whole(t)[wal.NameOf(4)]
	starts := wal.Records(image)
	if len(starts) < 6 {
		t.Fatalf("records at %v", starts)
	}
	for i, from := range starts[:len(starts)-1] {
		to := starts[i+1]
		for how, content := range map[string][]byte{
			"cut out":         slices.Concat(image[:from], image[to:]),
			"cut out in part": slices.Concat(image[:from+1], image[to-1:]),
			"there twice":     slices.Concat(image[:to], image[from:]),
			"with a line end": slices.Concat(image[:to-1], []byte{'\r'}, image[to-1:]),
		} {
			fs := simfs.New(map[string][]byte{wal.NameOf(4): content})
			_, _, err := open(fs, io.Discard)
			refusal := (*wal.DamageError)(nil)
			if !errors.As(err, &refusal) || fs.Steps > 0 {
				t.Errorf("record %d of %d %s: %v", i, len(starts), how, err)
			}
		}
	}
}

// A file without preallocated zeros is continued at its end, and a cut of it is noticed.
func TestFileKnowsItsLength(t *testing.T) {
	for _, added := range []string{"", strings.Repeat("x", 100<<10)} {
		path := t.TempDir()
		writeImage(t, path, map[string][]byte{"file": []byte("old")})
		dir, err := wal.Dir(path)
		must(t, err)
		f, err := dir.Open("file")
		must(t, err)
		if added != "" {
			_, err = f.Write([]byte(added))
		}
		got, readErr := os.ReadFile(dir.Path("file"))
		must(t, err, readErr)
		if string(got) != "old"+added {
			t.Errorf("after %d more bytes, the file has %d", len(added), len(got))
		}
		must(t, os.Truncate(dir.Path("file"), int64(len(got)-1)))
		wantError(t, f.Sync(), "emptied or cut")
		must(t, f.Close())
		if _, err := f.Size(); !errors.Is(err, os.ErrClosed) {
			t.Errorf("after Close: %v", err)
		}
	}
}
