package session

import (
	"bytes"
	"errors"
	"io"
	"testing"
	"testing/iotest"

	"maelraft/raft/driver"
)

// streamingRecorder is a recorder that refuses to take or give a whole snapshot.
type streamingRecorder struct {
	recorder
	captures *int `json:"-"` // may be nil
}

func (*streamingRecorder) Snapshot() []byte     { panic("not streamed") }
func (*streamingRecorder) Restore([]byte) error { panic("not streamed") }

func (r *streamingRecorder) CaptureStream() func(io.Writer) error {
	state := r.recorder.Snapshot()
	if r.captures != nil {
		*r.captures++
	}
	return func(w io.Writer) error {
		_, err := w.Write(state)
		return err
	}
}

func (r *streamingRecorder) RestoreStream(from io.Reader) error {
	state, err := io.ReadAll(from)
	if err != nil {
		return err
	}
	return r.recorder.Restore(state)
}

// checkStreams checks that a machine does with streams what it has done with Restore and Snapshot,
// whether or not the wrapped machine is a Streamer.
func checkStreams(
	t *testing.T, limits Limits, plain *Machine[string, string], state []byte, wantErr error, want []byte,
) {
	streaming, _ := New(&streamingRecorder{}, digest, limits)
	if err := streaming.RestoreStream(bytes.NewReader(plain.Snapshot())); err != nil {
		t.Fatal(err)
	}
	for _, m := range []*Machine[string, string]{plain, streaming} {
		err := m.RestoreStream(iotest.OneByteReader(bytes.NewReader(state)))
		if (err == nil) != (wantErr == nil) {
			t.Fatalf("RestoreStream returned %v, and Restore %v", err, wantErr)
		}
		write := m.CaptureStream()
		m.Apply(1<<40, command("later", 1, 1<<39, "op"))
		var got bytes.Buffer
		if err := write(&got); err != nil || !bytes.Equal(got.Bytes(), want) {
			t.Fatalf("streamed %q, want %q: %v", got.Bytes(), want, err)
		}
	}
}

func TestRestoreStreamReturnsTheErrorOfTheStream(t *testing.T) {
	source, _ := newMachine(t, Limits{})
	source.Apply(1, command("c1", 1, 0, "op"))
	state, broken := source.Snapshot(), errors.New("broken")
	for n := range len(state) + 1 {
		m, _ := New(&streamingRecorder{}, digest, Limits{})
		err := m.RestoreStream(io.MultiReader(bytes.NewReader(state[:n]), iotest.ErrReader(broken)))
		if !errors.Is(err, broken) || m.Len() != 0 {
			t.Errorf("after %d bytes: %v, and %d answers", n, err, m.Len())
		}
	}
}

func TestWrappedStreamerIsCapturedOnce(t *testing.T) {
	var captures int
	m, _ := New(&streamingRecorder{captures: &captures}, digest, Limits{})
	if err := m.CaptureStream()(io.Discard); err != nil || captures != 1 {
		t.Errorf("%d captures: %v", captures, err)
	}
}

// stoppedWriter fails every write, as the driver's writer does once it is stopping.
type stoppedWriter struct{}

func (stoppedWriter) Write([]byte) (int, error) { return 0, driver.ErrStopped }

// piecewiseRecorder writes its state in many pieces, and counts those that were accepted.
type piecewiseRecorder struct {
	streamingRecorder
	accepted int `json:"-"`
}

func (r *piecewiseRecorder) CaptureStream() func(io.Writer) error {
	return func(w io.Writer) error {
		for range 100 {
			if _, err := w.Write([]byte("piece")); err != nil {
				return err
			}
			r.accepted++
		}
		return nil
	}
}

func TestAFailedWriterInterruptsTheCountingPass(t *testing.T) {
	inner := &piecewiseRecorder{}
	m, _ := New(inner, digest, Limits{})
	err := m.CaptureStream()(stoppedWriter{})
	if !errors.Is(err, driver.ErrStopped) || inner.accepted != 0 {
		t.Errorf("got %v after %d pieces, want ErrStopped at the first", err, inner.accepted)
	}
}

// A wrapped Streamer may stop reading before the end of the stream, or read on after an error.
func TestRemainderWithholdsBytesBeyondItsLength(t *testing.T) {
	rest := &remainder{from: bytes.NewReader([]byte("too long")), left: 3}
	for range 2 {
		if n, err := rest.Read(make([]byte, 5)); n != 0 || !errors.Is(err, errMalformed) {
			t.Errorf("read %d bytes: %v", n, err)
		}
	}
}
