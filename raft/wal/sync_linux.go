package wal

import (
	"errors"
	"os"
	"syscall"
)

// syncData makes a file's contents durable, with only the metadata that is needed to read them.
func syncData(f *os.File) error {
	for {
		if err := syscall.Fdatasync(int(f.Fd())); !errors.Is(err, syscall.EINTR) {
			return os.NewSyscallError("fdatasync", err)
		}
	}
}
