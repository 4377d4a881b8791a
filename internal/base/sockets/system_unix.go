//go:build unix

package sockets

import (
	"net"
	"syscall"
)

// MaxOpenFiles returns how many files and connections this process may open. The Go runtime has
// already raised the soft limit to the hard one.
func MaxOpenFiles() int {
	const unlimited = 1 << 20
	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil {
		return unlimited
	}
	return int(min(uint64(limit.Cur), unlimited))
}

// NonBlockingWriter returns a function that writes as much to a connection as is possible without
// blocking, or nil if the connection does not allow that, as with TLS.
func NonBlockingWriter(conn net.Conn) func(text []byte) int {
	if direct, ok := conn.(interface{ tryWrite([]byte) int }); ok {
		return direct.tryWrite
	}
	c, ok := conn.(syscall.Conn)
	if !ok {
		return nil
	}
	raw, err := c.SyscallConn()
	if err != nil {
		return nil
	}
	return func(text []byte) (written int) {
		_ = raw.Write(func(fd uintptr) bool {
			written, _ = syscall.Write(int(fd), text) // the blocking write of the rest reports errors
			return true
		})
		return max(written, 0)
	}
}
