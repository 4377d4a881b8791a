// Package probe finds out whether a captured state is empty, without writing all of it.
package probe

import "io"

// WritesNothing reports whether the function of a capture succeeds with zero bytes. It does not
// rely on the function to return the error that it gets for its first byte.
func WritesNothing(write func(io.Writer) error) bool {
	var w noRoom
	return write(&w) == nil && !w.offered
}

// noRoom is a writer that fails at the first byte.
type noRoom struct{ offered bool }

// Write implements io.Writer.
func (w *noRoom) Write(b []byte) (int, error) {
	if len(b) == 0 {
		return 0, nil
	}
	w.offered = true
	return 0, io.ErrShortWrite
}
