package wal_test

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"runtime"
	"slices"
	"strings"
	"testing"

	"maelraft/internal/testkit/short"
	"maelraft/internal/testkit/simfs"
	"maelraft/raft"
	"maelraft/raft/driver"
	"maelraft/raft/wal"
)

var _ driver.Spooler = (*wal.Storage)(nil)

// noisy returns a snapshot with a state of random bytes.
func noisy(index raft.Index, size int) *raft.Snapshot {
	s := snapshot(index, 1)
	s.State = make([]byte, size)
	_, _ = rand.NewChaCha8([32]byte{byte(index)}).Read(s.State)
	return s
}

// spooling is a snapshot that is being written to a spool.
type spooling struct {
	raft.Spool
	of   raft.Snapshot
	rest []byte
}

// startSpool writes all but the last bytes of a snapshot to a spool.
func startSpool(s *wal.Storage, of *raft.Snapshot) (*spooling, error) {
	at, cut := *of, len(of.State)-3
	at.State = nil
	spool, err := s.Spool(at)
	if err != nil {
		return nil, err
	}
	if _, err := spool.Write(of.State[:cut]); err != nil {
		return nil, errors.Join(err, spool.Close())
	}
	at.Stored = spool
	return &spooling{spool, at, of.State[cut:]}, nil
}

// finish writes the rest, and returns the snapshot for Write.
func (p *spooling) finish() (*raft.Snapshot, error) {
	_, err := p.Write(p.rest)
	if err == nil {
		err = p.Finish()
	}
	if err != nil {
		return nil, errors.Join(err, p.Close())
	}
	return &p.of, nil
}

func spooled(s *wal.Storage, of *raft.Snapshot) (*raft.Snapshot, error) {
	p, err := startSpool(s, of)
	if err != nil {
		return nil, err
	}
	return p.finish()
}

// runSpooled runs a script with streamed snapshots. Each spool stays unfinished while the given
// number of updates before its own are written and synced.
func runSpooled(s *wal.Storage, script []update, ahead int) (begun, acknowledged int, err error) {
	spools := map[int]*spooling{}
	for i, c := range script {
		for j := i; j <= min(i+ahead, len(script)-1) && err == nil; j++ {
			if script[j].Snapshot != nil && spools[j] == nil {
				spools[j], err = startSpool(s, script[j].Snapshot)
			}
		}
		if err == nil && c.Snapshot != nil {
			c.Snapshot, err = spools[i].finish()
		}
		if err != nil {
			return i, i, err
		}
		if err := errors.Join(s.Write(c), s.Sync()); err != nil {
			return i + 1, i, err
		}
	}
	return len(script), len(script), nil
}

// TestSpoolCrashPoints is TestCrashPoints for streamed snapshots. With four updates ahead, another
// generation intervenes. The large state has reached its file in part while the log is written.
func TestSpoolCrashPoints(t *testing.T) {
	all := slices.Concat(slices.Concat(script, elections)...)
	large := []update{
		{Entries: entries(1, 1, 2)}, {HardState: hard(2, "n2")}, {Snapshot: noisy(9, 1100<<10)},
	}
	for _, c := range []struct {
		script       []update
		ahead, least int
		slow         bool
	}{{all, 4, 1500, false}, {all, 0, 1400, false}, {large, 2, 200, true}} {
		t.Run(fmt.Sprintf("%d updates, %d ahead", len(c.script), c.ahead), func(t *testing.T) {
			if c.slow {
				short.Skip(t, "writes a megabyte for each crash point")
			}
			t.Parallel()
			run := func(_ *simfs.FS, s *wal.Storage) (begun, acknowledged int, err error) {
				return runSpooled(s, c.script, c.ahead)
			}
			everyCrash(t, modelOf([][]update{c.script}), tight, c.least, run)
		})
	}
}

// opened returns a storage with four entries.
func opened(t *testing.T, fs wal.FS) *wal.Storage {
	s, _, err := openWith(fs, io.Discard, 2*tight) // the first batch is no cause for a rewrite
	if err == nil {
		err = errors.Join(s.Write(update{Entries: entries(1, 1, 4)}), s.Sync())
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = s.Close() })
	return s
}

