package session_test

import (
	"io"
	"testing"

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

func panics(f func()) (did bool) {
	defer func() { did = recover() != nil }()
	f()
	return false
}

func TestZeroBytesFailUnlessTheMachineStartsEmpty(t *testing.T) {
	for _, initial := range []string{"", "{}"} {
		for _, inner := range []session.Inner[string, string]{
			&text{initial}, &streamedText{text{initial}},
		} {
			m, err := session.New(inner, nil, session.Limits{})
			if err != nil {
				t.Fatal(err)
			}
			m.Apply(1, session.Command[string]{Client: "c", ID: 1, Op: ""})
			wantFailure := initial != ""
			if err := m.CaptureStream()(io.Discard); (err != nil) != wantFailure {
				t.Errorf("%T from %q: the stream returned %v", inner, initial, err)
			}
			if panics(func() { m.Snapshot() }) != wantFailure {
				t.Errorf("%T from %q: Snapshot should panic: %t", inner, initial, wantFailure)
			}
		}
	}
}
