package wal_test

import (
	"errors"
	"io"
	"os"
	"strings"
	"testing"

	"maelraft/internal/testkit/simfs"
	"maelraft/raft"
	"maelraft/raft/wal"
)

func TestChangedStateIsWrittenTwice(t *testing.T) {
	for _, u := range []update{{HardState: hard(2, "n2")}, {Lives: 2}, {LeaseFree: new(false)}} {
		u.Entries = entries(1, 1, 2) // which need no end mark
		h := history{updates: []update{{LeaseFree: new(true)}, u}}
		fs, s := h.run(t, 1)
		firstCopy := int(s.Size())
		must(t, s.Write(u), s.Sync())
		image := fs.Left()[0]
		image[wal.NameOf(1)][firstCopy] = 0
		want := h.states()[2]
		want.Entries = nil
		wantDurable(t, simfs.New(image), want)
	}
}

// A full disk is temporary only if the partial write has been cut off.
func TestFailedAppend(t *testing.T) {
	for name, c := range map[string]struct {
		write, truncate   error
		isFull, isDeleted bool
	}{
		"full":             {write: raft.ErrFull, isFull: true},
		"full, and no cut": {write: raft.ErrFull, truncate: raft.ErrFull},
		"broken":           {write: errDisk},
		"gone":             {write: os.ErrNotExist, isDeleted: true},
	} {
		t.Run(name, func(t *testing.T) {
			fs, s := history{}.run(t, 0)
			must(t, s.VerifyStored())
			failOnce(fs, map[simfs.Op]error{simfs.Write: c.write, simfs.Truncate: c.truncate})
			u := update{Entries: entries(1, 1, 2)}
			err := s.Write(u)
			wantError(t, err, c.write.Error())
			if errors.Is(err, raft.ErrFull) != c.isFull ||
				errors.Is(err, wal.ErrDeleted) != c.isDeleted {
				t.Fatalf("got %v", err)
			}
			if c.isFull {
				must(t, s.Write(u), s.Sync())
				wantDurable(t, fs, raft.Saved{Entries: u.Entries})
			} else {
				_ = staysFailed(t, s, err)
			}
		})
	}
}

func TestSnapshotAtIndexZeroIsRefused(t *testing.T) {
	fs := simfs.New(nil)
	wantError(t, opened(t, fs).Write(update{Snapshot: &raft.Snapshot{Term: 1}}), "index 0")
	wantDurable(t, fs, raft.Saved{Entries: entries(1, 1, 4)})
}

func TestSnapshotOfAnotherTermAtTheSameIndex(t *testing.T) {
	fs := simfs.New(nil)
	s := opened(t, fs)
	must(t, s.Write(update{Snapshot: snapshot(2, 1)}), s.Write(update{Snapshot: snapshot(2, 2)}))
	wantDurable(t, fs, raft.Saved{Snapshot: *snapshot(2, 2)})
}

// The writes of a node that does not know the initial voters do not copy the log.
func TestAppendWithoutInitialVoters(t *testing.T) {
	fs := simfs.New(logOf(noOps(1, 1)))
	s, _, err := open(fs, io.Discard)
	must(t, err)
	must(t, s.Write(update{Entries: entries(1, 2, 3)}))
	wantFiles(t, fs, 1)
}

func TestSpillDirIsARealDirectory(t *testing.T) {
	path, _, s := realDir(t)
	defer s.Close()
	if got := s.SpillDir(); got != path {
		t.Errorf("got %q, want %q", got, path)
	}
	if got := opened(t, simfs.New(nil)).SpillDir(); got != "" {
		t.Errorf("a simulated directory spills to %q", got)
	}
}

func TestClosedStorage(t *testing.T) {
	_, _, s := realDir(t)
	stored, err := spooled(s, snapshot(2, 1))
	must(t, err, s.Close())
	must(t, stored.Stored.Close()) // for the second time
	for i, err := range []error{s.Write(update{Lives: 1}), s.Sync(), s.VerifyStored()} {
		if !errors.Is(err, wal.ErrClosed) {
			t.Errorf("call %d: %v", i, err)
		}
	}
}

// One step fails, and the disk then works again. The call that took the step returns the error.
// Only the removal of a replaced generation may fail with a mere warning.
func TestNoFailedStepIsIgnored(t *testing.T) {
	image := logOf(noOps(1, 1), torn)
	image[wal.NameOf(0)] = []byte("left over")
	for at, failed := 1, true; failed; at++ {
		fs := simfs.New(image)
		fs.Fault = func(simfs.Op) (int, error) {
			if fs.Steps == at {
				return 0, errDisk
			}
			return 0, nil
		}
		var logs strings.Builder
		var stored *raft.Snapshot
		s, _, err := openWith(fs, &logs, tight)
		for _, call := range []func() error{
			func() error { return s.Write(update{Lives: 1}) }, // rewrites the file
			func() (err error) { stored, err = spooled(s, noisy(2, 1000)); return err },
			func() error { return s.Write(update{Snapshot: stored}) },
			func() error { return s.Write(update{Lives: 2}) },
			func() error { return s.Close() },
		} {
			if fs.Steps < at {
				must(t, err)
				err = call()
			}
		}
		failed = fs.Steps >= at
		isReported := err != nil || strings.Contains(logs.String(), "cannot remove")
		if isReported != failed {
			t.Errorf("step %d of %d: %v", at, fs.Steps, err)
		}
	}
}

func TestAddressesAreStored(t *testing.T) {
	for _, config := range []raft.Configuration{
		{Voters: me.Voters, Addresses: map[raft.NodeID]string{"n1": "first", "n2": "second"}},
		{Voters: []raft.NodeID{""}}, // has the bytes that announce addresses
	} {
		h := history{updates: []update{{Snapshot: &raft.Snapshot{Index: 1, Config: config}}}}
		fs, _ := h.run(t, 1)
		wantDurable(t, fs, h.states()[1])
	}
}
