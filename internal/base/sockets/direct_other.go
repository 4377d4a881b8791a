//go:build !linux || race

package sockets

import (
	"io"
	"net"
	"os"
)

// Direct returns conn. Only Linux has a faster form.
func Direct(conn net.Conn) net.Conn { return conn }

// DirectPipe returns f. Only Linux has a faster form.
func DirectPipe(f *os.File) io.ReadWriter { return f }
