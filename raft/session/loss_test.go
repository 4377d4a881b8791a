package session_test

import (
	"testing"
	"testing/synctest"
	"time"

	"maelraft/raft"
	"maelraft/raft/driver"
	"maelraft/raft/session"
)

// commitAll runs a node that takes a snapshot after every five entries, and stops it.
func commitAll(t *testing.T, inner session.Inner[int, int], s driver.Storage, ops ...int) {
	synctest.Test(t, func(t *testing.T) {
		node := start(t, inner, options{Settings: raft.Settings{SnapshotEntries: 5}, Storage: s})
		for i, op := range ops {
			command := session.Command[int]{Client: "c", ID: uint64(1 + i), Op: op}
			if _, err := node.Apply(t.Context(), command); err != nil {
				t.Fatal(err)
			}
			time.Sleep(time.Second) // for the snapshot
		}
	})
}

// private marshals itself, but has no exported field.
type private struct{ sum int }

func (p *private) Apply(n int) int      { p.sum += n; return p.sum }
func (p *private) Query(int) int        { return p.sum }
func (p *private) Snapshot() []byte     { return []byte("{}") }
func (p *private) Restore([]byte) error { return nil }

func TestEmptyObjectAfterACommandKeepsTheLog(t *testing.T) {
	storage := &driver.MemoryStorage{}
	commitAll(t, &private{}, storage, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1)
	if saved, _ := storage.Load(); saved.Snapshot.Index > 0 {
		t.Error("{} has replaced the log")
	}
}

// toggles has no Snapshot and Restore. A command adds an item, or deletes it if it is there.
type toggles struct{ Items map[int]bool }

func (*toggles) Query(int) int { return 0 }

func (s *toggles) Apply(item int) int {
	if s.Items[item] {
		delete(s.Items, item)
	} else {
		s.Items[item] = true
	}
	return 0
}

func TestRestoreKeepsNoDeletedEntry(t *testing.T) {
	stocked := func() *toggles { return &toggles{map[int]bool{1: true}} }
	storage, restored := &driver.MemoryStorage{}, stocked()
	commitAll(t, stocked(), storage, 2, 1, 3, 3, 3, 3)
	commitAll(t, restored, storage)
	if restored.Items[1] || !restored.Items[2] {
		t.Errorf("the restored items are %v", restored.Items)
	}
}
