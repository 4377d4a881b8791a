package driver

import (
	"context"
	"errors"
	"math"
	"runtime"
	"time"
)

// inboxSize is how many inputs may queue up while the loop carries out a batch. Callers wait while
// the inbox is full, which is the driver's back-pressure.
const inboxSize = 4096

// input is work for the loop: a request, a message or a finished snapshot.
type input func(now time.Duration)

// put adds an input to the inbox, or discards it if the stop has begun.
func (d *Driver[C, R]) put(in input) {
	if d.isStopping() {
		return
	}
	select {
	case d.inbox <- in:
	case <-d.stopping:
	}
}

// putBefore adds an input to the inbox, or returns the reason why it stopped waiting for a free
// slot.
func (d *Driver[C, R]) putBefore(ctx context.Context, deadline time.Duration, in input) error {
	select {
	case d.inbox <- in:
		return nil // the usual case needs no timer
	default:
	}
	timer := time.NewTimer(deadline - d.Now())
	defer timer.Stop()
	select {
	case d.inbox <- in:
		return nil
	case <-d.stopping:
		return ErrStopped
	case <-ctx.Done():
		return ctx.Err()
	case <-timer.C:
		return errBlocked
	}
}

// loop drives the node until the stop begins. All inputs that queue up during one batch become the
// next batch, so they share one sync.
func (d *Driver[C, R]) loop() {
	timer := time.NewTimer(0)
	defer timer.Stop()
	for !d.isStopping() {
		select {
		case <-d.stopping:
			return
		case <-timer.C:
		case in := <-d.inbox:
			d.guard(func() { in(d.Now()) })
		}
		runtime.Gosched() // a caller that has just got its result may have the next request ready
		d.guard(d.takeAll)
		next := time.Duration(math.MaxInt64)
		d.guard(func() { next = d.turn() })
		timer.Reset(max(next-d.Now(), 0))
	}
}

// takeAll hands the node the inputs that are in the inbox now.
func (d *Driver[C, R]) takeAll() {
	for n := len(d.inbox); n > 0; n-- {
		(<-d.inbox)(d.Now())
	}
}

// turn fires the node's timers, carries out its batches, and returns the time of the next turn.
//
// If inputs have arrived meanwhile, they are handled before any timer fires. Otherwise a follower
// with a slow disk would start an election while the leader's heartbeats wait in its inbox.
func (d *Driver[C, R]) turn() time.Duration {
	d.replica.Node.Tick(d.Now())
	if err := d.replica.Drain(d.Now); err != nil && !errors.Is(err, ErrStopped) {
		d.Log.Error("STORAGE FAILED: this node takes no further part in the cluster", "error", err)
	}
	if len(d.inbox) > 0 {
		return d.Now()
	}
	return d.replica.Node.Tick(d.Now())
}
