package wal_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"strings"
	"testing"

	"maelraft/internal/testkit/short"
	"maelraft/internal/testkit/simfs"
	"maelraft/raft"
	"maelraft/raft/core"
	"maelraft/raft/session"
	"maelraft/raft/wal"
)

// forEachOldFormat runs a test on the script's directory in each released format, with the state
// that it must load.
func forEachOldFormat(t *testing.T, test func(t *testing.T, image map[string][]byte, want raft.Saved)) {
	for _, version := range []byte{2, 7, 8} {
		t.Run(fmt.Sprint("format ", version), func(t *testing.T) {
			image, states := whole(t), model()
			image[wal.NameOf(4)] = wal.Downgrade(image[wal.NameOf(4)], 4, version)
			want := states[len(states)-1]
			want.LeaseFree, want.Commit = want.LeaseFree && version == 8, 0
			if version == 2 {
				delete(image, "README")
				for i, e := range want.Entries {
					want.Entries[i].Request.Seq = min(e.Request.Seq, 1)
				}
			}
			test(t, image, want)
		})
	}
}

func TestMigration(t *testing.T) {
	forEachOldFormat(t, func(t *testing.T, image map[string][]byte, want raft.Saved) {
		fs := simfs.New(image)
		read, err := wal.Read(wal.Options{FS: fs, Identity: me})
		if err != nil || !same(read, want) || fs.Steps > 0 {
			t.Errorf("Read took %d steps and returned %+v, %v", fs.Steps, read, err)
		}
		_, got, err := open(fs, io.Discard)
		if err != nil || !same(got, want) || !slices.Equal(got.Members, me.Voters) {
			t.Fatalf("want %+v\nread %+v, %v", want, got, err)
		}
		// An earlier release looks at the newest generation, and refuses it by this byte.
		if names := logsIn(fs); len(names) != 1 || fs.Left()[0][names[0]][3] != wal.FormatVersion {
			t.Errorf("the directory has %v", names)
		}
		if err := survives([]raft.Saved{want}, image, 0, 0, 0); err != nil {
			t.Error(err)
		}
	})
}

// TestMigrationSurvivesCrashes cuts the power at every step, and again at every step of the next
// start.
func TestMigrationSurvivesCrashes(t *testing.T) {
	forEachOldFormat(t, func(t *testing.T, image map[string][]byte, want raft.Saved) {
		t.Run("once", func(t *testing.T) { crashWhileOpening(t, image, want, 1) })
		t.Run("twice", func(t *testing.T) {
			short.Skip(t, "tries every pair of crash points")
			crashWhileOpening(t, image, want, 2)
		})
	})
}

// TestMigrationSurvivesFaults: from each step on the disk is full or broken, or the process dies.
// The next process finds everything, and so does the one after a power cut.
func TestMigrationSurvivesFaults(t *testing.T) {
	forEachOldFormat(t, func(t *testing.T, image map[string][]byte, want raft.Saved) {
		for _, fault := range []error{raft.ErrFull, errors.New("input/output error"), simfs.ErrCrash} {
			for at, failed := 1, true; failed; at++ {
				fs := simfs.New(image)
				fs.Fault = func(simfs.Op) (int, error) {
					if fs.Steps >= at {
						return 5, fault
					}
					return 0, nil
				}
				_, _, _ = open(fs, io.Discard)
				failed = fs.Steps >= at
				left := fs.Left()
				fs.Reopen()
				if _, got, err := open(fs, io.Discard); err != nil || !same(got, want) {
					t.Fatalf("%v at step %d: read %+v, %v", fault, at, got, err)
				}
				for _, image := range append(left, fs.Left()...) {
					crashWhileOpening(t, image, want, 0)
				}
			}
		}
	})
}

// TestMigrationOfATornOrDamagedLog: a torn tail is truncated but the vote after it is recovered,
// and a corrupt file is refused and left unchanged.
func TestMigrationOfATornOrDamagedLog(t *testing.T) {
	forEachOldFormat(t, func(t *testing.T, image map[string][]byte, want raft.Saved) {
		content := image[wal.NameOf(4)]
		lastCopy := bytes.LastIndex(content, []byte("MRL"))
		content[bytes.LastIndex(content[:lastCopy], []byte("MRL"))] = 0 // of the last vote
		crashWhileOpening(t, image, want, 0)

		entry := bytes.Index(content, []byte("command 24"))
		content[bytes.LastIndex(content[:entry], []byte("MRL"))] = 0 // only later records show that
		fs := simfs.New(image)
		if _, _, err := open(fs, io.Discard); !errors.As(err, new(*wal.DamageError)) || fs.Steps > 0 {
			t.Errorf("took %d steps: %v", fs.Steps, err)
		}
	})
}

