package session_test

import (
	"io"
	"log/slog"
	"strings"
	"testing"

	"maelraft/raft"
	"maelraft/raft/driver"
	"maelraft/raft/session"
)

// text is a state machine whose snapshot is its last command.
type text struct{ state string }

func (t *text) Apply(s string) string  { t.state = s; return s }
func (t *text) Query(string) string    { return t.state }
func (t *text) Snapshot() []byte       { return []byte(t.state) }
func (t *text) Restore(b []byte) error { t.state = string(b); return nil }

// streamedText is a text whose Snapshot is a stub, and whose stream drops the writer's error.
type streamedText struct{ text }

func (*streamedText) Snapshot() []byte              { return nil }
func (*streamedText) RestoreStream(io.Reader) error { return nil }

func (t *streamedText) CaptureStream() func(io.Writer) error {
	state := t.state
	return func(w io.Writer) error { _, _ = io.WriteString(w, state); return nil }
}

// The library cannot make a second machine to try the bytes on.
func TestZeroBytesOnlyWarn(t *testing.T) {
	for _, inner := range []session.Inner[string, string]{&text{"{}"}, &streamedText{text{"{}"}}} {
		var log strings.Builder
		settings := raft.Settings{
			ID: "a", Members: []raft.NodeID{"a"}, Log: slog.New(slog.NewTextHandler(&log, nil)),
		}
		m, _ := session.New(inner, nil, session.Limits{})
		codec := driver.Codec[session.Command[string]]{}
		if _, err := driver.NewReplica(settings, &driver.MemoryStorage{}, m, codec, 0); err != nil {
			t.Fatal(err)
		}
		m.Apply(1, session.Command[string]{Client: "c", ID: 1, Op: ""})
		if err := m.CaptureStream()(io.Discard); err != nil || m.Restore(m.Snapshot()) != nil {
			t.Errorf("%T: %v", inner, err)
		}
		if strings.Count(log.String(), "snapshot is empty") != 1 {
			t.Errorf("%T: want one warning, got:\n%s", inner, &log)
		}
	}
}
