package proc

import (
	"os"
	"os/exec"
	"runtime"
	"slices"
	"syscall"
	"testing"
)

// startSleeper starts a process in a group of its own. It ends with the test.
func startSleeper(t *testing.T) *exec.Cmd {
	cmd := exec.Command("sleep", "600")
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if err := cmd.Start(); err != nil {
		t.Error(err)
		return nil
	}
	t.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	})
	return cmd
}

// The guard kills the node's group when its stdin ends, with each shell that may be sh.
func TestGuardKillsGroup(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"sh", "dash", "bash", "busybox"} {
		shell, err := exec.LookPath(name)
		if err != nil {
			continue
		}
		node := startSleeper(t)
		if node == nil {
			return
		}
		guard := guardCommand(node.Process.Pid)
		guard.Path = shell // argument 0 remains "sh"
		if out, err := guard.CombinedOutput(); err != nil {
			t.Fatalf("%s: %v: %s", name, err, out)
		}
		if err := node.Wait(); err == nil || err.Error() != "signal: killed" {
			t.Errorf("%s: the node ended with %v", name, err)
		}
	}
}

// Launchers on the JVM or in Go start their children from any thread.
func TestDescendantsIncludeChildrenOfAllThreads(t *testing.T) {
	t.Parallel()
	// Of two locked threads, at least one is not the main thread.
	started := make(chan *exec.Cmd)
	for range 2 {
		go func() {
			runtime.LockOSThread()
			defer runtime.UnlockOSThread()
			started <- startSleeper(t)
			<-t.Context().Done()
		}()
	}
	for _, child := range []*exec.Cmd{<-started, <-started} {
		if child != nil && !slices.Contains(descendants(os.Getpid()), child.Process.Pid) {
			t.Errorf("child %d is not listed", child.Process.Pid)
		}
	}
}
