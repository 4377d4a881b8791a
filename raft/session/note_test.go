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

// Do not regenerate these snapshots: release 12 has stored them, and expects the same bytes.
func TestReleasedNoteWithAHistory(t *testing.T) {
	const (
		zeros   = "\x00\x00\x00\x00\x00\x00\x00\x00"
		history = "\x01\x05alice\x02\x04\x02\x00\x00\x82\b\x01\x01\x00"
		answers = "\x02\x05alice\aunnamed\x01\x03\"x\"" +
			"\x03\x00\x02\xff\xff\xff\xff\xff\xff\xff\xff\xff\x01x" + zeros
	)
	for released, s := range map[string]*server{
		"\x05\x00\x01\x04null\x01\x19\x00note\x00\x05" + history + "\x00\x00\x00\x00\x01" +
			zeros + "\x00\x00\x04\x03" + answers + "\x01\x03\x02x" + zeros +
			"\x01\x04\x01x" + zeros + "\x00": afterEviction(t),
		"\x05\x00\x02\x03\"x\"\x04null\x02\x03bob\x00\x00\x01\x01\x01x" + zeros +
			"\x19\x00note\x00\x06" + history + "\x00\x01\x00\x00\x01" +
			zeros + "\x00\x01\x04\x04" + answers + "\x01\x04\x02x" + zeros +
			"\x01\x05\x01x" + zeros + "\x00": afterEviction(t, "bob"),
	} {
		if got := s.Snapshot(); string(got) != released {
			t.Errorf("got  %q\nwant %q", got, released)
		}
		s.restore([]byte(released))
		if s.write("alice", 1) {
			t.Errorf("the late retry is executed after %q", released)
		}
	}
}

func TestReleasedNoteWithAnAlteredResult(t *testing.T) {
	const (
		zeros    = "\x00\x00\x00\x00\x00\x00\x00\x00"
		released = "\x05\x00\x01\x04null\x01\b\x00note\x01\x02\x00\x00\x00\x00\x01" + zeros +
			"\x00\x00\x04\x00\x02\x01a\x01b\x01\x19" + `{"Err":null,"Value":null}` +
			"\x02\x00\x00\x01" + zeros + "\x00\x01\x00\x01" + zeros + "\x00\x00"
	)
	m, _ := New(outcome{}, nil, Limits{})
	if err := m.Restore([]byte(released)); err != nil {
		t.Fatal(err)
	}
	if got := m.Snapshot(); string(got) != released {
		t.Errorf("got  %q\nwant %q", got, released)
	}
	for client, want := range map[string]Status{"a": Executed, "b": Forgotten} {
		if got := m.Apply(3, Command[int]{Client: client}).Status; got != want {
			t.Errorf("the retry of %s is %s, want %s", client, got, want)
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
