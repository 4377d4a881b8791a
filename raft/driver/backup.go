package driver

import (
	"errors"
	"io"
	"time"

	"maelraft/raft"
)

// errNotCaptured is the result of a Backup whose state machine has panicked.
var errNotCaptured = errors.New("driver: the state machine panicked while its state was captured")

// Backup captures a state that includes every command acknowledged before the call. It is a read,
// and fails as Query does; the result of the query is not used.
//
// The state is that after the entry at index. The function write writes it as the state machine's
// Snapshot would have returned it, and may be called once. The node continues meanwhile. Unless the
// state machine is a Streamer, the whole state is copied into memory.
func (d *Driver[C, R]) Backup(
	query C, limit time.Duration,
) (index raft.Index, write func(io.Writer) error, err error) {
	ended := make(chan struct{})
	d.Query(query, limit, func(_ R, queryErr error) {
		defer close(ended)
		if err = queryErr; err != nil {
			return
		}
		// Only the state machine's goroutine reports a success, between two calls of the machine.
		err = errNotCaptured
		index, write = d.replica.queue.executed, captureState(d.replica.Machine)
		err = nil
	})
	<-ended
	return index, write, err
}

// captureState captures the state in the cheapest way that the state machine offers.
func captureState[C, R any](m StateMachine[C, R]) func(io.Writer) error {
	var state func(to []byte) []byte
	switch m := m.(type) {
	case Streamer:
		return m.CaptureStream()
	case Capturer:
		state = m.Capture()
	default:
		snapshot := m.Snapshot()
		state = func([]byte) []byte { return snapshot }
	}
	return func(w io.Writer) error {
		_, err := w.Write(state(nil))
		return err
	}
}
