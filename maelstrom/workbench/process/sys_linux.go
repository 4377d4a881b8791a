package process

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

// isolate puts a node into its own process group, so that Ctrl-C reaches the
// bench only and a node's own children end with it, and lets the kernel kill
// the node if the bench itself is killed.
func isolate(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
}

// guard kills a node's group when the bench has been killed, for the kernel does that with the node
// alone: a shell waits for the end of a pipe that only the bench holds. Release calls it off.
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

// killAll kills a node, its group, and whatever else it has started, which bears its mark in the
// environment even where the node is long gone.
func killAll(pid int, mark string) {
	_ = syscall.Kill(-pid, syscall.SIGKILL)
	killed := map[int]bool{pid: true}
	for more := true; more; { // for they may start others in the meantime
		more = false
		for _, id := range marked(mark) {
			if !killed[id] {
				killed[id], more = true, true
				_ = syscall.Kill(id, syscall.SIGKILL)
			}
		}
	}
}

// marked lists the processes that have a mark, or one that goes on from it, in their environment.
// Those that are dead have none.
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

// kin lists a process and all that descend from it.
func kin(pid int) []int {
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

// CanPause says that pauseGroup works.
const CanPause = true

// pauseGroup stops a node and its children, or lets them go on.
func pauseGroup(pid int, paused bool) {
	signal := syscall.SIGCONT
	if paused {
		signal = syscall.SIGSTOP
	}
	_ = syscall.Kill(-pid, signal)
}

// tick is the unit in which the kernel tells processor time, whatever it counts in itself.
const tick = 10 * time.Millisecond

// processorTimeOf returns how much processor time a process has used, and those that it has
// started.
func processorTimeOf(pid int) (sum time.Duration) {
	for _, id := range kin(pid) {
		text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/stat", id))
		fields := strings.Fields(string(text[bytes.LastIndexByte(text, ')')+1:])) // names may have spaces
		if len(fields) < 15 {
			continue
		}
		for _, field := range fields[11:15] { // its own, and that of children that are gone
			n, _ := strconv.Atoi(field)
			sum += time.Duration(n) * tick
		}
	}
	return sum
}

// unread returns how many bytes in a pipe have not been read yet.
func unread(pipe *os.File) int {
	var bytes int32
	if raw, err := pipe.SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) {
			_, _, _ = syscall.Syscall(syscall.SYS_IOCTL, fd, syscall.TIOCINQ, uintptr(unsafe.Pointer(&bytes)))
		})
	}
	return int(bytes)
}

// memoryOf returns the resident memory in bytes of a process and those that it has started.
func memoryOf(pid int) (sum int64) {
	for _, id := range kin(pid) {
		text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/statm", id))
		var total, resident int64 // pages
		_, _ = fmt.Sscan(string(text), &total, &resident)
		sum += resident * int64(os.Getpagesize())
	}
	return sum
}
