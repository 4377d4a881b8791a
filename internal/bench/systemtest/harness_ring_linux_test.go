package systemtest

import "golang.org/x/sys/unix"

func askForRing() { _, _, _ = unix.Syscall(unix.SYS_IO_URING_SETUP, 0, 0, 0) }
