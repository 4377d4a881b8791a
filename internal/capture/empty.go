package capture

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"reflect"
)

// Zero bytes may be an empty state, or come from a Snapshot that has dropped an error. A snapshot
// replaces the log, so what matters is whether a node could start from it.

// RestoreEmpty returns an error if a new machine does not restore zero bytes. If newMachine gives
// no second machine, it only warns. Any goroutine may call it.
func (s *Source) RestoreEmpty(newMachine func() Machine) error {
	var fresh Machine
	if try(func() { fresh = newMachine() }) != nil || fresh == nil || isSame(fresh, s.machine) {
		return s.WarnOfEmpty()
	}
	// A node calls one of the two methods, so the other may be a stub.
	err := restoreError(func() error {
		if streamer := Of(fresh).streamer; streamer != nil {
			return streamer.RestoreStream(bytes.NewReader(nil))
		}
		return fresh.Restore([]byte{})
	})
	if err != nil {
		return fmt.Errorf("the snapshot has zero bytes, which Restore rejects: %w", err)
	}
	return nil
}

// restoreError returns the error or the panic of a call.
func restoreError(restore func() error) (err error) {
	panicked := try(func() { err = restore() })
	return cmp.Or(panicked, err)
}

// isSame reports whether two machines are one.
func isSame(a, b Machine) bool {
	x, y := reflect.ValueOf(a), reflect.ValueOf(b)
	if x.Kind() == reflect.Map && y.Kind() == reflect.Map {
		return x.UnsafePointer() == y.UnsafePointer()
	}
	return x.Comparable() && x.Equal(y)
}

// WarnOfEmpty is a CheckEmpty that accepts zero bytes, with one warning.
func (s *Source) WarnOfEmpty() error {
	if s.Log != nil && !s.warned.Swap(true) {
		s.Log.Warn("the state machine's snapshot is empty: " +
			"any state that it has now is lost at a restart")
	}
	return nil
}

// IsEmpty reports whether the capture succeeds with zero bytes. It stops a stream at its first.
func (c *State) IsEmpty() bool { return c.Write(&Writer{To: noRoom{}}) == nil }

// noRoom is a writer that fails at the first byte.
type noRoom struct{}

func (noRoom) Write(b []byte) (int, error) {
	if len(b) > 0 {
		return 0, io.ErrShortWrite
	}
	return 0, nil
}
