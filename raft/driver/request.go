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
// through the inbox; some commands visit the state machine's queue first (lookup.go). Normally the
// state machine's goroutine or the loop ends it. Because both can be blocked, the driver's timer or
// the request's context can end it too; the first of them wins.

// maxLimit is the longest that a request can wait: longer than any process runs, but safe from
// overflow.
const maxLimit = time.Duration(math.MaxInt64 / 2)

// request is a command, a query or a change. It shares no mutable memory with its caller.
type request[C, R any] struct {
	body      encoded[C]
	isRead    bool
	unchecked bool         // its body is not yet known to decode
	decoded   bool         // body.value is what Decode has returned for body.text
	change    *raft.Change // in place of a body
	deadline  time.Duration
	index     raft.Index // of a command, once it is committed

	ended atomic.Bool
	done  func(R, error)
	// A caller that waits needs no callback: it reads outcome when finished has a token.
	finished chan struct{}
	outcome  executed[R]

	// These are guarded by Driver.mu.
	older, newer *request[C, R] // in Driver.pending
	expired      bool           // a goroutine is about to end it
}

func (q *request[C, R]) isAwaited() bool { return q.finished != nil }

// withoutResult adapts the callback of a change.
func withoutResult[R any](done func(error)) func(R, error) {
	if done == nil {
		return nil
	}
	return func(_ R, err error) { done(err) }
}

// newAwaited returns a request for await. Under load, reusing those that have succeeded makes a
// commit 3 to 7 % faster.
func (d *Driver[C, R]) newAwaited() *request[C, R] {
	if req, ok := d.spare.Get().(*request[C, R]); ok {
		return req
	}
	return &request[C, R]{finished: make(chan struct{}, 1)}
}

// reuse keeps a request whose caller has its outcome, unless the driver may still use it. One that
// has failed may be in the inbox, the node or the queue, and one that has expired has a goroutine.
//
// A node that fails or stops ends all its requests, and that races with their reuse: it may still
// hold a reference from the request's previous use. While the request is in the pool, it counts as
// ended, so that reference does nothing. Once the request is registered again, the reference ends
// it with an unknown outcome, which every request of such a node gets anyway.
func (d *Driver[C, R]) reuse(req *request[C, R]) {
	if req.outcome.err != nil || req.expired {
		return
	}
	req.body, req.isRead, req.decoded, req.change = encoded[C]{}, false, false, nil
	req.index, req.outcome = 0, executed[R]{}
	d.spare.Put(req)
}

// await submits a request and waits until it ends or the context is done.
func (d *Driver[C, R]) await(ctx context.Context, req *request[C, R], body C) (R, error) {
	limit := maxLimit
	deadline, hasDeadline := ctx.Deadline()
	if hasDeadline {
		limit = time.Until(deadline)
	}
	isRegistered := d.submit(ctx, limit, req, body)
	if canceled := ctx.Done(); canceled == nil {
		<-req.finished // a select would take longer
	} else {
		select {
		case <-req.finished:
		case <-canceled:
			d.fail(req, unknownOutcome(ctx.Err()))
			<-req.finished
		}
	}
	if isRegistered {
		d.unregister(req) // not in the state machine's goroutine, for which all other callers wait
	}
	outcome := req.outcome
	d.reuse(req)
	if outcome.err == nil {
		return outcome.result, nil
	}
	if hasDeadline && time.Until(deadline) <= 0 {
		// The node may notice the deadline before the context does.
		outcome.err = withCause(outcome.err, context.DeadlineExceeded)
	}
	return outcome.result, d.withRecovery(outcome.err)
}

// submit starts a request, and guarantees that it ends once. It reports whether the request has
// been registered.
func (d *Driver[C, R]) submit(
	ctx context.Context, limit time.Duration, req *request[C, R], body C,
) bool {
	req.deadline = maxLimit // a request without a limit need not read the clock
	if limit < maxLimit {
		req.deadline = d.Now() + max(limit, 0)
	}
	if err := d.prepare(ctx, req, body); err != nil {
		req.ended.Store(true)
		d.deliver(req, *new(R), err)
		return false
	}
	if err := d.waitForInbox(ctx, req.deadline); err != nil {
		d.own.run(func() { d.fail(req, notExecuted(err)) })
	} else if !d.replica.needsLookUp(req) {
		d.admit(req, nil)
	} else if !d.replica.queueLookUp(req) {
		d.own.run(func() { d.fail(req, raft.ErrOverloaded) })
	}
	return true
}

// prepare copies the caller's arguments and registers a request, or returns why it is refused.
func (d *Driver[C, R]) prepare(ctx context.Context, req *request[C, R], body C) (err error) {
	if d.isStopping() {
		return notExecuted(ErrStopped) // before encode, which runs user code
	}
	if req.change != nil {
		req.change.Nodes = slices.Clone(req.change.Nodes)
		err = d.checkStorageFor(*req.change)
	} else {
		req.body, err = d.replica.encode(body)
	}
	if err != nil {
		return err
	}
	req.unchecked = !d.Codec.isZero() // the default Encode checks its own result
	if err := ctx.Err(); err != nil {
		return notExecuted(err)
	}
	if !d.register(req) {
		return notExecuted(ErrStopped)
	}
	return nil
}

// admit passes a request to the loop. The request has already waited for the inbox. The loop reads
// the time itself.
func (d *Driver[C, R]) admit(req *request[C, R], _ func() time.Duration) {
	if !req.ended.Load() {
		d.inbox.put(input[C, R]{request: req})
	}
}

// begin passes a request from the inbox to the replica. It runs in the loop.
func (d *Driver[C, R]) begin(now time.Duration, req *request[C, R]) {
	if req.ended.Load() {
		return // it was canceled or expired in the inbox
	}
	if d.full.Load() {
		d.fail(req, notExecuted(raft.ErrFull))
		return
	}
	d.replica.begin(now, req)
}

// reply ends a request for the replica.
func (d *Driver[C, R]) reply(req *request[C, R], result R, err error) {
	d.end(req, result, withCause(err, d.replica.ended()))
}

func (d *Driver[C, R]) fail(req *request[C, R], err error) { d.end(req, *new(R), err) }

// end ends a registered request, unless it has already ended.
func (d *Driver[C, R]) end(req *request[C, R], result R, err error) {
	if !req.ended.CompareAndSwap(false, true) {
		return
	}
	if !req.isAwaited() {
		defer d.work.Done()
		d.unregister(req)
	}
	d.deliver(req, result, err)
}

// deliver hands the outcome of a request to its caller.
func (d *Driver[C, R]) deliver(req *request[C, R], result R, err error) {
	if !req.isAwaited() {
		d.callBack(req.done, result, d.withRecovery(err))
		return
	}
	req.outcome = executed[R]{result, err}
	req.finished <- struct{}{}
}
