package wal_test

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"maelraft/internal/testkit/short"
	"maelraft/internal/testkit/simfs"
	"maelraft/raft"
	"maelraft/raft/driver"
	"maelraft/raft/wal"
)

// counting is a directory that counts the bytes written to its files, and can block writes.
type counting struct {
	wal.FS
	written atomic.Int64
	synced  int64         // the value of written at the last sync
	most    int64         // the most bytes between two syncs
	gate    chan struct{} // each write waits for it, unless it is nil
}

type countingFile struct {
	wal.File
	of *counting
}

func (c *counting) Create(name string) (wal.File, error) {
	f, err := c.FS.Create(name)
	return countingFile{f, c}, err
}

func (f countingFile) Write(b []byte) (int, error) {
	if f.of.gate != nil {
		<-f.of.gate
	}
	f.of.written.Add(int64(len(b)))
	return f.File.Write(b)
}

func (f countingFile) Sync() error {
	written := f.of.written.Load()
	f.of.most, f.of.synced = max(f.of.most, written-f.of.synced), written
	return f.File.Sync()
}

// A large state is synced in parts, because a concurrent sync of the log waits for all unwritten
// data.
func TestLargeStateIsSyncedInParts(t *testing.T) {
	fs := &counting{FS: simfs.New(nil)}
	s, _, err := open(fs, io.Discard)
	if err != nil {
		t.Fatal(err)
	}
	size := max(short.Runs(30), 11) << 20 // more than may be written between two syncs
	large := raft.Snapshot{Index: 2, Term: 1, Config: *members(1, 1), State: make([]byte, size)}
	err = s.Write(update{HardState: hard(1, "n1"), Snapshot: &large})
	if err := errors.Join(err, s.Close()); err != nil {
		t.Fatal(err)
	}
	if fs.most > 10<<20 {
		t.Errorf("%d bytes are written between two syncs", fs.most)
	}
}

// A staged snapshot is not written again, so a large state adds no cost to Write.
func TestStagedStateIsNotWrittenAgain(t *testing.T) {
	large := raft.Snapshot{Index: 2, Term: 1, Config: *members(1, 1), State: bytes.Repeat([]byte("state"), 1_000_000)}
	for _, staged := range []bool{false, true} {
		fs := &counting{FS: simfs.New(nil)}
		s, _, err := open(fs, io.Discard)
		if err != nil {
			t.Fatal(err)
		}
		if err := s.Write(update{HardState: hard(1, "n1"), Entries: entries(1, 1, 5)}); err != nil {
			t.Fatal(err)
		}
		if staged {
			if err := s.Stage(large); err != nil {
				t.Fatal(err)
			}
		}
		before := fs.written.Load()
		if err := s.Write(update{Snapshot: &large}); err != nil {
			t.Fatal(err)
		}
		if got := fs.written.Load() - before; got < 5_000_000 != staged || staged && got > 1000 {
			t.Errorf("staged %t: Write has written %d bytes", staged, got)
		}
		_ = s.Close()
		_, got, err := open(fs.FS, io.Discard)
		want := raft.Saved{HardState: *hard(1, "n1"), Snapshot: large, Entries: entries(1, 1, 5)[2:]}
		if err != nil || !same(got, want) {
			t.Errorf("staged %t: read a log from %d to %d, %v", staged, got.Snapshot.Index+1, int(got.Snapshot.Index)+len(got.Entries), err)
		}
	}
}

// logsIn returns the names of the logs in a directory, finished or not.
func logsIn(fs wal.FS) []string {
	names, _ := fs.List()
	return slices.DeleteFunc(names, func(name string) bool { return !strings.HasPrefix(name, "log-") })
}

