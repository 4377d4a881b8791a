package proc

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"
	"unsafe"
)

// isolate puts a program into its own process group, so that Ctrl-C reaches only this process and
// the program's children can be killed with it. The kernel kills the program if this process dies.
func isolate(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
}

// guard kills a program's process group if this process is killed, because the kernel kills only
// the program itself. A shell waits for the end of a pipe that only this process holds. Calling
// release dismisses the shell.
func guard(pid int) (release func()) {
	theirs, ours, err := os.Pipe()
	if err != nil {
		return func() {}
	}
	cmd := guardCommand(pid)
	cmd.Stdin = theirs
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	err = cmd.Start()
	_ = theirs.Close()
	return func() {
		if err == nil {
			_, _ = ours.WriteString("\n")
			_ = cmd.Wait()
		}
		_ = ours.Close()
	}
}

// guardCommand kills the process group pid unless it reads a line from stdin. The kill command has
// no "--" before the negative number, because dash rejects that after a signal option.
func guardCommand(pid int) *exec.Cmd {
	return exec.Command("sh", "-c", "read called_off || kill -9 -"+strconv.Itoa(pid))
}

// killAll kills a program, its group, and every other process that it has started. Those have its
// mark in their environment, even if the program has exited long ago.
func killAll(pid int, mark string) {
	_ = syscall.Kill(-pid, syscall.SIGKILL)
	killed := map[int]bool{pid: true}
	for more := true; more; { // they may start others meanwhile
		more = false
		for _, id := range marked(mark) {
			if !killed[id] {
				killed[id], more = true, true
				_ = syscall.Kill(id, syscall.SIGKILL)
			}
		}
	}
}

// marked lists the live processes whose environment has a mark, or an extension of it.
func marked(mark string) (all []int) {
	entries, _ := os.ReadDir("/proc")
	for _, e := range entries {
		id, err := strconv.Atoi(e.Name())
		if err != nil {
			continue
		}
		text, _ := os.ReadFile(filepath.Join("/proc", e.Name(), "environ"))
		if bytes.Contains(text, []byte(mark+"\x00")) || bytes.Contains(text, []byte(mark+"/")) {
			all = append(all, id)
		}
	}
	return all
}

// descendants lists a process and all its descendants.
func descendants(pid int) []int {
	all := []int{pid}
	for i := 0; i < len(all); i++ {
		all = append(all, children(all[i])...)
	}
	return all
}

// children lists the direct children of a process. The kernel lists each child under the thread
// that started it.
func children(pid int) (all []int) {
	files, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/children", pid))
	for _, file := range files {
		text, _ := os.ReadFile(file)
		for _, word := range strings.Fields(string(text)) {
			// A child moves to another thread when its own ends, so it may be listed twice.
			if id, err := strconv.Atoi(word); err == nil && !slices.Contains(all, id) {
				all = append(all, id)
			}
		}
	}
	return all
}

// CanPause reports whether Process.Pause works on this system.
const CanPause = true

// pauseGroup stops or resumes a process group.
func pauseGroup(pid int, paused bool) {
	signal := syscall.SIGCONT
	if paused {
		signal = syscall.SIGSTOP
	}
	_ = syscall.Kill(-pid, signal)
}

// tick is the unit of CPU times in /proc, whatever the kernel's own tick is.
const tick = 10 * time.Millisecond

// processorTimeOf returns the CPU time of a process and its descendants.
func processorTimeOf(pid int) (sum time.Duration) {
	for _, id := range descendants(pid) {
		text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/stat", id))
		afterName := text[bytes.LastIndexByte(text, ')')+1:] // the name may have spaces
		fields := strings.Fields(string(afterName))
		if len(fields) < 15 {
			continue
		}
		for _, field := range fields[11:15] { // its own times, and those of exited children
			n, _ := strconv.Atoi(field)
			sum += time.Duration(n) * tick
		}
	}
	return sum
}

// Unread returns the number of bytes that are waiting in a pipe.
func Unread(pipe *os.File) int {
	var bytes int32
	if raw, err := pipe.SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) {
			_, _, _ = syscall.Syscall(syscall.SYS_IOCTL, fd, syscall.TIOCINQ,
				uintptr(unsafe.Pointer(&bytes)))
		})
	}
	return int(bytes)
}

// memoryOf returns the resident bytes of a process and its descendants.
func memoryOf(pid int) (sum int64) {
	for _, id := range descendants(pid) {
		text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/statm", id))
		var total, resident int64 // pages
		_, _ = fmt.Sscan(string(text), &total, &resident)
		sum += resident * int64(os.Getpagesize())
	}
	return sum
}
