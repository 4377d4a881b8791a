//go:build unix

package proc

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"syscall"
	"time"
)

// kill kills the family's processes, and waits until they have exited.
func (f family) kill(t *table) error {
	f.PIDs = slices.Clone(f.PIDs)
	return await(signalLimit, func() (pending, err error) {
		listing, err := t.list(time.Now())
		hasExited := func(e entry) bool { return e.state == exited }
		alive := slices.DeleteFunc(f.members(listing), hasExited)
		for _, e := range alive {
			// No process may react to the death of another, for example by saving its state.
			_ = send(e.pid, syscall.SIGSTOP)
		}
		// The youngest die first, because the kernel resumes a group that has lost its parent.
		for _, e := range slices.Backward(alive) {
			f.PIDs = append(f.PIDs, e.pid) // a dying process loses its parent, mark and streams
			err = cmp.Or(err, send(e.pid, syscall.SIGKILL))
			pending = fmt.Errorf("process %d has not exited %v after SIGKILL", e.pid, signalLimit)
		}
		return pending, err
	})
}

// stop stops the family's processes, and waits until none of them runs. It returns those that it
// has signaled, parents first.
func (f family) stop(t *table) (signaled []int, err error) {
	err = await(signalLimit, func() (pending, err error) {
		listing, err := t.list(time.Now())
		members := f.members(listing)
		runs := map[int]bool{}
		for _, e := range members {
			// A traced process also stops briefly without a signal.
			isNew := e.state == stopped && !slices.Contains(signaled, e.pid)
			runs[e.pid] = e.state == running || isNew
		}
		for _, e := range members {
			if !runs[e.pid] {
				continue
			}
			pending = fmt.Errorf("process %d has not stopped within %v", e.pid, signalLimit)
			// A parent must not see its child stop: a shell with job control would go on with its
			// script, and su would stop itself. A parent in vfork cannot stop after its child.
			if runs[e.parent] {
				continue
			}
			err = cmp.Or(err, send(e.pid, syscall.SIGSTOP))
			if !slices.Contains(signaled, e.pid) {
				signaled = append(signaled, e.pid)
			}
		}
		return pending, err
	})
	return signaled, err
}

// resume continues the processes that stop has signaled, children first.
func resume(signaled []int) {
	for _, pid := range slices.Backward(signaled) {
		_ = send(pid, syscall.SIGCONT) // whatever stop could signal, resume can
	}
}

// send signals a process, unless it is gone.
func send(pid int, signal syscall.Signal) error {
	if err := syscall.Kill(pid, signal); err != nil && !errors.Is(err, syscall.ESRCH) {
		return fmt.Errorf("cannot signal process %d: %w", pid, err)
	}
	return nil
}
