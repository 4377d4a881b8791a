package driver_test

import (
	"reflect"
	"testing"

	"maelraft/raft"
	"maelraft/raft/driver"
)

// The storage has a snapshot at index 5, and the entries 6 to 8, all of term 1.
func TestMemoryStorageKeepsOnlyEntriesThatFollowTheSnapshot(t *testing.T) {
	for _, c := range []struct {
		index raft.Index
		term  raft.Term
		kept  int
	}{{5, 2, 0}, {6, 1, 2}, {6, 2, 0}, {8, 1, 0}, {9, 1, 0}} {
		s := &storing(snapshotAt(5, "")).MemoryStorage
		_ = s.Write(raft.Update{Entries: committing(5, 1, 1, 1).Entries})
		_ = s.Write(raft.Update{Snapshot: &raft.Snapshot{Index: c.index, Term: c.term}})
		if saved, _ := s.Load(); saved.Snapshot.Index != c.index || len(saved.Entries) != c.kept {
			t.Errorf("%+v: the storage has %+v", c, saved)
		}
	}
}

func TestMemoryStorageDoesNotChangeWhatItHasLoaded(t *testing.T) {
	s := &driver.MemoryStorage{}
	_ = s.Write(raft.Update{Entries: committing(0, 1, 2).Entries})
	loaded, _ := s.Load()
	_ = s.Write(raft.Update{Snapshot: &raft.Snapshot{Index: 1, Term: 1}})
	if !reflect.DeepEqual(loaded.Entries, committing(0, 1, 2).Entries) {
		t.Errorf("the entries have become %+v", loaded.Entries)
	}
}
