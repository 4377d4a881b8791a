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
	if d.ledger != nil {
		d.ledger.noteStart(time.Now())
	}
	d.mu.Lock()
	d.syncs = 0
	d.mu.Unlock()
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
		if _, err := poll(sources, -1); err != nil {
			continue // a signal has interrupted it
		}
		events := sources[0].Revents
		if events&(unix.POLLHUP|unix.POLLNVAL) != 0 || sources[1].Revents != 0 {
			return
		}
		if events&unix.POLLIN == 0 {
			continue // POLLERR: a signal came while the kernel waited for the listener's lock
		}
		if n, err := receive(w.listener); err == nil {
			w.working.Go(func() { w.answer(n) })
		}
	}
}

// poll is replaced in a test.
var poll = unix.Poll

// report is a call that waits for its response.
type report struct {
	notification
	copies []copied // of the files that the call syncs
	// syncsNothing reports a call of msync that does not reach the disk.
	syncsNothing bool
}

// answer lets a call proceed after its effects on the disk.
func (w *watcher) answer(n notification) {
	call, r, errno := w.callOf(n), &report{notification: n}, unix.Errno(0)
	switch {
	case call.hidesSyncs:
		errno = unix.ENOSYS
		w.disk.note(func(seen *Watched) { seen.RefusedRing = true })
	case call.syncs:
		if !w.sync(call, r) {
			return
		}
	default:
		if call.opens && n.args[call.flagsArg]&unix.O_DSYNC != 0 {
			w.disk.note(func(seen *Watched) { seen.WritesThrough = true })
		}
		w.record(call, r)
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
func (w *watcher) record(call systemCall, r *report) {
	if w.disk.ledger == nil || call.record == nil {
		return
	}
	err := call.record(w.disk.ledger, r)
	if err != nil && isWaiting(w.listener, r.id) { // a killed thread has synced nothing
		w.disk.ledger.doubtEveryFile("the bench may not inspect the node's process")
	}
}

func (d *Disk) note(change func(*Watched)) {
	d.mu.Lock()
	defer d.mu.Unlock()
	change(&d.watched)
}