// If another generation is created while a snapshot is being staged, the draft is discarded.
func TestStagedTooLate(t *testing.T) {
	fs := simfs.New(whole(t))
	s, want, err := open(fs, io.Discard)
	if err != nil {
		t.Fatal(err)
	}
	own, leaders := snapshot(24, 4), snapshot(22, 4)
	fs.Fault = func(op simfs.Op) (int, error) {
		if op == simfs.Write {
			fs.Fault = nil
			return 0, s.Write(update{Snapshot: leaders})
		}
		return 0, nil
	}
	if err := errors.Join(s.Stage(*own), s.Write(update{Snapshot: own}), s.Close()); err != nil {
		t.Fatal(err)
	}
	want.Snapshot, want.Entries = *own, want.Entries[4:]
	_, got, err := open(fs, io.Discard)
	if names := logsIn(fs); err != nil || !same(got, want) || len(names) != 1 {
		t.Errorf("wrote %+v\nread  %+v, %v\n%v", want, got, err, names)
	}
}

// A snapshot that is staged while another draft is being completed gets its own file.
func TestStageDuringCompaction(t *testing.T) {
	for _, at := range []simfs.Op{simfs.Write, simfs.Sync, simfs.Rename, simfs.SyncDir, simfs.Remove} {
		fs := simfs.New(whole(t))
		s, want, err := open(fs, io.Discard)
		if err != nil {
			t.Fatal(err)
		}
		first, second := snapshot(22, 4), snapshot(24, 4)
		if err := s.Stage(*first); err != nil {
			t.Fatal(err)
		}
		fs.Fault = func(op simfs.Op) (int, error) {
			if op == at {
				fs.Fault = nil
				return 0, s.Stage(*second)
			}
			return 0, nil
		}
		if err := s.Write(update{Snapshot: first}); err != nil || fs.Fault != nil {
			t.Fatal(at, err)
		}
		for _, image := range fs.Left() {
			_, got, err := open(simfs.New(image), io.Discard)
			if want := want.With(update{Snapshot: first}); err != nil || !same(got, want) {
				t.Fatalf("staged at the %s: wrote %+v\nread  %+v, %v", at, want, got, err)
			}
		}
		if err := errors.Join(s.Write(update{Snapshot: second}), s.Close()); err != nil {
			t.Fatal(at, err)
		}
		want.Snapshot, want.Entries = *second, want.Entries[4:]
		_, got, err := open(fs, io.Discard)
		if names := logsIn(fs); err != nil || !same(got, want) || len(names) != 1 {
			t.Errorf("staged at the %s: wrote %+v\nread  %+v, %v\n%v", at, want, got, err, names)
		}
	}
}

// The power fails at any step while a snapshot is staged and a batch is written concurrently.
func TestCrashDuringStageAndWrite(t *testing.T) {
	all := slices.Concat(script, elections)
	for _, within := range []int{1, 3} {
		t.Run(fmt.Sprintf("in step %d", within), func(t *testing.T) {
			everyCrash(t, modelOf(all), tight, 1700, func(fs *simfs.FS, s *wal.Storage) (begun, acknowledged int, err error) {
				return runDuringStage(fs, s, all, within)
			})
		})
	}
}

// runDuringStage runs the batch before each snapshot in the middle of staging that snapshot, at the
// given step.
func runDuringStage(fs *simfs.FS, s *wal.Storage, script [][]update, within int) (begun, acknowledged int, err error) {
	crash := fs.Fault
	defer func() { fs.Fault = crash }()
	for i := range script {
		done := false
		runBatch := func() {
			done = true
			b, a, e := runBatches(s, script[i:i+1], unstaged)
			begun, acknowledged, err = begun+b, acknowledged+a, e
		}
		steps := 0
		fs.Fault = func(op simfs.Op) (int, error) {
			if _, err := crash(op); err != nil {
				return 0, err
			}
			if steps++; !done && steps == within {
				runBatch()
				if fs.Down() {
					return 0, simfs.ErrCrash
				}
			}
			return 0, nil
		}
		stage(s, script, i, 1)
		fs.Fault = crash
		if !done {
			runBatch()
		}
		if err != nil {
			return begun, acknowledged, err
		}
	}
	return begun, acknowledged, nil
}

