package proc

import "os"

// KnowsUnread reports whether Unread works on this system.
const KnowsUnread = true

// Unread returns the number of bytes that are waiting in a pipe. macOS reports it as the size of
// either end (pipe_stat in XNU's bsd/kern/sys_pipe.c).
func Unread(pipe *os.File) int {
	info, err := pipe.Stat()
	if err != nil {
		return 0
	}
	return int(info.Size())
}
