package driver

import (
	"fmt"
	"io"
	"sync/atomic"
	"time"
)

// A call of the storage or the state machine that hangs cannot report that itself. Callers only
// count their calls, which takes no lock and no clock, and a goroutine samples the counters. It
// measures time in samples, so a pause of the whole process is not blamed on the call.

const (
	sampleEvery = 500 * time.Millisecond
	// callHangsAfter is how long a write or sync of the log, Apply or Query may take. The node
	// answers no request meanwhile.
	callHangsAfter = 3 * time.Second
	// snapshotHangsAfter is longer, because a sound disk may take seconds to sync a large state.
	snapshotHangsAfter = 30 * time.Second
)

// callWatch watches calls that are made one at a time.
type callWatch struct {
	count atomic.Uint64 // odd during a call
	found atomic.Pointer[hang]

	// These belong to the sampling goroutine.
	sampled uint64        // the last value of count
	age     time.Duration // how long that call has been seen in progress
}

// hang is a call that had not returned when it was last sampled.
type hang struct {
	count uint64
	err   error
}

// run makes a call.
func (w *callWatch) run(call func() error) error {
	defer w.enter().leave()
	return call()
}

// enter precedes a call, and leave follows it.
func (w *callWatch) enter() *callWatch {
	w.count.Add(1)
	return w
}

func (w *callWatch) leave() { w.count.Add(1) }

// hung returns an error if the call in progress hangs.
func (w *callWatch) hung() error {
	if h := w.found.Load(); h != nil && h.count == w.count.Load() {
		return h.err
	}
	return nil
}

// sample is called every sampleEvery. It reports whether the call in progress has just reached the
// limit, or else for how long a call has hung if it has just returned.
func (w *callWatch) sample(what string, limit time.Duration) (began bool, ended time.Duration) {
	if count := w.count.Load(); count != w.sampled || count%2 == 0 {
		if w.age >= limit {
			ended = w.age
		}
		w.sampled, w.age = count, 0
		return false, ended
	}
	if w.age += sampleEvery; w.age >= limit {
		err := fmt.Errorf("%s has not returned for %v", what, w.age.Truncate(time.Second))
		w.found.Store(&hang{w.sampled, err})
	}
	return w.age == limit, 0
}

// watchedWriter makes each write a call of a watch.
type watchedWriter struct {
	io.Writer
	watch *callWatch
}

// Write implements io.Writer.
func (w watchedWriter) Write(b []byte) (n int, err error) {
	err = w.watch.run(func() error {
		n, err = w.Writer.Write(b)
		return err
	})
	return n, err
}

// watchCalls samples the calls until the state machine's goroutine has ended, so that a caller of
// Shutdown can find out what it waits for.
func (d *Driver[C, R]) watchCalls() {
	ticker := time.NewTicker(sampleEvery)
	defer ticker.Stop()
	health := d.replica.health
	for {
		select {
		case <-d.executorEnded:
			return
		case <-ticker.C:
		}
		health.machine.sample(d.Log, d.Executed())
		if !d.isStopping() && health.sample() {
			d.announceLeader()
			d.inbox.release() // see receive
		}
	}
}
