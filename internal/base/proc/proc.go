// Package proc runs a node program as a child process, for the bench and for serve. It makes
// sure that everything the program has started ends with it.
package proc

import (
	"errors"
	"os"
	"os/exec"
	"sync"
	"sync/atomic"
	"time"
)

// Process is a running program. Its streams are plain pipes, which the caller closes.
type Process struct {
	Stdin, Stdout, Stderr *os.File

	cmd        *exec.Cmd
	started    time.Time
	family     family
	guard      guard
	table      *table
	closeLimit time.Duration

	control sync.Mutex // held by Kill and Pause
	killed  atomic.Bool
	pause   atomic.Pointer[[]int] // the processes that the current pause has stopped, or nil
	failure atomic.Pointer[error]

	spentAtExit atomic.Int64 // the CPU time that Wait has found, in nanoseconds
}

// ErrFormat is the error of Start for a file whose format the system cannot execute.
var ErrFormat = errors.New("no program for this machine")

// Start starts a program in dir, or in our own directory if that is empty, with env added to its
// environment. It takes no context: the caller ends the process with Kill, on every path.
func Start(dir, bin string, args, env []string) (*Process, error) {
	ours, theirs, err := openPipes()
	if err != nil {
		return nil, err
	}
	g := startGuard("/bin/sh")
	f := family{Guard: g.pid(), Mark: newMark(), Pipes: inodes(ours)}
	g.watch(f) // before there is a process that could outlive this one
	cmd := command(bin, args)
	cmd.Env = append(append(os.Environ(), env...), markName+"="+f.Mark)
	cmd.Dir = dir
	isolate(cmd, g.pid())
	// With files as streams, os/exec starts no goroutines, so Wait waits for the process alone.
	cmd.Stdin, cmd.Stdout, cmd.Stderr = theirs[0], theirs[1], theirs[2]
	err = cmd.Start()
	closeAll(theirs)
	if err != nil {
		g.release()
		closeAll(ours)
		return nil, explainStart(dir, bin, err)
	}
	f.PIDs = []int{cmd.Process.Pid}
	g.watch(f)
	return &Process{
		Stdin: ours[0], Stdout: ours[1], Stderr: ours[2],
		cmd: cmd, started: time.Now(), family: f, guard: g,
		table: systemTable, closeLimit: closeLimit,
	}, nil
}

// Wait waits for the process to exit, and returns its status, such as "exit status 1". It must be
// called exactly once.
func (p *Process) Wait() string {
	_ = p.cmd.Wait() // its error repeats the state
	if state := p.cmd.ProcessState; state != nil && !p.killed.Load() {
		p.spentAtExit.Store(int64(state.UserTime() + state.SystemTime()))
	}
	return explainExit(p.cmd)
}

// ExitCode returns the exit code after Wait, or -1 if a signal has ended the process.
func (p *Process) ExitCode() int { return p.cmd.ProcessState.ExitCode() }

// PID returns the id of the process.
func (p *Process) PID() int { return p.cmd.Process.Pid }

// openPipes makes the pipes for stdin, stdout and stderr, and returns our ends and the child's.
func openPipes() (ours, theirs []*os.File, err error) {
	for i := range 3 {
		read, write, err := os.Pipe()
		if err != nil {
			closeAll(append(ours, theirs...))
			return nil, nil, err
		}
		if i == 0 {
			read, write = write, read // stdin: we write
		}
		ours, theirs = append(ours, read), append(theirs, write)
	}
	return ours, theirs, nil
}

func closeAll(files []*os.File) {
	for _, f := range files {
		_ = f.Close()
	}
}
