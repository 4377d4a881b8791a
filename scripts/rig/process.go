package rig

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"
)

// Process is a command that runs in the background.
type Process struct {
	cmd       *exec.Cmd
	log       string // the path
	logOffset int64  // where the output of this process starts
	exited    chan struct{}
	err       error // of Wait, once exited is closed
}

// Start starts a command, and appends its output to the file NAME.log in the rig's directory,
// which it creates if necessary.
func (r *Rig) Start(name string, cmd *exec.Cmd) (*Process, error) {
	if err := os.MkdirAll(r.Dir, 0o755); err != nil {
		return nil, err
	}
	p := &Process{cmd: cmd, log: filepath.Join(r.Dir, name+".log"), exited: make(chan struct{})}
	log, err := os.OpenFile(p.log, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o644)
	if err != nil {
		return nil, err
	}
	defer log.Close()
	info, err := log.Stat()
	if err != nil {
		return nil, err
	}
	p.logOffset, cmd.Stdout, cmd.Stderr = info.Size(), log, log
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	go func() {
		p.err = cmd.Wait()
		close(p.exited)
	}()
	r.processes = append(r.processes, p)
	return p, nil
}

// Output returns what the process has printed so far.
func (p *Process) Output() string {
	text, _ := os.ReadFile(p.log) // Start has created it
	return string(text[min(p.logOffset, int64(len(text))):])
}

// PID returns the id of the process.
func (p *Process) PID() int { return p.cmd.Process.Pid }

// PeakMemory returns the most resident bytes that the running process has had. It needs Linux.
func (p *Process) PeakMemory() (int64, error) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", p.PID()))
	if err != nil {
		return 0, err
	}
	_, rest, _ := strings.Cut(string(text), "VmHWM:")
	var kib int64
	_, err = fmt.Sscan(rest, &kib)
	return kib << 10, err
}

// Done returns a channel that is closed when the process has exited.
func (p *Process) Done() <-chan struct{} { return p.exited }

// IsRunning reports whether the process has not exited yet. It is false for a nil process.
func (p *Process) IsRunning() bool {
	if p == nil {
		return false
	}
	select {
	case <-p.exited:
		return false
	default:
		return true
	}
}

// Kill sends SIGKILL, and waits for the process to exit.
func (p *Process) Kill() {
	_ = p.cmd.Process.Kill() // fails only if it has exited
	<-p.exited
}

// Stop sends SIGTERM, as systemd and Kubernetes do. The process must exit with code 0.
func (p *Process) Stop() error {
	err := p.cmd.Process.Signal(syscall.SIGTERM)
	if err == nil {
		select {
		case <-p.exited:
			err = p.err
		case <-time.After(Timeout):
			err = fmt.Errorf("still running after %v", Timeout)
		}
	}
	if err != nil {
		return fmt.Errorf("stopping %s: %w", p.cmd, err)
	}
	return nil
}