// When the disk is full, the staged draft is discarded to free space. Its snapshot is written
// later, by Write.
func TestDraftIsDiscardedWhenFull(t *testing.T) {
	fs := simfs.New(whole(t))
	s, want, err := open(fs, io.Discard)
	if err != nil {
		t.Fatal(err)
	}
	own := snapshot(24, 4)
	if err := s.Stage(*own); err != nil {
		t.Fatal(err)
	}
	fs.Fault = func(op simfs.Op) (int, error) {
		if names := logsIn(fs); op == simfs.Write && len(names) > 1 {
			return 3, raft.ErrFull
		}
		return 0, nil
	}
	more := entries(5, 26, 27)
	if err := errors.Join(s.Write(update{Entries: more}), s.Sync()); err != nil {
		t.Fatal(err)
	}
	fs.Fault = nil
	if err := errors.Join(s.Write(update{Snapshot: own}), s.Close()); err != nil {
		t.Fatal(err)
	}
	want.Snapshot, want.Entries = *own, append(want.Entries[4:], more...)
	if _, got, err := open(fs, io.Discard); err != nil || !same(got, want) {
		t.Errorf("wrote %+v\nread  %+v, %v", want, got, err)
	}
}

// A snapshot that is older than the current generation's is not staged.
func TestOldSnapshotIsNotStaged(t *testing.T) {
	fs := simfs.New(whole(t))
	s, _, err := open(fs, io.Discard)
	if err != nil {
		t.Fatal(err)
	}
	before := fs.Steps
	if err := s.Stage(*snapshot(19, 3)); err != nil || fs.Steps != before {
		t.Errorf("%d steps, %v", fs.Steps-before, err)
	}
}

// Stage runs concurrently with Write on real files, for the race detector.
func TestStageConcurrentWithWrite(t *testing.T) {
	dir, err := wal.Dir(filepath.Join(t.TempDir(), "data"))
	if err != nil {
		t.Fatal(err)
	}
	s, _, err := openWith(dir, io.Discard, 1000)
	if err != nil {
		t.Fatal(err)
	}
	var m driver.MemoryStorage
	write := func(c update) {
		if err := s.Write(c); err != nil {
			t.Fatal(err)
		}
		_ = m.Write(c)
	}
	last := raft.Index(0)
	for round := range raft.Index(10) {
		write(update{Entries: entries(1, last+1, last+5)})
		last += 5
		own := &raft.Snapshot{Index: last, Term: 1, Config: *members(last-1, 1), State: bytes.Repeat(fmt.Append(nil, round), 100_000)}
		staged := make(chan error, 1)
		go func() { staged <- s.Stage(*own) }()
		for range 20 { // the file is rewritten meanwhile
			write(update{HardState: hard(1, raft.NodeID(fmt.Sprint("n", last))), Entries: entries(1, last+1, last+3)})
			last += 3
		}
		if err := <-staged; err != nil {
			t.Fatal(err)
		}
		write(update{Snapshot: own})
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	want, _ := m.Load()
	if _, got, err := open(dir, io.Discard); err != nil || !same(got, want) {
		t.Errorf("read a log from %d to %d, %v", got.Snapshot.Index+1, int(got.Snapshot.Index)+len(got.Entries), err)
	}
}

// Close keeps the lock until Stage has finished, and Stage writes nothing after Close.
func TestCloseWaitsForStage(t *testing.T) { synctest.Test(t, closeWaitsForStage) }

func closeWaitsForStage(t *testing.T) {
	fs := &counting{FS: simfs.New(nil)}
	s, _, err := open(fs, io.Discard)
	if err != nil {
		t.Fatal(err)
	}
	fs.gate = make(chan struct{})
	staged, closed := make(chan error, 1), make(chan error, 1)
	go func() { staged <- s.Stage(raft.Snapshot{Index: 1, Term: 1, State: make([]byte, 3<<20)}) }()
	fs.gate <- struct{}{} // Stage has started, and blocks in its next write
	go func() { closed <- s.Close() }()
	synctest.Wait()
	if len(closed) > 0 {
		t.Error("Close returned while Stage was running")
	}
	close(fs.gate)
	if err := errors.Join(<-staged, <-closed); err != nil {
		t.Error(err)
	}
	if err := s.Stage(*snapshot(1, 1)); !errors.Is(err, wal.ErrClosed) {
		t.Error("Stage did not return ErrClosed after Close")
	}
	if names := logsIn(fs); len(names) != 1 {
		t.Errorf("left behind: %v", names)
	}
}
