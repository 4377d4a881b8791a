//go:build linux || darwin

package wal_test

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"maelraft/raft"
	"maelraft/raft/wal"
)

// A process without free file descriptors cannot create a generation. The error is temporary:
// nothing is lost, and a retry succeeds.
func TestTooManyOpenFiles(t *testing.T) {
	path, dir, s := realDir(t)
	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil {
		t.Fatal(err)
	}
	allow := func(limit syscall.Rlimit) {
		if err := syscall.Setrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil {
			t.Fatal(err)
		}
	}
	defer allow(limit)
	refused := 0
	for i := range raft.Index(4) {
		next, err := os.Open(path)
		if err != nil {
			t.Fatal(err)
		}
		few := limit
		few.Cur = uint64(next.Fd()) + uint64(i)
		next.Close()
		allow(few)
		added := s.Write(update{Entries: entries(1, i+1, i+1)})
		err = s.Write(update{Snapshot: snapshot(i+1, 1)})
		allow(limit)
		if errors.Is(err, raft.ErrFull) {
			refused++
			err = s.Write(update{Snapshot: snapshot(i+1, 1)})
		}
		if err := errors.Join(added, err, s.Sync()); err != nil {
			t.Fatalf("with %d more files: %v", i, err)
		}
	}
	if refused == 0 {
		t.Error("nothing was refused")
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	if _, saved, err := open(dir, io.Discard); err != nil || saved.Snapshot.Index != 4 {
		t.Errorf("read %+v, %v", saved, err)
	}
}

// A node of release 1 locks only the file "lock". Its directory is in use all the same.
func TestLockOfFormat2(t *testing.T) {
	path := t.TempDir()
	held, err := os.Create(filepath.Join(path, "lock"))
	if err != nil {
		t.Fatal(err)
	}
	dir, err := wal.Dir(path)
	if err := errors.Join(err, syscall.Flock(int(held.Fd()), syscall.LOCK_EX)); err != nil {
		t.Fatal(err)
	}
	if _, _, err := open(dir, io.Discard); !errors.Is(err, wal.ErrLocked) {
		t.Errorf("Open: %v", err)
	}
	if _, err := wal.Read(wal.Options{FS: dir}); !errors.Is(err, wal.ErrLocked) {
		t.Errorf("Read: %v", err)
	}
	_ = held.Close()
	s, _, err := open(dir, io.Discard)
	if err != nil {
		t.Fatal(err)
	}
	_ = s.Close()
}

func TestFileInPlaceOfADirectory(t *testing.T) {
	file := filepath.Join(t.TempDir(), "file")
	must(t, os.WriteFile(file, nil, 0o600))
	for _, path := range []string{file, filepath.Join(file, "data")} {
		dir, err := wal.Dir(path)
		must(t, err)
		_, _, err = open(dir, io.Discard)
		if !errors.Is(err, syscall.ENOTDIR) || strings.Contains(err.Error(), path+": "+path) {
			t.Errorf("got %v", err)
		}
	}
}
