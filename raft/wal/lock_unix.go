//go:build linux || darwin || freebsd || netbsd || openbsd || dragonfly

package wal

import (
	"errors"
	"io/fs"
	"os"
	"syscall"
)

// noLocks is the reason why this system cannot lock files, or nil.
var noLocks error

// A node takes the exclusive lock. Locked takes the shared one, to test for it.
const (
	exclusive = syscall.LOCK_EX
	shared    = syscall.LOCK_SH
)

// lock takes a lock that the system releases when the file is closed or the process exits, even by
// a kill.
func lock(f *os.File, kind int) error {
	err := syscall.Flock(int(f.Fd()), kind|syscall.LOCK_NB)
	if errors.Is(err, syscall.EWOULDBLOCK) {
		return ErrLocked
	}
	return err
}

// unlock releases a file's lock before it is closed. Closing alone does not while the process
// starts a program, because the child shares all descriptors between fork and exec. If unlock
// fails, the lock still ends with the last descriptor.
func unlock(f *os.File) {
	if conn, err := f.SyscallConn(); err == nil {
		_ = conn.Control(func(fd uintptr) { _ = syscall.Flock(int(fd), syscall.LOCK_UN) })
	}
}

// deleted reports whether an open file has been unlinked.
func deleted(info fs.FileInfo) bool {
	stat, ok := info.Sys().(*syscall.Stat_t)
	return ok && stat.Nlink == 0
}

// isFull reports whether an error is a lack of disk space or of file descriptors, which may be
// temporary.
func isFull(err error) bool {
	var why syscall.Errno
	errors.As(err, &why)
	switch why {
	case syscall.ENOSPC, syscall.EDQUOT, syscall.EMFILE, syscall.ENFILE:
		return true
	}
	return false
}
