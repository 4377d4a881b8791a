package driver_test

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/raft"
	"maelraft/raft/core"
	"maelraft/raft/driver"
)

// followerWithCommit starts a follower that knows entry 1 to be committed, and has not stored that.
func followerWithCommit(t *testing.T, s driver.Storage) *driver.Driver[int, int] {
	t.Helper()
	d := start(t, options{Settings: following(0, false), Storage: s})
	commitNoOp(d, "b", 1)
	return d
}

// commitNoOp delivers the first entry of a leader whose log was empty.
func commitNoOp(d *driver.Driver[int, int], leader raft.NodeID, term raft.Term) {
	body := core.AppendRequest{Entries: []raft.Entry{{Index: 1, Term: term}}, Commit: 1}
	d.Receive(raft.Message{From: leader, To: "a", Term: term, Body: body})
	synctest.Wait()
}

func TestStopStoresCommitIndex(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &driver.MemoryStorage{}
		followerWithCommit(t, s).Stop()
		if saved, _ := s.Load(); saved.Commit != 1 {
			t.Errorf("the storage has %+v", saved)
		}
	})
}

func TestConflictFailsTheNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &driver.MemoryStorage{}
		d := followerWithCommit(t, s)
		commitNoOp(d, "c", 2)
		_, err := d.Read(t.Context(), 0)
		for _, err := range []error{d.Err(), err} {
			if !errors.As(err, new(*raft.ConflictError)) {
				t.Errorf("got %v", err)
			}
		}
		if index, _, err := d.StaleBackup(time.Second); index != 1 {
			t.Errorf("the backup is at index %d, %v", index, err)
		}
		d.Stop()
		if saved, _ := s.Load(); saved.Commit != 1 || saved.Entries[0].Term != 1 {
			t.Errorf("the storage has %+v", saved)
		}
	})
}
