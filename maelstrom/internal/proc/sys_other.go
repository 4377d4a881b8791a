//go:build !linux

package proc

import (
	"os"
	"os/exec"
	"time"
)

// Other systems lack process groups or /proc. Only the program itself is killed, and its use of
// memory and CPU is unknown.

// CanPause reports whether Process.Pause works on this system.
const CanPause = false

// Unread returns the number of bytes that are waiting in a pipe, which is unknown here.
func Unread(*os.File) int { return 0 }

func killAll(pid int, _ string) {
	if p, err := os.FindProcess(pid); err == nil {
		_ = p.Kill()
	}
}

func isolate(*exec.Cmd)                 {}
func guard(int) (release func())        { return func() {} }
func pauseGroup(int, bool)              {}
func processorTimeOf(int) time.Duration { return 0 }
func memoryOf(int) int64                { return 0 }
