package driver

import (
	"bytes"
	"context"
	"runtime"
	"sync"
	"time"
)

// Run runs a node from New until the context is done or Stop is called, and returns when Stop
// would. A node runs only once: a second Run waits for the same stop, and Run after Stop returns at
// once.
func (d *Driver[C, R]) Run(ctx context.Context) {
	if ctx.Err() == nil {
		d.startLoop()
		select {
		case <-ctx.Done():
		case <-d.stopping:
		}
	}
	d.Stop()
}

// Stop stops the node for good. It ends all pending requests, and waits until none of the user's
// code runs any more, however long that takes. Called from such code, it does not wait.
func (d *Driver[C, R]) Stop() { _ = d.Shutdown(context.Background()) }

// Shutdown is Stop with a bound on the wait. If it returns the context's error, the node is still
// stopping: user code such as a Sync may be running, so the storage must not be closed yet.
func (d *Driver[C, R]) Shutdown(ctx context.Context) error {
	d.beginStop()
	d.startLoop() // the loop's goroutine completes the stop, also for a node that has never run
	if d.own.hasCurrent() || isClosed(d.stopped) {
		return nil
	}
	select {
	case <-d.stopped:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (d *Driver[C, R]) startLoop() {
	d.launch.Do(func() {
		go func() {
			defer close(d.executorEnded)
			d.own.run(d.execute)
		}()
		d.work.Go(func() { d.own.run(d.watchCalls) })
		go d.own.run(func() {
			defer d.completeStop() // deferred, in case user code calls runtime.Goexit
			d.loop()
			if d.Err() == nil {
				d.guard(d.storeCommit)
			}
		})
	})
}

// beginStop refuses new requests, and ensures that pending ones end even if the loop is blocked.
func (d *Driver[C, R]) beginStop() {
	d.mu.Lock()
	defer d.mu.Unlock()
	if !d.isStopping() {
		close(d.stopping)
		d.inbox.wake()
		time.AfterFunc(grace, d.expireAll)
	}
}

// completeStop runs when the loop has ended.
func (d *Driver[C, R]) completeStop() {
	d.beginStop()
	// The node ends its own requests, because it knows which of them may still be executed.
	d.replica.close()
	d.guard(func() { _ = d.replica.Drain(d.Now) }) // a closed node writes nothing, so nothing fails
	// After runtime.Goexit, the requests of the interrupted batch are left in the replica.
	d.replica.endAll(unknownOutcome(ErrStopped))
	d.replica.queue.tasks.wake()
	<-d.executorEnded
	d.replica.abandonQueue()
	// The remaining requests have never reached the node.
	d.failAll(notExecuted(ErrStopped))
	d.work.Wait()
	d.stopTimer()
	close(d.stopped)
}

// storeCommit writes the commit index of a node that takes no more batches. If that fails, the node
// is as after a crash, which is safe.
func (d *Driver[C, R]) storeCommit() {
	u := d.replica.Node.FinalUpdate()
	if u.Empty() {
		return
	}
	if err := writeAndSync(d.Storage, u); err != nil {
		d.Log.Warn("the commit index could not be stored", "error", err)
	}
}

func (d *Driver[C, R]) isStopping() bool { return isClosed(d.stopping) }

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

// goroutineSet records the goroutines in which a driver runs user code. Stop waits for them, so it
// would deadlock if one of them were its caller.
type goroutineSet struct{ ids sync.Map }

// run calls f with the current goroutine in the set. It costs some microseconds, so it is used once
// per goroutine, and for a single request only when that has already waited.
func (s *goroutineSet) run(f func()) {
	id := goroutineID()
	if _, nested := s.ids.LoadOrStore(id, nil); !nested {
		defer s.ids.Delete(id)
	}
	f()
}

func (s *goroutineSet) hasCurrent() bool {
	_, ok := s.ids.Load(goroutineID())
	return ok
}

// goroutineID returns the start of the current stack trace, such as "goroutine 7 ". Go has no other
// way to identify a goroutine, and user code gets no context that could carry a marker. A flag that
// is set while user code runs would not tell that code from another caller of Stop, which must
// wait.
func goroutineID() string {
	var trace [32]byte
	id, _, _ := bytes.Cut(trace[:runtime.Stack(trace[:], false)], []byte("["))
	return string(id)
}