func wantFiles(t *testing.T, fs wal.FS, generation uint64) {
	t.Helper()
	if names, _ := fs.List(); !slices.Equal(names, []string{"README", wal.NameOf(generation)}) {
		t.Errorf("the files are %v", names)
	}
}

// The disk is full at each step in turn. A failed spool leaves nothing behind, and a Write that has
// failed can be retried with the same spool.
func TestSpoolOnAFullDisk(t *testing.T) {
	want := noisy(2, 70<<10)
	for at, refused := 1, true; refused; at++ {
		fs := simfs.New(nil)
		s := opened(t, fs)
		left := at
		fs.Fault = func(op simfs.Op) (int, error) {
			if op == simfs.Create || op == simfs.Write || op == simfs.Rename {
				if left--; left == 0 {
					return 40, raft.ErrFull
				}
			}
			return 0, nil
		}
		stored, err := spooled(s, want)
		if errors.Is(err, raft.ErrFull) {
			wantFiles(t, fs, 1)
			stored, err = spooled(s, want)
		}
		if err != nil {
			t.Fatalf("step %d: %v", at, err)
		}
		if err = s.Write(update{Snapshot: stored}); errors.Is(err, raft.ErrFull) {
			fs.Fault = withoutNewFiles
			err = s.Write(update{Snapshot: stored})
		}
		_, saved, reopened := open(simfs.New(fs.Left()[0]), io.Discard)
		if err := errors.Join(err, reopened); err != nil {
			t.Fatalf("step %d: %v", at, err)
		}
		if !bytes.Equal(saved.Snapshot.State, want.State) || len(saved.Entries) != 2 {
			t.Errorf("step %d: %d bytes and %d entries", at, saved.Snapshot.Size(), len(saved.Entries))
		}
		wantFiles(t, fs, 2)
		refused = left <= 0
	}
}

// withoutNewFiles is a fault that keeps a storage from copying a state.
func withoutNewFiles(op simfs.Op) (int, error) {
	if op == simfs.Create {
		return 0, errors.New("a file was created")
	}
	return 0, nil
}

// A file that is mostly obsolete is not rewritten while a spool is open. Write would have to copy
// the spool.
func TestSpoolPostponesRewrites(t *testing.T) {
	fs := simfs.New(nil)
	s := opened(t, fs)
	stored, err := spooled(s, snapshot(2, 1))
	fs.Fault = withoutNewFiles
	for term := range raft.Term(50) {
		err = errors.Join(err, s.Write(update{HardState: hard(term+1, "n1")}))
	}
	if err := errors.Join(err, s.Write(update{Snapshot: stored})); err != nil {
		t.Fatal(err)
	}
	wantFiles(t, fs, 2)
}

// A leader keeps sending a snapshot after its file has been replaced.
func TestStoredStateOutlivesItsGeneration(t *testing.T) {
	_, dir, s := realDir(t)
	want := noisy(2, 200<<10)
	stored, err := spooled(s, want)
	err = errors.Join(err, s.Write(update{Snapshot: stored}), s.Write(update{Snapshot: snapshot(3, 1)}))
	if err != nil {
		t.Fatal(err)
	}
	wantFiles(t, dir, 3)
	for _, at := range []int{150 << 10, 0, 64<<10 - 1, 164 << 10} {
		got := make([]byte, 36<<10)
		if _, err := stored.Stored.ReadAt(got, int64(at)); err != nil || !bytes.HasPrefix(want.State[at:], got) {
			t.Errorf("wrong bytes at %d, %v", at, err)
		}
	}
	if err := s.Close(); err != nil {
		t.Error(err)
	}
}

