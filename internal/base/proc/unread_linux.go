package proc

import (
	"os"
	"syscall"
	"unsafe"
)

// KnowsUnread reports whether Unread works on this system.
const KnowsUnread = true

// Unread returns the number of bytes that are waiting in a pipe.
func Unread(pipe *os.File) int {
	var bytes int32
	if raw, err := pipe.SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) {
			_, _, _ = syscall.Syscall(syscall.SYS_IOCTL, fd, syscall.TIOCINQ,
				uintptr(unsafe.Pointer(&bytes)))
		})
	}
	return int(bytes)
}
