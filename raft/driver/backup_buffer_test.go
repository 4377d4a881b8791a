package driver

import (
	"bufio"
	"io"
	"testing"

	"maelraft/internal/base/capture"
)

// prober is a Streamer that makes many empty writes before its state, as package session does.
type prober struct{ Snapshotter }

func (prober) RestoreStream(io.Reader) error { return nil }

func (prober) CaptureStream() func(io.Writer) error {
	return func(w io.Writer) error {
		for range 1000 {
			if _, err := w.Write(nil); err != nil {
				return err
			}
		}
		_, err := io.WriteString(w, "state\n")
		return err
	}
}

// A pipe turns each empty write into an empty read, and bufio gives up after 100 of those.
func TestAStreamedBackupCanBeReadFromAPipe(t *testing.T) {
	replica := &Replica[int, int]{stored: &storedSnapshots{}, health: &health{}}
	replica.captures.source, _ = capture.Of(prober{})
	r, w := io.Pipe()
	defer r.Close()
	go func() { w.CloseWithError(replica.writeBackup(w, replica.beginCapture())) }()
	if got, err := bufio.NewReader(r).ReadString('\n'); got != "state\n" || err != nil {
		t.Errorf("read %q: %v", got, err)
	}
}
