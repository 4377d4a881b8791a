package driver_test

import (
	"testing"

	"maelraft/raft"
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
