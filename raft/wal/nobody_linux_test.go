package wal_test

import (
	"os"
	"runtime"
	"syscall"
	"testing"
)

// asNobody runs a function with the file permissions of the user "nobody" if the test runs as root.
// Any other user is subject to permissions already.
func asNobody(t *testing.T, do func()) {
	t.Helper()
	if os.Getuid() != 0 {
		do()
		return
	}
	const nobody = 65534
	runtime.LockOSThread() // setfsuid applies to one thread
	defer runtime.UnlockOSThread()
	if err := syscall.Setfsuid(nobody); err != nil {
		t.Fatal(err)
	}
	defer func() { _ = syscall.Setfsuid(0) }()
	do()
}