// A state that is damaged after it was written is never passed on.
func TestStoredStateIsVerified(t *testing.T) {
	fs := simfs.New(nil)
	s := opened(t, fs)
	stored, err := spooled(s, noisy(2, 100<<10))
	if err := errors.Join(err, s.Write(update{Snapshot: stored})); err != nil {
		t.Fatal(err)
	}
	fs.Flip(wal.NameOf(2), 8*80<<10)
	if got, err := io.ReadAll(stored.Reader()); err == nil || len(got) != 64<<10 {
		t.Errorf("read %d bytes, %v", len(got), err)
	}
	got, err := io.ReadAll(stored.Reader()) // the damaged record must not stay in the buffer
	wantError(t, err, wal.NameOf(2)+" cannot be read")
	if !bytes.Equal(got, noisy(2, 64<<10).State) {
		t.Error("the second reading has wrong bytes")
	}
}

func TestCloseDiscardsSpools(t *testing.T) {
	fs := simfs.New(nil)
	s := opened(t, fs)
	p, err := startSpool(s, snapshot(2, 1))
	must(t, err)
	_, err = spooled(s, snapshot(3, 1))
	var out strings.Builder
	if err := errors.Join(err, wal.Inspect(fs, &out, false), s.Close()); err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(out.String(), "in progress log-0000000002.") {
		t.Errorf("Inspect says:\n%s", &out)
	}
	wantFiles(t, fs, 1)
	_, refused := s.Spool(raft.Snapshot{Index: 3})
	if _, err := p.finish(); !errors.Is(err, wal.ErrClosed) || !errors.Is(refused, wal.ErrClosed) {
		t.Errorf("after Close: %v, %v", err, refused)
	}
}

// Writing a state, opening its directory and reading it take a few buffers, whatever its size.
func TestStateIsNeverInMemory(t *testing.T) {
	const size, most = 16 << 20, 12 << 20
	_, dir, s := realDir(t)
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	at := raft.Snapshot{Index: 2, Term: 1, Config: *members(1, 1)}
	spool, err := s.Spool(at)
	if err != nil {
		t.Fatal(err)
	}
	_, err = io.CopyN(spool, rand.NewChaCha8([32]byte{}), size)
	at.Stored = spool
	if err := errors.Join(err, spool.Finish(), s.Write(update{Snapshot: &at}), s.Close()); err != nil {
		t.Fatal(err)
	}
	if s, err = wal.Open(wal.Options{FS: dir, Identity: me}); err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	saved, _ := s.LoadStored()
	n, err := io.Copy(io.Discard, saved.Snapshot.Reader())
	runtime.ReadMemStats(&after)
	if took := after.TotalAlloc - before.TotalAlloc; n != size || err != nil || took > most {
		t.Errorf("read %d bytes and allocated %d, %v", n, took, err)
	}
}

func TestReadingOutsideAStoredState(t *testing.T) {
	stored, err := spooled(opened(t, simfs.New(nil)), snapshot(2, 1))
	must(t, err)
	for offset, want := range map[int64]string{-1: "", 6: "at 2", 10: "", 11: ""} {
		b := make([]byte, 5)
		if n, err := stored.Stored.ReadAt(b, offset); string(b[:n]) != want || err != io.EOF {
			t.Errorf("at %d: %q, %v", offset, b[:n], err)
		}
	}
}

func TestRewritesResumeAfterASpoolIsClosed(t *testing.T) {
	fs := simfs.New(nil)
	s := opened(t, fs)
	p, err := startSpool(s, snapshot(2, 1))
	must(t, err)
	must(t, p.Close(), writeManyVotes(s))
	if size := fs.Size(wal.NameOf(1)); size > 0 {
		t.Errorf("the first generation has grown to %d bytes", size)
	}
}

func TestStoredStateIsOverwrittenByAShorterOne(t *testing.T) {
	fs := simfs.New(logAfter([]string{snapshot3 + strings.Repeat("x", 100)}, noOps(4, 1)))
	s, err := wal.Open(wal.Options{FS: fs, Identity: me})
	f, openErr := fs.Open(wal.NameOf(1))
	must(t, err, openErr)
	_, err = f.(io.WriterAt).WriteAt(fileOf(1, start, seal, seal, snapshot3), 0)
	must(t, err)
	_, err = s.Load()
	wantError(t, err, wal.NameOf(1)+" cannot be read: the record has changed")
}
