package sockets

import (
	"fmt"
	"os"
	"syscall"
)

// pollable opens stdin or stdout again, without blocking, if it is a pipe. A goroutine that waits
// for the pipe then frees its thread at once. Changing the mode of the original would affect the
// other processes that have inherited it.
func pollable(f *os.File, mode int) *os.File {
	info, err := f.Stat()
	if err != nil || info.Mode()&os.ModeNamedPipe == 0 {
		return f
	}
	path := fmt.Sprintf("/proc/self/fd/%d", f.Fd())
	again, err := os.OpenFile(path, mode|syscall.O_NONBLOCK, 0)
	if err != nil {
		return f
	}
	return again
}
