package disk

import (
	"errors"
	"fmt"
	"os"
	"runtime"
	"sync"
	"time"

	"github.com/elastic/go-seccomp-bpf/arch"
	"golang.org/x/sys/unix"
)

// CanWatch returns the reason why this system cannot report a program's syncs, or nil.
func CanWatch() error { return tryWatch() }

var tryWatch = sync.OnceValue(func() error {
	if _, err := os.Stat("/proc/self/fd"); err != nil {
		return fmt.Errorf("it needs /proc: %w", err)
	}
	stop, err := (&Disk{}).Watch(func() error {
		// A kernel that cannot let a reported call proceed fails it in another way.
		if err := unix.Fsync(-1); !errors.Is(err, unix.EBADF) {
			return explainRefusal(err)
		}
		return nil
	})
	if err == nil {
		stop()
	}
	return err
})

// Watch calls start, and watches the processes that it starts, with all their descendants. Call
// stop after they have exited.
func (d *Disk) Watch(start func() error) (stop func(), err error) {
	w := &watcher{disk: d, stopped: make(chan struct{})}
	started := make(chan error)
	go func() {
		// A filter cannot be removed, so the thread stays locked, and ends with this goroutine.
		// That must not happen earlier, because the kernel then kills the thread's children.
		runtime.LockOSThread()
		started <- w.start(start)
		<-w.stopped
	}()
	if err := <-started; err != nil {
		w.stop()
		return nil, err
	}
	return sync.OnceFunc(w.stop), nil
}

// watcher answers the reports of one process and its descendants.
type watcher struct {
	disk     *Disk
	native   *arch.Info
	listener int
	stopped  chan struct{}
	wake     *os.File // closing it ends serve
	working  sync.WaitGroup
}

// start installs the filter on the calling thread, and then starts the processes.
func (w *watcher) start(processes func() error) (err error) {
	if w.native, err = nativeArchitecture(); err != nil {
		return err
	}
	filter, err := buildFilter(w.native, w.disk.reportedCalls())
	if err != nil {
		return err
	}
	woken, wake, err := os.Pipe()
	if err != nil {
		return err
	}
	if w.listener, err = install(filter); err != nil {
		return errors.Join(err, woken.Close(), wake.Close())
	}
	w.wake = wake
	w.working.Go(func() { w.serve(woken) })
	return processes()
}

func (w *watcher) stop() {
	close(w.stopped)
	if w.wake != nil {
		_ = w.wake.Close()
		w.working.Wait()
		_ = unix.Close(w.listener)
	}
}

// serve receives reports until the other end of a pipe is closed. Each report has a goroutine, so
// that one thread's sync does not delay the calls of another.
func (w *watcher) serve(woken *os.File) {
	defer woken.Close()
	sources := []unix.PollFd{
		{Fd: int32(w.listener), Events: unix.POLLIN}, {Fd: int32(woken.Fd()), Events: unix.POLLIN},
	}
	for {
		if _, err := unix.Poll(sources, -1); err != nil {
			continue // a signal has interrupted it
		}
		if sources[0].Revents&unix.POLLIN == 0 || sources[1].Revents != 0 {
			return
		}
		if n, err := receive(w.listener); err == nil {
			w.working.Go(func() { w.answer(n) })
		}
	}
}

// answer lets a call proceed after its effects on the disk.
func (w *watcher) answer(n notification) {
	call, errno := w.callOf(n), unix.Errno(0)
	switch {
	case call.hidesSyncs:
		errno = unix.ENOSYS
		w.disk.noteRing()
	case call.syncs && !w.waitForDisk():
		return
	case w.disk.ledger != nil && call.record != nil:
		w.record(call, n)
	}
	err := respond(w.listener, n.id, errno)
	if err != nil && !errors.Is(err, unix.ENOENT) { // which means that the thread is gone
		_ = respond(w.listener, n.id, unix.EINVAL)
	}
}

// callOf returns the entry for a report, or the zero value if the call is of no interest. The
// filter may report a call although it lacks the flags.
func (w *watcher) callOf(n notification) systemCall {
	if n.architecture != uint32(w.native.ID) {
		return foreignCall
	}
	call := systemCalls[w.native.SyscallNumbers[int(n.number)]]
	if call.flags != 0 && n.args[call.flagsArg]&call.flags == 0 {
		return systemCall{}
	}
	return call
}

// record enters a call in the ledger. If it cannot, the ledger may lack a sync.
func (w *watcher) record(call systemCall, n notification) {
	err := call.record(w.disk.ledger, thread(n.thread), n.args)
	if err != nil && isWaiting(w.listener, n.id) { // a killed thread has synced nothing
		w.disk.ledger.doubtAll("the bench may not inspect the node's process")
	}
}

// waitForDisk delays a sync on a slow disk. It returns false if the node has been killed meanwhile.
func (w *watcher) waitForDisk() bool {
	d := w.disk
	d.mu.Lock()
	delay, hurry := d.delay, d.hurry
	if delay > 0 {
		d.watched.Delayed++
	}
	d.mu.Unlock()
	if delay == 0 {
		return true
	}
	select {
	case <-time.After(delay):
	case <-hurry:
	case <-w.stopped:
		return false
	}
	return true
}

func (d *Disk) noteRing() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.watched.RefusedRing = true
}
