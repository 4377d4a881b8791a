package driver

import (
	"math"
	"time"
)

// grace is how long a request waits for the loop after its deadline or after Stop. The loop gets
// this chance because only the node can tell that a command will never be executed.
const grace = 50 * time.Millisecond

// pending lists the requests that have not ended, or whose waiting caller has not seen that yet.
// They share one timer, which fires no later than the first of them expires. It is not stopped when
// that request ends, so it is rarely touched.
type pending[C, R any] struct {
	oldest, newest *request[C, R]
	timer          *time.Timer
	timerAt        time.Duration // zero while the timer does not run
}

// register adds a pending request. It returns false if the stop has begun.
func (d *Driver[C, R]) register(req *request[C, R]) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.isStopping() {
		return false
	}
	if !req.isAwaited() {
		d.work.Add(1) // Stop waits for its callback
	}
	req.ended.Store(false) // see reuse
	p := &d.pending
	if req.older = p.newest; req.older == nil {
		p.oldest = req
	} else {
		req.older.newer = req
	}
	p.newest = req
	d.expireBy(req.deadline + grace)
	return true
}

func (d *Driver[C, R]) unregister(req *request[C, R]) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if req.older == nil {
		d.pending.oldest = req.newer
	} else {
		req.older.newer = req.newer
	}
	if req.newer == nil {
		d.pending.newest = req.older
	} else {
		req.newer.older = req.older
	}
	req.older, req.newer = nil, nil
}

// expireBy makes the timer fire at the given time or earlier. The caller holds mu.
func (d *Driver[C, R]) expireBy(at time.Duration) {
	p := &d.pending
	switch {
	case p.timerAt != 0 && p.timerAt <= at:
		return
	case p.timer == nil:
		p.timer = time.AfterFunc(at-d.Now(), func() { d.expire(d.Now()) })
	default:
		p.timer.Reset(at - d.Now())
	}
	p.timerAt = at
}

// expire ends the requests that should have ended by the given time. Each gets a goroutine of its
// own, so a callback that hangs delays no other.
func (d *Driver[C, R]) expire(by time.Duration) {
	cause := errBlocked
	if d.isStopping() {
		cause = ErrStopped
	}
	next := time.Duration(math.MaxInt64)
	d.mu.Lock()
	defer d.mu.Unlock()
	for req := d.pending.oldest; req != nil; req = req.newer {
		if req.ended.Load() {
			continue // it must not start the timer again after Stop
		}
		if at := req.deadline + grace; at > by {
			next = min(next, at)
		} else if !req.expired {
			req.expired = true
			go d.own.run(func() { d.fail(req, unknownOutcome(cause)) })
		}
	}
	d.pending.timerAt = 0
	if next < math.MaxInt64 {
		d.expireBy(next)
	}
}

// expireAll ends all pending requests, without waiting for their callbacks.
func (d *Driver[C, R]) expireAll() { d.expire(math.MaxInt64) }

// stopTimer releases the timer of a driver that has stopped.
func (d *Driver[C, R]) stopTimer() {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.pending.timer != nil {
		d.pending.timer.Stop()
	}
}

// failAll ends the requests that are pending now with an error, oldest first.
func (d *Driver[C, R]) failAll(err error) {
	var all []*request[C, R]
	d.mu.Lock()
	for req := d.pending.oldest; req != nil; req = req.newer {
		all = append(all, req)
	}
	d.mu.Unlock()
	for _, req := range all {
		d.fail(req, err)
	}
}
