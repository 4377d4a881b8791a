//go:build unix

package proc

import (
	"errors"
	"os"
	"os/exec"
	"syscall"

	"golang.org/x/sys/unix"
)

// Supported reports whether this system can pause a process, measure it and find its descendants.
const Supported = true

// isolate puts a program into a process group, or into a new one if group is 0, so that Ctrl-C
// reaches only this process.
func isolate(cmd *exec.Cmd, group int) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pgid: group}
	if group == 0 { // without a guard
		killWithParent(cmd.SysProcAttr)
	}
}

// inodes returns the inodes of open files.
func inodes(files []*os.File) (all []uint64) {
	for _, f := range files {
		if info, err := f.Stat(); err == nil {
			all = append(all, uint64(info.Sys().(*syscall.Stat_t).Ino))
		}
	}
	return all
}

// hasWriter reports whether a process holds the other end of a pipe that is open for reading.
func hasWriter(pipe *os.File) bool {
	return poll(pipe, unix.POLLIN)&(unix.POLLHUP|unix.POLLNVAL) == 0
}

// isReadable reports whether a read from a pipe would return at once.
func isReadable(pipe *os.File) bool { return poll(pipe, unix.POLLIN) != 0 }

// LostReader reports whether a file is a pipe or a socket whose other end has been closed.
func LostReader(f *os.File) bool {
	info, err := f.Stat()
	if err != nil || info.Mode()&(os.ModeNamedPipe|os.ModeSocket) == 0 {
		return false
	}
	return poll(f, unix.POLLOUT)&(unix.POLLERR|unix.POLLHUP) != 0
}

// poll returns the events of a file without waiting. A closed file has POLLNVAL.
func poll(f *os.File, events int16) int16 {
	request := []unix.PollFd{{Events: events, Revents: unix.POLLNVAL}}
	if raw, err := f.SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) {
			request[0].Fd = int32(fd)
			for err = unix.EINTR; errors.Is(err, unix.EINTR); {
				_, err = unix.Poll(request, 0)
			}
		})
	}
	return request[0].Revents
}
