package testdir

import (
	"bytes"
	"fmt"
	"os"
)

// tester returns the ID of the process that runs the test, or 0 if that is not visible. It is the
// nearest ancestor that is not a wrapper. A wrapper has passed its own stdin or stdout on to its
// child, whereas the tester has the other ends.
//
// Only Linux shows that. A node that takes a wrapper for the tester finds no data after a restart,
// because the wrapper is then a new process.
func tester() int {
	child, parent := os.Getpid(), os.Getppid()
	for sharesStream(child, parent, 0) || sharesStream(child, parent, 1) {
		child, parent = parent, parentOf(parent)
	}
	return parent
}

// sharesStream reports whether a descriptor is the same pipe or socket in two processes.
func sharesStream(child, parent, descriptor int) bool {
	ours, err := os.Stat(fmt.Sprintf("/proc/%d/fd/%d", child, descriptor))
	if err != nil || ours.Mode()&(os.ModeNamedPipe|os.ModeSocket) == 0 {
		return false
	}
	theirs, err := os.Stat(fmt.Sprintf("/proc/%d/fd/%d", parent, descriptor))
	return err == nil && os.SameFile(ours, theirs)
}

// parentOf returns the parent of a process, or 0 after an error.
func parentOf(pid int) (parent int) {
	status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	_, rest, _ := bytes.Cut(status, []byte("\nPPid:"))
	_, _ = fmt.Sscan(string(rest), &parent)
	return parent
}
