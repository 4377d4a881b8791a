package wal_test

import (
	"fmt"
	"io"
	"strings"
	"testing"

	"maelraft/internal/testkit/short"
	"maelraft/internal/testkit/simfs"
	"maelraft/raft"
	"maelraft/raft/driver"
	"maelraft/raft/wal"
)

// bytesIn is the size of all files.
func bytesIn(fs *simfs.FS) (sum int64) {
	names, _ := fs.List()
	for _, name := range names {
		sum += int64(fs.Size(name))
	}
	return sum
}

// TestBoundedWithoutSnapshots: a node that campaigns forever, or has its last entries replaced by
// every new leader, does not fill the disk.
func TestBoundedWithoutSnapshots(t *testing.T) {
	const slack = 64 << 10                  // smaller than the default, for speed
	rounds := max(short.Runs(20_000), 5000) // enough to exceed the bound without rewriting
	kept := entries(1, 1, 1000)
	for name, change := range map[string]func(term raft.Term) update{
		"terms and votes": func(term raft.Term) update { return update{HardState: hard(term, "n1")} },
		"entries that are replaced": func(term raft.Term) update {
			return update{HardState: hard(term, ""), Entries: entries(term, 1001, 1001+raft.Index(term%5))}
		},
	} {
		t.Run(name, func(t *testing.T) {
			fs := simfs.New(nil)
			s, _, err := openWith(fs, io.Discard, slack)
			if err != nil {
				t.Fatal(err)
			}
			if err := s.Write(update{Snapshot: snapshot(1, 1), Entries: kept[1:]}); err != nil {
				t.Fatal(err)
			}
			var m driver.MemoryStorage
			_ = m.Write(update{Snapshot: snapshot(1, 1), Entries: kept[1:]})
			live := bytesIn(fs)
			largest, written := live, 0
			for term := raft.Term(2); term < raft.Term(rounds); term++ {
				c := change(term)
				_ = m.Write(c)
				before := fs.Steps
				if err := s.Write(c); err != nil {
					t.Fatal(err)
				}
				if err := s.Sync(); err != nil {
					t.Fatal(err)
				}
				largest, written = max(largest, bytesIn(fs)), written+fs.Steps-before
			}
			if most := 5*live + slack + 1000; largest > most {
				t.Errorf("%d bytes on disk, more than %d, with %d live", largest, most, live)
			}
			if written > rounds*7/2 { // a write, a seal and a sync each, and a little
				t.Errorf("%d steps for %d batches: the file is rewritten too often", written, rounds)
			}
			_, got, err := open(simfs.New(fs.Left()[0]), io.Discard)
			if want, _ := m.Load(); err != nil || !same(got, want) {
				t.Errorf("read %+v, %v", got.HardState, err)
			}
		})
	}
}

// TestNoSpaceToRewrite: if no new file can be created, the current one keeps growing, and the
// rewrite is not retried with every batch.
func TestNoSpaceToRewrite(t *testing.T) {
	fs := simfs.New(nil)
	s, _, err := openWith(fs, io.Discard, 1000)
	if err != nil {
		t.Fatal(err)
	}
	refused := 0
	fs.Fault = func(op simfs.Op) (int, error) {
		if op == simfs.Create {
			refused++
			return 0, fmt.Errorf("creating: %w", raft.ErrFull)
		}
		return 0, nil
	}
	for term := raft.Term(1); term <= 200; term++ {
		if err := s.Write(update{HardState: hard(term, "n1")}); err != nil {
			t.Fatal(err)
		}
	}
	if most := int(bytesIn(fs) / 1000); refused == 0 || refused > most {
		t.Errorf("tried to rewrite %d times, want 1 to %d", refused, most)
	}
	fs.Fault = nil
	for term := raft.Term(201); term <= 220; term++ {
		if err := s.Write(update{HardState: hard(term, "n1")}); err != nil {
			t.Fatal(err)
		}
	}
	if size := bytesIn(fs); size > 3000 {
		t.Errorf("still %d bytes, although there is space again", size)
	}
}

// A new generation takes its entries from memory. If the old snapshot cannot be read, the storage
// keeps its file, and Scrub reports the damage.
func TestCorruptionIsNotCopied(t *testing.T) {
	for what, isRepaired := range map[string]bool{"command 24": true, "state at 20": false} {
		image := whole(t)
		fs := simfs.New(image)
		s, want, err := openWith(fs, io.Discard, tight)
		must(t, err)
		fs.Flip(wal.NameOf(4), 8*strings.LastIndex(string(image[wal.NameOf(4)]), what))
		must(t, writeManyVotes(s), s.Sync())
		if err := s.Scrub()(); (err == nil) != isRepaired {
			t.Errorf("%s: Scrub returns %v", what, err)
		}
		must(t, s.Write(update{Snapshot: &want.Snapshot}), s.Scrub()())
		want.HardState = *hard(99, "n1")
		wantDurable(t, fs, want)
	}
}

func writeManyVotes(s *wal.Storage) error {
	for term := raft.Term(6); term < 100; term++ {
		if err := s.Write(update{HardState: hard(term, "n1")}); err != nil {
			return err
		}
	}
	return nil
}
