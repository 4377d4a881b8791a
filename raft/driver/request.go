package driver

import (
	"container/list"
	"context"
	"math"
	"slices"
	"sync/atomic"
	"time"

	"maelraft/raft"
)

// A request is prepared in the caller's goroutine, registered as pending, and passed to the loop
// through the inbox. Normally the loop ends it. Because the loop can be blocked, the request's
// timer or its context can end it too; the first of them wins.

// grace is how long a request waits for the loop after its deadline or after Stop. The loop gets
// this chance because only the node can tell that a command will never be executed.
const grace = 50 * time.Millisecond

// maxLimit is the longest that a request can wait: longer than any process runs, but safe from
// overflow.
const maxLimit = time.Duration(math.MaxInt64 / 2)

// operation passes a request to the replica. It runs in the loop.
type operation[R any] func(now, deadline time.Duration, done func(R, error))

// preparation reads the caller's arguments, in the caller's goroutine. The operation that it
// returns shares no mutable memory with them.
type preparation[R any] func() (operation[R], error)

// request is a pending request.
type request[R any] struct {
	done  func(R, error)
	ended atomic.Bool
	timer *time.Timer   // guarded by Driver.mu
	place *list.Element // in Driver.pending; guarded by Driver.mu
}

func (d *Driver[C, R]) proposal(command C) preparation[R] {
	return func() (operation[R], error) {
		c, err := d.encode(command)
		return func(now, deadline time.Duration, done func(R, error)) {
			d.replica.propose(now, c, deadline, done)
		}, err
	}
}

func (d *Driver[C, R]) read(query C) preparation[R] {
	return func() (operation[R], error) {
		q, err := d.encode(query)
		return func(now, deadline time.Duration, done func(R, error)) {
			d.replica.read(now, q, deadline, done)
		}, err
	}
}

func (d *Driver[C, R]) change(what raft.Change) preparation[R] {
	return func() (operation[R], error) {
		what.Nodes = slices.Clone(what.Nodes)
		return func(now, deadline time.Duration, done func(R, error)) {
			d.replica.Change(now, what, deadline, func(err error) { done(*new(R), err) })
		}, nil
	}
}

// await submits a request and waits until it ends or the context is done.
func (d *Driver[C, R]) await(ctx context.Context, prepare preparation[R]) (R, error) {
	limit := maxLimit
	deadline, hasDeadline := ctx.Deadline()
	if hasDeadline {
		limit = time.Until(deadline)
	}
	var is executed[R]
	ended := make(chan struct{})
	q := d.submit(ctx, limit, prepare, func(result R, err error) {
		is = executed[R]{result, err}
		close(ended)
	})
	select {
	case <-ended:
	case <-ctx.Done():
		if q != nil {
			d.fail(q, unknownOutcome(ctx.Err()))
		}
		<-ended
	}
	if is.err != nil && hasDeadline && time.Until(deadline) <= 0 {
		// The node may notice the deadline before the context does.
		is.err = withCause(is.err, context.DeadlineExceeded)
	}
	return is.result, is.err
}

// submit passes a request to the loop, and guarantees one call of done. It returns nil if it has
// refused the request without registering it.
func (d *Driver[C, R]) submit(
	ctx context.Context, limit time.Duration, prepare preparation[R], done func(R, error),
) *request[R] {
	deadline := d.Now() + min(max(limit, 0), maxLimit)
	refuse := func(err error) *request[R] {
		d.callBack(done, *new(R), err)
		return nil
	}
	if d.isStopping() {
		return refuse(notExecuted(ErrStopped)) // before prepare, which runs user code
	}
	op, err := prepare()
	if err != nil {
		return refuse(err)
	}
	if err := ctx.Err(); err != nil {
		return refuse(notExecuted(err))
	}
	q := d.register(deadline, done)
	if q == nil {
		return refuse(notExecuted(ErrStopped))
	}
	err = d.putBefore(ctx, deadline, func(now time.Duration) { d.begin(q, op, now, deadline) })
	if err != nil {
		d.own.run(func() { d.fail(q, notExecuted(err)) })
	}
	return q
}

// register adds a pending request and starts its timer. It returns nil if the stop has begun.
func (d *Driver[C, R]) register(deadline time.Duration, done func(R, error)) *request[R] {
	q := &request[R]{done: done}
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.isStopping() {
		return nil
	}
	d.work.Add(1)
	q.place = d.pending.PushBack(q)
	q.timer = time.AfterFunc(deadline+grace-d.Now(), func() { d.expire(q) })
	return q
}

// begin passes a request from the inbox to the replica. It runs in the loop.
func (d *Driver[C, R]) begin(q *request[R], op operation[R], now, deadline time.Duration) {
	if q.ended.Load() {
		return // it was cancelled or expired in the inbox
	}
	if d.full.Load() {
		d.fail(q, notExecuted(raft.ErrFull))
		return
	}
	op(now, deadline, func(result R, err error) {
		d.end(q, result, withCause(err, d.replica.ended))
	})
}

// expire ends a request that the loop has not ended in time. It runs in a goroutine of its own, so
// a callback that hangs delays no other.
func (d *Driver[C, R]) expire(q *request[R]) {
	cause := errBlocked
	if d.isStopping() {
		cause = ErrStopped
	}
	d.own.run(func() { d.fail(q, unknownOutcome(cause)) })
}

// expireAll fires the timers of all pending requests.
func (d *Driver[C, R]) expireAll() {
	d.mu.Lock()
	defer d.mu.Unlock()
	for e := d.pending.Front(); e != nil; e = e.Next() {
		e.Value.(*request[R]).timer.Reset(0)
	}
}

// failAll ends the requests that are pending now with an error, oldest first.
func (d *Driver[C, R]) failAll(err error) {
	var all []*request[R]
	d.mu.Lock()
	for e := d.pending.Front(); e != nil; e = e.Next() {
		all = append(all, e.Value.(*request[R]))
	}
	d.mu.Unlock()
	for _, q := range all {
		d.fail(q, err)
	}
}

func (d *Driver[C, R]) fail(q *request[R], err error) { d.end(q, *new(R), err) }

// end calls a request's callback, unless the request has already ended.
func (d *Driver[C, R]) end(q *request[R], result R, err error) {
	if !q.ended.CompareAndSwap(false, true) {
		return
	}
	defer d.work.Done()
	d.mu.Lock()
	d.pending.Remove(q.place)
	q.timer.Stop()
	d.mu.Unlock()
	d.callBack(q.done, result, err)
}
