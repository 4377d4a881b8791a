package maelstrom

import (
	"fmt"
	"os"
	"syscall"
)

// pollable opens stdin again, without blocking, if it is a pipe. A goroutine that waits for input
// then frees its thread at once. Changing the mode of stdin itself would affect the other processes
// that have inherited it.
func pollable(stdin *os.File) *os.File {
	info, err := stdin.Stat()
	if err != nil || info.Mode()&os.ModeNamedPipe == 0 {
		return stdin
	}
	path := fmt.Sprintf("/proc/self/fd/%d", stdin.Fd())
	again, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return stdin
	}
	return again
}
