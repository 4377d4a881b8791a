package capture_test

import (
	"io"
	"testing"

	"maelraft/internal/base/capture"
	"maelraft/kv"
	"maelraft/raft/session"
)

type (
	embeds          struct{ *kv.Store }
	ownSnapshot     struct{ *kv.Store }
	ownStream       struct{ *kv.Store }
	reusesItsResult struct {
		*kv.Store
		buffer []byte `json:"-"`
	}
)

func (ownSnapshot) Snapshot() []byte                   { return nil }
func (ownStream) CaptureStream() func(io.Writer) error { return nil }

func (r reusesItsResult) Capture() func([]byte) []byte {
	r.buffer[0]++
	return func([]byte) []byte { return r.buffer }
}

func sourceOf(t *testing.T, machine any) *capture.Source {
	t.Helper()
	source, err := capture.Of(machine)
	if err != nil {
		t.Fatal(err)
	}
	return source
}

func TestAMachineIsOursIfAllItsCapturesAre(t *testing.T) {
	store := kv.New()
	for m, want := range map[session.Inner[kv.Command, kv.Result]]bool{
		store: true, embeds{store}: true,
		ownSnapshot{store}: false, ownStream{store}: false, &reusesItsResult{Store: store}: false,
	} {
		wrapped, _ := session.New(m, nil, session.Limits{})
		if sourceOf(t, m).IsOurs() != want || sourceOf(t, wrapped).IsOurs() != want {
			t.Errorf("%T: want %t", m, want)
		}
	}
}

func TestACaptureEndsBeforeTheNextBegins(t *testing.T) {
	source := sourceOf(t, reusesItsResult{buffer: []byte{0}})
	for i, state := range []*capture.State{source.Begin(false), source.Begin(false)} {
		if got, err := state.Append(nil); err != nil || int(got[0]) != i+1 {
			t.Errorf("capture %d has %v: %v", i+1, got, err)
		}
	}
	if source.Alive() != nil {
		t.Error("a capture is still alive")
	}
}

func TestNilFunctionIsNoEmptyState(t *testing.T) {
	if sourceOf(t, ownStream{}).Begin(true).IsEmpty() {
		t.Error("the capture has succeeded")
	}
}

func TestStopInterruptsADetachedStream(t *testing.T) {
	source, stopping := sourceOf(t, kv.New()), make(chan struct{})
	source.Stopping = stopping
	state := source.Begin(true)
	close(stopping)
	state.Detach()
	if err := state.Write(&capture.Writer{To: io.Discard}); err != capture.ErrStopped {
		t.Errorf("got %v", err)
	}
}
