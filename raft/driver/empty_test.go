package driver_test

import (
	"errors"
	"io"
	"testing"
	"time"

	"maelraft/raft"
	"maelraft/raft/driver"
)

// register is a state machine whose snapshot is its text, which may be empty.
type register struct {
	text   string
	strict bool // Restore refuses zero bytes
}

func (r *register) Apply(_ raft.Index, text []byte) string { r.text = string(text); return r.text }
func (r *register) Query([]byte) string                    { return r.text }
func (r *register) Snapshot() []byte                       { return []byte(r.text) }

func (r *register) Restore(state []byte) error {
	if r.strict && len(state) == 0 {
		return io.ErrUnexpectedEOF
	}
	r.text = string(state)
	return nil
}

// streamingRegister is a register that can only stream its snapshots, and drops the writer's error.
type streamingRegister struct{ *register }

func (streamingRegister) Snapshot() []byte     { panic("Snapshot was called") }
func (streamingRegister) Restore([]byte) error { panic("Restore was called") }

func (r streamingRegister) CaptureStream() func(io.Writer) error {
	text := r.text
	return func(w io.Writer) error { _, _ = io.WriteString(w, text); return nil }
}

func (r streamingRegister) RestoreStream(from io.Reader) error {
	state, _ := io.ReadAll(from)
	return r.register.Restore(state)
}

func TestEmptySnapshotIsRestored(t *testing.T) {
	for name, c := range map[string]struct {
		initial   register
		witnesses []raft.NodeID
		want      string
		err       error
	}{
		"another initial state":     {initial: register{text: "initial"}},
		"Restore refuses it":        {initial: register{"initial", true}, want: "initial", err: driver.ErrRestore},
		"Restore is not needed":     {initial: register{strict: true}},
		"a witness has no snapshot": {register{"initial", true}, []raft.NodeID{"n1"}, "initial", nil},
	} {
		for _, streams := range []bool{false, true} {
			voters, state := []raft.NodeID{"n1", "n2", "n3"}, c.initial
			stored := snapshotAt(5, "")
			stored.Config = raft.Configuration{Voters: voters, Witnesses: c.witnesses}
			storage := storing(stored)
			var machine driver.StateMachine[[]byte, string] = &state
			if streams {
				machine = streamingRegister{&state}
			}
			settings := raft.Settings{ID: "n1", Members: voters, StreamSnapshots: streams}
			_, err := driver.NewReplica(settings, storage, machine, driver.Codec[[]byte]{}, 0)
			if !errors.Is(err, c.err) || state.text != c.want {
				t.Errorf("%s, streamed %v: the state is %q, the error %v", name, streams, state.text, err)
			}
		}
	}
}

func TestDrainedStateHasSnapshotsAndBackups(t *testing.T) {
	inBubbles(t, []string{"in memory", "streamed"}, func(t *testing.T, name string) {
		settings := snapshotting(name == "streamed")
		o := driver.Options[[]byte, string]{Settings: settings, Storage: &keptSpooler{}}
		start := func() *driver.Driver[[]byte, string] {
			if settings.StreamSnapshots {
				return startMachine(t, streamingRegister{&register{text: "initial"}}, o)
			}
			return startMachine(t, &register{text: "initial"}, o)
		}
		d := start()
		_, _ = d.Apply(t.Context(), nil)
		time.Sleep(5 * time.Second)
		_, write, err := d.Backup(nil, time.Minute)
		if s := d.Status(); err != nil || write(io.Discard) != nil || s.Snapshot != s.Applied {
			t.Errorf("%v, %v, %+v", err, d.SnapshotErr(), s)
		}
		d.Stop()
		if got, err := start().Read(t.Context(), nil); got != "" || err != nil {
			t.Errorf("after a restart: %q, %v", got, err)
		}
	})
}
