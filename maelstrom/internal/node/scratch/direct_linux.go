package scratch

import (
	"os"
	"syscall"
	"unsafe"
)

// maxDirect is the most bytes that one direct call copies, since it cannot be preempted.
const maxDirect = 64 << 10

// writeDirectly writes a small batch without telling Go's scheduler, which would wake a thread to
// watch the call. It returns how much it has written. The ordinary Write then reports any error.
func writeDirectly(f *os.File, b []byte) int {
	if len(b) == 0 || len(b) > maxDirect {
		return 0
	}
	n, _, errno := syscall.RawSyscall(
		syscall.SYS_WRITE, f.Fd(), uintptr(unsafe.Pointer(&b[0])), uintptr(len(b)))
	if errno != 0 {
		return 0
	}
	return int(n)
}
