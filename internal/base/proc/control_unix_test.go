//go:build unix

package proc

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"
)

// echoNode prints its process id, and then copies its input. It outlives the end of that.
const echoNode = `sh -c 'echo $$; while read x; do echo $x; done; exec sleep 60'`

// wrappers are scripts that start a node, which stands for %s.
var wrappers = map[string]string{
	"exec":        "exec %s",
	"child":       "%s; exit",
	"timeout":     "timeout 60 %s; exit",
	"exec setsid": "exec setsid %s",
	"job control": "set -m; %s; exit",
	"no mark":     "env -i setsid %s; exit",
	"orphan":      "setsid -f %s; exec sleep 60",
	onlyStreams:   "env -i setsid -f %s; exec sleep 60",
}

const onlyStreams = "orphan without a mark"

// eachWrapper runs a test for each way to start a node, with this system's process table and with
// the one that macOS uses. The test gets the id of the node's innermost process.
func eachWrapper(t *testing.T, test func(t *testing.T, p *Process, pid int)) {
	t.Parallel()
	for source, read := range map[string]func() ([]entry, error){"system": readOwn, "ps": readPS} {
		for name, wrapper := range wrappers {
			if name == onlyStreams && (source == "ps" || runtime.GOOS != "linux") {
				continue // ps does not list streams
			}
			t.Run(source+"/"+name, func(t *testing.T) {
				if _, err := os.Stat("/bin/ps"); source == "ps" && err != nil {
					t.Skip(err)
				}
				p, pid := startScript(t, fmt.Sprintf(wrapper, echoNode))
				p.table = &table{read: read}
				test(t, p, pid)
			})
		}
	}
}

// startScript starts a shell, and waits for the process id that it prints.
func startScript(t *testing.T, script string) (p *Process, pid int) {
	for _, tool := range []string{"setsid", "timeout"} {
		if _, err := exec.LookPath(tool); err != nil && strings.Contains(script, tool) {
			t.Skip(err)
		}
	}
	p, err := Start("", "bash", []string{"-c", script}, nil)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		p.table = systemTable
		p.Kill()
		p.Wait()
		closeAll([]*os.File{p.Stdin, p.Stdout, p.Stderr})
	})
	_ = p.Stdout.SetReadDeadline(time.Now().Add(30 * time.Second))
	if _, err := fmt.Fscanln(p, &pid); err != nil {
		t.Fatal(err)
	}
	return p, pid
}

func stateOf(t *testing.T, pid int) state {
	listing, err := readOwn()
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range listing {
		if e.pid == pid {
			return e.state
		}
	}
	return exited
}

// checkEcho checks that an echoNode is running.
func checkEcho(t *testing.T, p *Process) {
	_, _ = p.Stdin.WriteString("again\n")
	var word string
	if _, err := fmt.Fscanln(p, &word); word != "again" {
		t.Errorf("got %q, %v", word, err)
	}
}

// When Pause and Kill return, they have taken effect.
func TestPauseAndKillReachWrappedNodes(t *testing.T) {
	eachWrapper(t, func(t *testing.T, p *Process, pid int) {
		if p.Pause(true); stateOf(t, pid) != stopped {
			t.Error("the node is not paused")
		}
		p.Pause(false)
		checkEcho(t, p)
		if stateOf(t, p.PID()) != running {
			t.Error("the wrapper does not run any more")
		}
		if p.Kill(); stateOf(t, pid) != exited || stateOf(t, p.guard.pid()) != exited {
			t.Error("the node or its guard is alive")
		}
		if err := p.Err(); err != nil {
			t.Error(err)
		}
	})
}

func TestUsageIncludesWrappedNodes(t *testing.T) {
	eachWrapper(t, func(t *testing.T, p *Process, pid int) {
		read := p.table.read
		p.table.read = func() ([]entry, error) {
			listing, err := read()
			for i, e := range listing {
				if e.pid == pid && e.memory > 0 {
					listing[i].memory, listing[i].cpu = 1<<40, time.Hour
				}
			}
			return listing, err
		}
		if memory, cpu := p.Memory(0), p.ProcessorTime(); memory < 1<<40 || cpu < time.Hour {
			t.Errorf("%d bytes and %v", memory, cpu)
		}
	})
}

// A daemon has only the mark.
func TestKillReachesDaemon(t *testing.T) {
	t.Parallel()
	p, pid := startScript(t, `echo $(setsid sh -c 'sleep 60 <&- >&- 2>&- & echo $!'); read x`)
	if p.Kill(); stateOf(t, pid) != exited {
		t.Error("the daemon is alive")
	}
}

// The guard kills the node when its pipe ends, with each shell that may be sh.
func TestGuardKillsFamily(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"sh", "dash", "bash", "busybox"} {
		shell, err := exec.LookPath(name)
		if err != nil {
			continue
		}
		p, _ := startScript(t, fmt.Sprintf(wrappers["job control"], echoNode))
		p.Pause(true)
		g := startGuard(shell)
		g.watch(p.family)
		_ = g.pipe.Close()
		if _, err := io.ReadAll(p.Stdout); err != nil {
			t.Fatalf("%s: the node is alive: %v", name, err)
		}
		g.release()
	}
}

// Its streams reveal a process that is missing from the listings.
func TestProcessOutOfReachIsReported(t *testing.T) {
	t.Parallel()
	start := func() *Process {
		p, pid := startScript(t, fmt.Sprintf(wrappers["job control"], echoNode))
		t.Cleanup(func() { _ = syscall.Kill(pid, syscall.SIGKILL) })
		p.table, p.closeLimit = &table{read: func() ([]entry, error) { return nil, nil }}, 0
		return p
	}
	p := start()
	if p.Kill(); !errors.Is(p.Err(), errStillOpen) {
		t.Errorf("after Kill: %v", p.Err())
	}
	p = start()
	p.Pause(true)
	// Only output that arrives during a read is evidence.
	for i := 0; i < 10_000 && p.Err() == nil; i++ {
		go p.Stdin.WriteString("\n")
		_, _ = p.Read(make([]byte, 1))
	}
	if !errors.Is(p.Err(), errNotPaused) {
		t.Errorf("after Pause: %v", p.Err())
	}
	p.table, p.closeLimit = systemTable, closeLimit
	if p.Kill(); p.Err() != nil {
		t.Errorf("after a Kill that has taken effect: %v", p.Err())
	}
}

func TestOutputFromBeforePauseIsNoEvidence(t *testing.T) {
	t.Parallel()
	p, _ := startScript(t, `echo $$; echo early; echo >&2; read x`)
	_, _ = p.Stderr.Read(make([]byte, 1))
	p.Pause(true)
	if n, _ := p.Read(make([]byte, 10)); n == 0 || p.Err() != nil {
		t.Errorf("%d bytes, %v", n, p.Err())
	}
}

func TestFailedListingIsReported(t *testing.T) {
	t.Parallel()
	p, pid := startScript(t, "exec "+echoNode)
	p.table = &table{read: func() ([]entry, error) { return nil, os.ErrPermission }}
	if p.Pause(true); !errors.Is(p.Err(), os.ErrPermission) {
		t.Errorf("after Pause: %v", p.Err())
	}
	p.Kill()
	if _, err := io.ReadAll(p.Stdout); err != nil {
		t.Errorf("process %d is alive: %v", pid, err)
	}
}
