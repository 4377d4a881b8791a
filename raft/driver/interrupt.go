package driver

import "io"

// A large state takes long to write or read. Stop interrupts that by failing the Streamer's writer
// or reader. Both check before their buffer, so a state machine that makes small calls notices too.
// The writer is capture.Stoppable.

// stoppableReader fails with ErrStopped once stopping is closed.
type stoppableReader struct {
	from     io.Reader
	stopping <-chan struct{}
}

// Read implements io.Reader.
func (r stoppableReader) Read(b []byte) (int, error) {
	if isClosed(r.stopping) {
		return 0, ErrStopped
	}
	return r.from.Read(b)
}
