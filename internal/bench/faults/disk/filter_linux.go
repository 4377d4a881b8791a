package disk

import (
	"errors"
	"fmt"
	"runtime"
	"unsafe"

	seccomp "github.com/elastic/go-seccomp-bpf"
	"github.com/elastic/go-seccomp-bpf/arch"
	"golang.org/x/net/bpf"
	"golang.org/x/sys/unix"
)

// This file makes the kernel report the system calls in calls_linux.go; see seccomp_unotify(2).

// buildFilter returns a program that reports some calls, and allows the others.
func buildFilter(native *arch.Info, reported map[string]systemCall) ([]bpf.RawInstruction, error) {
	group := seccomp.SyscallGroup{Action: seccomp.ActionUserNotify}
	for name, call := range reported {
		switch _, exists := native.SyscallNames[name]; {
		case !exists: // newer architectures have only the calls that end in "at"
		case call.flags == 0:
			group.Names = append(group.Names, name)
		default:
			hasFlag := seccomp.Condition{
				Argument: call.flagsArg, Operation: seccomp.BitsSet, Value: call.flags,
			}
			group.NamesWithCondtions = append(group.NamesWithCondtions,
				seccomp.NameWithConditions{Name: name, Conditions: []seccomp.Condition{hasFlag}})
		}
	}
	policy := seccomp.Policy{
		DefaultAction: seccomp.ActionAllow, Syscalls: []seccomp.SyscallGroup{group},
	}
	program, err := policy.Assemble()
	if err != nil {
		return nil, err
	}
	// The policy alone would allow the syncs of a 32-bit program without a report.
	const architecture = 4 // its offset in struct seccomp_data
	reportForeign := []bpf.Instruction{
		bpf.LoadAbsolute{Off: architecture, Size: 4},
		bpf.JumpIf{Cond: bpf.JumpEqual, Val: uint32(native.ID), SkipTrue: 1},
		bpf.RetConstant{Val: uint32(seccomp.ActionUserNotify)},
	}
	return bpf.Assemble(append(reportForeign, program...))
}

// install puts a filter on the calling thread and its future children. It returns the descriptor on
// which the kernel reports their calls.
func install(filter []bpf.RawInstruction) (listener int, err error) {
	if err := seccomp.SetNoNewPrivs(); err != nil { // only root could do without it
		return 0, explainRefusal(err)
	}
	instructions := make([]unix.SockFilter, len(filter))
	for i, in := range filter {
		instructions[i] = unix.SockFilter{Code: in.Op, Jt: in.Jt, Jf: in.Jf, K: in.K}
	}
	program := unix.SockFprog{Len: uint16(len(instructions)), Filter: &instructions[0]}
	load := func(flags uintptr) (uintptr, unix.Errno) {
		fd, _, errno := unix.Syscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER,
			unix.SECCOMP_FILTER_FLAG_NEW_LISTENER|flags, uintptr(unsafe.Pointer(&program)))
		return fd, errno
	}
	// No signal interrupts a real sync. With this flag of Linux 5.19, none does so once the bench
	// has received the report.
	fd, errno := load(unix.SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV)
	if errno == unix.EINVAL {
		fd, errno = load(0)
	}
	if errno != 0 {
		return 0, explainRefusal(errno)
	}
	// Since Linux 6.6, the node and the bench can wake each other without a change of processor.
	_ = unix.IoctlSetInt(int(fd), unix.SECCOMP_IOCTL_NOTIF_SET_FLAGS,
		unix.SECCOMP_USER_NOTIF_FD_SYNC_WAKE_UP)
	return int(fd), nil
}

func explainRefusal(err error) error {
	cause := "a container may forbid that"
	switch {
	case errors.Is(err, unix.EBUSY):
		cause = "a container or WSL already uses that call for itself"
	case errors.Is(err, unix.EINVAL), errors.Is(err, unix.ENOSYS):
		cause = "that needs Linux 5.9 or later, and a container may forbid it"
	}
	return fmt.Errorf("this system does not report a program's syncs (seccomp: %w); %s", err, cause)
}

// nativeArchitecture returns the numbers of this program's system calls.
func nativeArchitecture() (*arch.Info, error) {
	native, err := arch.GetInfo("")
	if err != nil {
		return nil, fmt.Errorf("the bench does not know the system calls of %s", runtime.GOARCH)
	}
	return native, nil
}

// notification is struct seccomp_notif.
type notification struct {
	id           uint64
	thread       thread
	_            uint32
	number       int32
	architecture uint32
	_            uint64
	args         [6]uint64
}

// response is struct seccomp_notif_resp.
type response struct {
	id    uint64
	value int64
	errno int32 // negated
	flags uint32
}

// receive returns the next report. It fails if a signal has interrupted the call meanwhile.
func receive(listener int) (n notification, err error) {
	_, err = ioctl(listener, unix.SECCOMP_IOCTL_NOTIF_RECV, unsafe.Pointer(&n))
	return n, err
}

// isWaiting reports whether the thread of a report still waits for the response.
func isWaiting(listener int, id uint64) bool {
	_, err := ioctl(listener, unix.SECCOMP_IOCTL_NOTIF_ID_VALID, unsafe.Pointer(&id))
	return err == nil
}

// respond makes a reported call fail with an error, or lets it proceed if that is 0.
func respond(listener int, id uint64, errno unix.Errno) error {
	r := response{id: id, errno: -int32(errno)}
	if errno == 0 {
		r.flags = unix.SECCOMP_USER_NOTIF_FLAG_CONTINUE
	}
	_, err := ioctl(listener, unix.SECCOMP_IOCTL_NOTIF_SEND, unsafe.Pointer(&r))
	return err
}

func ioctl(fd int, request uintptr, arg unsafe.Pointer) (int, error) {
	for {
		result, _, errno := unix.Syscall(unix.SYS_IOCTL, uintptr(fd), request, uintptr(arg))
		if errno == 0 {
			return int(result), nil
		}
		if errno != unix.EINTR {
			return 0, errno
		}
	}
}
