//go:build linux || darwin || freebsd || netbsd || openbsd || dragonfly

package wal

import (
	"errors"
	"io/fs"
	"syscall"
)

// noLocks is the reason why this system cannot lock files, or nil.
var noLocks error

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
