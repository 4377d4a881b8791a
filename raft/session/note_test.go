package session

import (
	"bytes"
	"slices"
	"testing"
)

// afterEviction returns a server with a history, and with a table of format 2 if old has clients.
func afterEviction(t testing.TB, old ...string) *server {
	s := newServer(t, 2)
	for _, client := range old {
		s.index++
		s.Apply(s.index, command(client, 1, 0, "x").Format2())
	}
	s.write("alice", 1)
	s.write("alice", 2)
	s.evict()
	return s
}

func TestNoteLeavesTheSharedStateAsItIs(t *testing.T) {
	withEmptyTable := afterEviction(t)
	withEmptyTable.old = newOldTable[sized]()
	for _, s := range []*server{afterEviction(t), afterEviction(t, "bob"), withEmptyTable} {
		var shared bytes.Buffer
		_ = s.CaptureShared()(&shared)
		untracked, _ := New(echo{}, digest, s.limits)
		if err := untracked.Restore(s.Snapshot()); err != nil {
			t.Fatal(err)
		}
		if got := untracked.Snapshot(); !bytes.Equal(got, shared.Bytes()) {
			t.Errorf("got %q, want %q", got, &shared)
		}
		s.restore(s.Snapshot())
		if s.write("alice", 1) {
			t.Error("the late retry is executed")
		}
	}
}

func TestFullTableGetsNoNote(t *testing.T) {
	s := afterEviction(t, "bob")
	s.limits.Clients = 1
	if err := s.Restore(s.Snapshot()); err != nil {
		t.Error(err)
	}
}

// FuzzNote: a machine that accepts a note goes on, and restores its own snapshots.
func FuzzNote(f *testing.F) {
	whole := note{history: afterEviction(f).encodeHistory()}.encode()[len(noteMark):]
	for n := range len(whole) + 1 {
		f.Add(whole[:n])
	}
	f.Add("\x01\x04\x07")
	f.Fuzz(func(t *testing.T, text string) {
		s := afterEviction(t)
		var shared bytes.Buffer
		_ = s.CaptureShared()(&shared)
		table := decodeOldTable[sized](readerOf(note{history: []byte{0}}.addTo(nil, s.limits)[1:]))
		table.byLast.Back().Value.(*oldClient[sized]).name = noteMark + text
		if s.Restore(slices.Concat(table.encode(), shared.Bytes())) != nil {
			return
		}
		s.write("alice", 0)
		s.write("alice", 3)
		s.evict()
		s.restore(s.Snapshot())
	})
}

func TestEmptyTableHasNoNote(t *testing.T) {
	empty := newOldTable[sized]()
	if table, _, err := empty.takeNote(); table != empty || err != nil {
		t.Errorf("got %v, %v", table, err)
	}
}