// format2With returns a directory of format 2 with one update in it.
func format2With(t *testing.T, u update) *simfs.FS {
	fs := simfs.New(nil)
	s, _, err := open(fs, io.Discard)
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(s.Write(u), s.Sync(), fs.SyncDir()); err != nil {
		t.Fatal(err)
	}
	generation := uint64(1)
	if u.Snapshot != nil {
		generation++
	}
	name := wal.NameOf(generation)
	return simfs.New(map[string][]byte{name: wal.Downgrade(fs.Left()[0][name], generation, 2)})
}

// TestFormat2SessionCommandsAreMarked: a program with the default codec needs no Convert.
func TestFormat2SessionCommandsAreMarked(t *testing.T) {
	c := session.Command[string]{Client: "c1", ID: 2, Seen: 3, Op: "x"}
	text, _ := json.Marshal(c)
	entry := raft.Entry{Index: 1, Term: 1, Request: core.RequestID{Node: "n1", Seq: 9}, Command: text}
	_, saved, err := open(format2With(t, update{Entries: []raft.Entry{entry}}), io.Discard)
	if err != nil {
		t.Fatal(err)
	}
	var got session.Command[string]
	if err := json.Unmarshal(saved.Entries[0].Command, &got); err != nil || got != c.Format2() {
		t.Errorf("got %+v, %v", got, err)
	}
}

func TestFormat2TakesInitialVotersFromItsSnapshot(t *testing.T) {
	first := raft.Snapshot{Index: 3, Term: 1, Config: raft.Configuration{Voters: []raft.NodeID{"n1"}}}
	_, saved, err := open(format2With(t, update{Snapshot: &first}), io.Discard)
	if err != nil || !slices.Equal(saved.Members, first.Config.Voters) {
		t.Errorf("got %v, %v", saved.Members, err)
	}
}

func TestFormat2Convert(t *testing.T) {
	fs := format2With(t, update{Snapshot: snapshot(3, 1)})
	o := wal.Options{FS: fs, Identity: wal.Identity{Node: "n1", Cluster: "new"}, Log: slog.New(slog.DiscardHandler)}
	if _, err := wal.Open(o); !errors.As(err, new(*wal.IdentityError)) {
		t.Errorf("another cluster: %v", err)
	}
	o.Convert = func(old *wal.Format2) error { return errors.New("not " + old.Run) }
	if _, err := wal.Open(o); err == nil || !strings.Contains(err.Error(), "not run") || fs.Steps > 0 {
		t.Errorf("took %d steps: %v", fs.Steps, err)
	}
	o.Convert = func(old *wal.Format2) error {
		old.Cluster, old.Snapshot.State = "new", append(old.Snapshot.State, '!')
		return nil
	}
	for range 2 { // only the first start converts
		s, err := wal.Open(o)
		if err != nil {
			t.Fatal(err)
		}
		if saved, _ := s.Load(); string(saved.Snapshot.State) != "state at 3!" {
			t.Errorf("the state is %q", saved.Snapshot.State)
		}
		_ = s.Close()
	}
}

func TestFormat2TakesInitialVotersFromTheCaller(t *testing.T) {
	changed := raft.Snapshot{Index: 3, Term: 1}
	changed.Config = raft.Configuration{Index: 2, Voters: []raft.NodeID{"n1"}}
	for _, u := range []update{{Lives: 1}, {Snapshot: &changed}} {
		_, saved, err := open(format2With(t, u), io.Discard)
		if err != nil || !slices.Equal(saved.Members, me.Voters) {
			t.Errorf("with a snapshot at %d: got %v, %v", saved.Snapshot.Index, saved.Members, err)
		}
	}
}

// In every format, the checksum of a header covers the number of its generation.
func TestOldRecordsOfAnotherGenerationAreRefused(t *testing.T) {
	forEachOldFormat(t, func(t *testing.T, image map[string][]byte, _ raft.Saved) {
		_, _, err := open(simfs.New(only(image[wal.NameOf(4)])), io.Discard)
		wantError(t, err, "the checksum of a header is wrong")
	})
}

func TestSalvageConvertsLikeOpen(t *testing.T) {
	forEachOldFormat(t, func(t *testing.T, image map[string][]byte, want raft.Saved) {
		if got, err := salvage(image); err != nil || !same(got.Saved, want) {
			t.Errorf("want %+v\nread %+v, %v", want, got, err)
		}
	})
}
