package driver_test

import (
	"io"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/raft"
	"maelraft/raft/driver"
)

// slowStreamer writes and reads one byte a second. It ignores the errors of its writer.
type slowStreamer struct {
	counter
	calls atomic.Int32 `json:"-"`
}

func (s *slowStreamer) CaptureStream() func(io.Writer) error {
	return func(w io.Writer) error {
		for range streamedBytes {
			if _, err := w.Write([]byte{' '}); err != nil {
				break
			}
			s.calls.Add(1)
			time.Sleep(time.Second)
		}
		return nil
	}
}

func (s *slowStreamer) RestoreStream(r io.Reader) error {
	for {
		if _, err := r.Read(make([]byte, 1)); err != nil {
			return err
		}
		s.calls.Add(1)
		time.Sleep(time.Second)
	}
}

// wantInterrupted stops a node while a slowStreamer runs, after the given input. It returns the
// node's storage.
func wantInterrupted(
	t *testing.T, settings raft.Settings, input func(*driver.Driver[int, int]),
) *spooler {
	var log strings.Builder
	machine, storage := &slowStreamer{}, &spooler{}
	d := startMachine(t, machine, options{
		Settings: settings, Storage: storage, Log: slog.New(slog.NewTextHandler(&log, nil)),
	})
	input(d)
	time.Sleep(5 * time.Second)
	began := time.Now()
	d.Stop()
	if took := time.Since(began); took > time.Second || machine.calls.Load() == 0 {
		t.Errorf("Stop took %v, after %d calls", took, machine.calls.Load())
	}
	saved, _ := storage.Load()
	if saved.Snapshot.Index > 0 || strings.Contains(log.String(), "FAILED") {
		t.Errorf("stored a snapshot at index %d, and logged:\n%s", saved.Snapshot.Index, &log)
	}
	wantError(t, "Err", d.Err(), driver.ErrStopped)
	return storage
}

func TestStopInterruptsASnapshot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		storage := wantInterrupted(t, snapshotting(true), func(d *driver.Driver[int, int]) {
			applyAll(t, d, 1)
		})
		if storage.open.Load() > 0 {
			t.Error("the spool with a part of the state was not discarded")
		}
	})
}

func TestStopInterruptsARestore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		wantInterrupted(t, following(0, true), func(d *driver.Driver[int, int]) {
			d.Receive(fromPeer(snapshotAt(5, strings.Repeat(" ", streamedBytes))))
		})
	})
}

// quitter ends its stream after two seconds, without having written its state.
type quitter struct{ streamingCounter }

func (*quitter) CaptureStream() func(io.Writer) error {
	return func(io.Writer) error { time.Sleep(2 * time.Second); return nil }
}

func TestStreamThatEndsAfterStopIsDiscarded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		storage := &spooler{}
		d := startMachine(t, &quitter{}, options{Settings: snapshotting(true), Storage: storage})
		applyAll(t, d, 1)
		d.Stop()
		storage.wantOpen(t, 0)
	})
}
