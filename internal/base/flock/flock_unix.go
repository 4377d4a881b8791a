//go:build linux || darwin || freebsd || netbsd || openbsd || dragonfly

package flock

import (
	"errors"
	"os"
	"syscall"
)

// Lock takes a lock without waiting.
func Lock(f *os.File, kind Kind) error {
	operation := syscall.LOCK_EX
	if kind == Shared {
		operation = syscall.LOCK_SH
	}
	err := syscall.Flock(int(f.Fd()), operation|syscall.LOCK_NB)
	if errors.Is(err, syscall.EWOULDBLOCK) {
		return ErrHeld
	}
	return err
}

// Unlock releases a file's lock before it is closed. Closing alone does not while the process
// starts a program, because the child shares all descriptors between fork and exec. If Unlock
// fails, the lock still ends with the last descriptor.
func Unlock(f *os.File) {
	if conn, err := f.SyscallConn(); err == nil {
		_ = conn.Control(func(fd uintptr) { _ = syscall.Flock(int(fd), syscall.LOCK_UN) })
	}
}
