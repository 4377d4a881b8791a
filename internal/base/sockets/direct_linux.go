//go:build !race

package sockets

import (
	"cmp"
	"errors"
	"io"
	"net"
	"os"
	"syscall"
	"time"
	"unsafe"
)

// maxDirect is the most bytes that one direct call copies, since it cannot be preempted.
const maxDirect = 64 << 10

// directConn reads and writes without telling Go's scheduler that a system call begins. A socket of
// package net never blocks in the kernel, so the scheduler has nothing to do. But each ordinary call
// in an idle process wakes the runtime's monitor thread, and a node is idle between any two batches.
// BenchmarkDirect measures that.
//
// The race detector learns from the ordinary calls that a write precedes its read, so it gets those.
type directConn struct {
	*net.TCPConn
	raw syscall.RawConn
}

// Direct returns a connection that behaves like conn, and takes less CPU time for short messages.
func Direct(conn net.Conn) net.Conn {
	tcp, ok := conn.(*net.TCPConn)
	if !ok {
		return conn
	}
	raw, err := tcp.SyscallConn()
	if err != nil {
		return conn
	}
	return &directConn{tcp, raw}
}

func (c *directConn) Read(p []byte) (int, error) {
	n, err := direct{c.raw}.Read(p)
	return n, c.failed("read", err)
}

func (c *directConn) Write(p []byte) (int, error) {
	if len(p) == 0 || len(p) > maxDirect {
		return c.TCPConn.Write(p)
	}
	n, err := direct{c.raw}.Write(p)
	return n, c.failed("write", err)
}

// DirectPipe is Direct for a pipe in non-blocking mode. Any other file is returned unchanged,
// because a direct call that blocks would stop the other goroutines. For the same reason, no other
// process may share the descriptor, and with it the mode.
func DirectPipe(f *os.File) io.ReadWriter {
	raw, err := f.SyscallConn()
	if err != nil || f.SetDeadline(time.Time{}) != nil { // only polled files have deadlines
		return f
	}
	return direct{raw}
}

// direct reads and writes a descriptor that never blocks.
type direct struct{ raw syscall.RawConn }

func (d direct) Read(p []byte) (int, error) {
	if len(p) == 0 {
		return 0, nil // the call would return 0, which means the end of the input
	}
	var n int
	var errno syscall.Errno
	err := d.raw.Read(func(fd uintptr) (done bool) {
		n, errno = transfer(syscall.SYS_READ, fd, p)
		return errno != syscall.EAGAIN
	})
	switch {
	case err != nil: // the deadline has passed, or the connection is closed
		return 0, cmp.Or(errors.Unwrap(err), err)
	case errno != 0:
		return 0, os.NewSyscallError("read", errno)
	case n == 0:
		return 0, io.EOF
	}
	return n, nil
}

func (d direct) Write(p []byte) (int, error) {
	var written int
	var errno syscall.Errno
	err := d.raw.Write(func(fd uintptr) (done bool) {
		for errno = 0; errno == 0 && written < len(p); {
			var n int
			n, errno = transfer(syscall.SYS_WRITE, fd, p[written:])
			written += n
		}
		return errno != syscall.EAGAIN
	})
	switch {
	case err != nil:
		return written, cmp.Or(errors.Unwrap(err), err)
	case errno != 0:
		return written, os.NewSyscallError("write", errno)
	}
	return written, nil
}

// tryWrite is the function that NonBlockingWriter returns.
func (c *directConn) tryWrite(text []byte) (written int) {
	_ = c.raw.Write(func(fd uintptr) (done bool) {
		written, _ = transfer(syscall.SYS_WRITE, fd, text) // Write reports errors, for the rest
		return true
	})
	return written
}

// failed returns an error in the form of package net.
func (c *directConn) failed(op string, err error) error {
	if err == nil || err == io.EOF {
		return err
	}
	return &net.OpError{Op: op, Net: "tcp", Source: c.LocalAddr(), Addr: c.RemoteAddr(), Err: err}
}

// transfer makes one read or write call.
func transfer(call, fd uintptr, p []byte) (int, syscall.Errno) {
	size := uintptr(min(len(p), maxDirect))
	for {
		n, _, errno := syscall.RawSyscall(call, fd, uintptr(unsafe.Pointer(unsafe.SliceData(p))), size)
		switch errno {
		case 0:
			return int(n), 0
		case syscall.EINTR:
		default:
			return 0, errno
		}
	}
}
