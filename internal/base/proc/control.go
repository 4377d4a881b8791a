package proc

import (
	"errors"
	"time"
)

const (
	// signalLimit is how long a process may take to obey a signal. It first finishes a system call
	// such as fsync.
	signalLimit = 10 * time.Second
	// closeLimit is how long the streams of a killed node may stay open.
	closeLimit = 2 * time.Second
)

// Another process can serve a node's streams, for example the master of a shared ssh connection.
var (
	errStillOpen = errors.New("its stdout or stderr stays open in a process that cannot be found")
	errNotPaused = errors.New("it wrote to stdout while it was paused, " +
		"so a process that cannot be found serves it, or something has sent it SIGCONT")
)

// Kill kills the node's processes, and waits until they have exited. If Supported is true and Err
// is nil, Stdout and Stderr then end after the bytes that they hold. Further calls do nothing.
func (p *Process) Kill() {
	p.control.Lock()
	defer p.control.Unlock()
	if p.killed.Swap(true) { // the process ids may have been reused
		return
	}
	err := p.family.kill(p.table)
	_ = p.cmd.Process.Kill() // in case the processes could not be listed
	p.guard.release()
	if err == nil {
		err = await(p.closeLimit, func() (pending, err error) {
			if hasWriter(p.Stdout) || hasWriter(p.Stderr) {
				return errStillOpen, nil
			}
			return nil, nil
		})
	}
	p.failure.Store(&err)
}

// Pause stops the node's processes and waits until none of them runs, or resumes them.
func (p *Process) Pause(paused bool) {
	p.control.Lock()
	defer p.control.Unlock()
	if p.killed.Load() || paused == (p.pause.Load() != nil) {
		return
	}
	if !paused {
		resume(*p.pause.Swap(nil))
		return
	}
	signaled, err := p.family.stop(p.table)
	p.fail(err)
	p.pause.Store(&signaled)
}

// Read reads Stdout, and makes Err report output that the node produces while it is paused.
func (p *Process) Read(buffer []byte) (int, error) {
	pause := p.pause.Load()
	drained := pause != nil && !isReadable(p.Stdout) // of the output from before the pause
	n, err := p.Stdout.Read(buffer)
	if drained && n > 0 && p.pause.Load() == pause {
		p.fail(errNotPaused)
	}
	return n, err
}

// Err returns the evidence that Kill, or before that a Pause, has not taken effect, or nil.
func (p *Process) Err() error {
	if err := p.failure.Load(); err != nil {
		return *err
	}
	return nil
}

func (p *Process) fail(err error) {
	if err != nil {
		p.failure.CompareAndSwap(nil, &err)
	}
}

// await repeats a step until nothing is pending or the step fails. After the limit, it returns what
// is pending. Only its own sleeps count, so that Ctrl-Z or a busy machine does not use up the
// limit.
func await(limit time.Duration, step func() (pending, err error)) error {
	const shortest, longest = 100 * time.Microsecond, 50 * time.Millisecond
	for sleep := shortest; ; sleep = min(2*sleep, longest) {
		pending, err := step()
		if err != nil {
			return err
		}
		if pending == nil || limit <= 0 {
			return pending
		}
		time.Sleep(sleep)
		limit -= sleep
	}
}
