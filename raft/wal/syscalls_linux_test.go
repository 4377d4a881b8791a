//go:build amd64 || arm64

package wal_test

import (
	"errors"
	"fmt"
	"runtime"
	"runtime/debug"
	"strings"
	"testing"
	"unsafe"

	"golang.org/x/sys/unix"

	"maelraft/raft"
	"maelraft/raft/wal"
)

// failing has an error for each of some system calls.
type failing map[uint32]unix.Errno

// during calls a function on a thread of its own, where a seccomp filter makes the calls fail for
// a file descriptor.
func (calls failing) during(t *testing.T, fd int, do func() error) (err error) {
	t.Helper()
	const number, firstArgument = 0, 16 // offsets in struct seccomp_data
	allow := unix.SockFilter{Code: unix.BPF_RET, K: unix.SECCOMP_RET_ALLOW}
	filter := []unix.SockFilter{
		{Code: unix.BPF_LD | unix.BPF_ABS, K: firstArgument},
		{Code: unix.BPF_JMP | unix.BPF_JEQ, K: uint32(fd), Jt: 1},
		allow,
		{Code: unix.BPF_LD | unix.BPF_ABS, K: number},
	}
	for call, errno := range calls {
		filter = append(filter,
			unix.SockFilter{Code: unix.BPF_JMP | unix.BPF_JEQ, K: call, Jf: 1},
			unix.SockFilter{Code: unix.BPF_RET, K: unix.SECCOMP_RET_ERRNO | uint32(errno)})
	}
	filter = append(filter, allow)
	program := unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]}
	done := make(chan unix.Errno)
	go func() {
		runtime.LockOSThread() // never unlocked, so that no other goroutine gets the thread
		_ = unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0)
		_, _, errno := unix.Syscall(unix.SYS_PRCTL,
			unix.PR_SET_SECCOMP, unix.SECCOMP_MODE_FILTER, uintptr(unsafe.Pointer(&program)))
		if errno == 0 {
			err = do()
		}
		done <- errno
	}()
	if errno := <-done; errno != 0 {
		t.Skip("needs seccomp: ", errno)
	}
	return err
}

// A real file passes on the system's errors. They do not claim that the log is lost, and do not
// have the name under which the file was created.
func TestFailingSystemCalls(t *testing.T) {
	for name, c := range map[string]struct {
		calls failing
		want  error
	}{
		"no statx": {failing{unix.SYS_STATX: unix.ENOSYS}, nil},
		"stat":     {failing{unix.SYS_STATX: unix.EIO, unix.SYS_FSTAT: unix.EIO}, unix.EIO},
		"seek":     {failing{unix.SYS_LSEEK: unix.EIO}, unix.EIO},
		"sync":     {failing{unix.SYS_FDATASYNC: unix.EIO}, unix.EIO},
		"write":    {failing{unix.SYS_PWRITE64: unix.EIO}, unix.EIO},
		"full":     {failing{unix.SYS_PWRITE64: unix.ENOSPC}, raft.ErrFull},
	} {
		t.Run(name, func(t *testing.T) {
			_, _, s := realDir(t)
			defer s.Close()
			fd := int(wal.Descriptor(s))
			write := func() error { return errors.Join(s.Write(update{Lives: 1}), s.Sync()) }
			err := c.calls.during(t, fd, write)
			if c.want == nil {
				must(t, err)
				return
			}
			wantError(t, err, c.want.Error())
			if errors.Is(err, wal.ErrDeleted) || strings.Contains(fmt.Sprint(err), ".new") {
				t.Errorf("got %v", err)
			}
			if c.want == raft.ErrFull {
				wantError(t, c.calls.during(t, fd, write), c.want.Error()) // now it preallocates
				must(t, write())
			}
		})
	}
}

// The search for a parent that exists ends at the root, even if that cannot be examined.
func TestLockOnAFailedRootFileSystem(t *testing.T) {
	defer debug.SetMaxStack(debug.SetMaxStack(1 << 20)) // an endless recursion fails at once
	dir, err := wal.Dir(t.TempDir())
	must(t, err)
	calls := failing{unix.SYS_NEWFSTATAT: unix.EIO, unix.SYS_MKDIRAT: unix.EIO}
	err = calls.during(t, unix.AT_FDCWD, func() error {
		_, err := dir.Lock()
		return err
	})
	wantError(t, err, unix.EIO.Error())
}
