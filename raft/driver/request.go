package driver

import (
	"context"
	"math"
	"slices"
	"sync/atomic"
	"time"

	"maelraft/raft"
)

// A request is prepared in the caller's goroutine, registered as pending, and passed to the loop
// through the inbox; a command for a Rememberer visits the state machine's queue first. Normally the
// state machine's goroutine or the loop ends it. Because both can be blocked, the driver's timer or
// the request's context can end it too; the first of them wins.

// maxLimit is the longest that a request can wait: longer than any process runs, but safe from
// overflow.
const maxLimit = time.Duration(math.MaxInt64 / 2)

// request is a command, a query or a change. It shares no mutable memory with its caller.
type request[C, R any] struct {
	body     encoded[C]
	isRead   bool
	change   *raft.Change // in place of a body
	deadline time.Duration
	index    raft.Index // of a command, once it is committed

	ended atomic.Bool
	done  func(R, error)
	// A caller that waits needs no callback: it reads outcome when finished is closed.
	finished chan struct{}
	outcome  executed[R]

	// These are guarded by Driver.mu.
	older, newer *request[C, R] // in Driver.pending
	expired      bool           // a goroutine is about to end it
}

// withoutResult adapts the callback of a change.
func withoutResult[R any](done func(error)) func(R, error) {
	if done == nil {
		return nil
	}
	return func(_ R, err error) { done(err) }
}

// await submits a request and waits until it ends or the context is done.
func (d *Driver[C, R]) await(ctx context.Context, q *request[C, R], body C) (R, error) {
	limit := maxLimit
	deadline, hasDeadline := ctx.Deadline()
	if hasDeadline {
		limit = time.Until(deadline)
	}
	q.finished = make(chan struct{})
	d.submit(ctx, limit, q, body)
	if cancelled := ctx.Done(); cancelled != nil {
		select {
		case <-q.finished:
		case <-cancelled:
			d.fail(q, unknownOutcome(ctx.Err()))
		}
	}
	<-q.finished
	is := q.outcome
	if is.err != nil && hasDeadline && time.Until(deadline) <= 0 {
		// The node may notice the deadline before the context does.
		is.err = withCause(is.err, context.DeadlineExceeded)
	}
	return is.result, is.err
}

// submit starts a request, and guarantees that it ends once.
func (d *Driver[C, R]) submit(ctx context.Context, limit time.Duration, q *request[C, R], body C) {
	q.deadline = d.Now() + min(max(limit, 0), maxLimit)
	if err := d.prepare(ctx, q, body); err != nil {
		q.ended.Store(true)
		d.deliver(q, *new(R), err)
		return
	}
	if err := d.waitForInbox(ctx, q.deadline); err != nil {
		d.own.run(func() { d.fail(q, notExecuted(err)) })
		return
	}
	if d.replica.mayKnow(q) {
		d.replica.askIfKnown(q)
	} else {
		d.admit(q, 0)
	}
}

// prepare copies the caller's arguments and registers a request, or returns why it is refused.
func (d *Driver[C, R]) prepare(ctx context.Context, q *request[C, R], body C) (err error) {
	if d.isStopping() {
		return notExecuted(ErrStopped) // before encode, which runs user code
	}
	if q.change != nil {
		q.change.Nodes = slices.Clone(q.change.Nodes)
	} else if q.body, err = d.encode(body); err != nil {
		return err
	}
	if err := ctx.Err(); err != nil {
		return notExecuted(err)
	}
	if !d.register(q) {
		return notExecuted(ErrStopped)
	}
	return nil
}

// admit passes a request to the loop. The request has already waited for the inbox. The loop reads
// the time itself.
func (d *Driver[C, R]) admit(q *request[C, R], _ time.Duration) {
	if !q.ended.Load() {
		d.inbox.put(input[C, R]{request: q})
	}
}

// begin passes a request from the inbox to the replica. It runs in the loop.
func (d *Driver[C, R]) begin(now time.Duration, q *request[C, R]) {
	if q.ended.Load() {
		return // it was cancelled or expired in the inbox
	}
	if d.full.Load() {
		d.fail(q, notExecuted(raft.ErrFull))
		return
	}
	d.replica.begin(now, q)
}

// reply ends a request for the replica.
func (d *Driver[C, R]) reply(q *request[C, R], result R, err error) {
	d.end(q, result, withCause(err, d.replica.ended()))
}

func (d *Driver[C, R]) fail(q *request[C, R], err error) { d.end(q, *new(R), err) }

// end ends a registered request, unless it has already ended.
func (d *Driver[C, R]) end(q *request[C, R], result R, err error) {
	if !q.ended.CompareAndSwap(false, true) {
		return
	}
	defer d.work.Done()
	d.unregister(q)
	d.deliver(q, result, err)
}

// deliver hands the outcome of a request to its caller.
func (d *Driver[C, R]) deliver(q *request[C, R], result R, err error) {
	if q.finished == nil {
		d.callBack(q.done, result, err)
		return
	}
	q.outcome = executed[R]{result, err}
	close(q.finished)
}
