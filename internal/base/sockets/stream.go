package sockets

import (
	"io"
	"os"
)

// DirectStream returns stdin or stdout in the form that takes the least CPU time. An inherited
// descriptor shares its mode with other processes, which may make it blocking at any time. So only
// a pipe that this process has opened again is used directly.
func DirectStream(f *os.File, mode int) io.ReadWriter {
	if own := pollable(f, mode); own != f {
		return DirectPipe(own)
	}
	return f
}
