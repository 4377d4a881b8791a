package driver

import (
	"fmt"
	"sync/atomic"
	"time"

	"maelraft/raft"
)

// Every call of the state machine passes through one ordered queue. The node's side adds tasks and
// never waits. The state machine's side executes them, in a goroutine of its own under a Driver.
//
// The order makes reads safe. The node allows a read when it has handed over enough entries, not
// when they have been executed; but the query is queued behind them.
//
// A task refers to its entries, which stay in the log. When the tasks reach the limit in bytes, the
// node is throttled (raft.Node.Throttle), so only what it has accepted before can still be added.

// What an entry and a request count towards the limit of the queue, on top of their size.
const (
	entryOverhead   = 128
	requestOverhead = 1 << 10
)

// task is the state machine's share of a batch, or else a command to look up. It is executed in the
// order of the fields.
type task[C, R any] struct {
	lookUp  *request[C, R]   // answer it if the state machine knows it, or else admit it
	entries []raft.Entry     // apply them
	replies []*request[C, R] // they have succeeded, and get their results
	capture *raft.Snapshot
	offer   *raft.Snapshot // restore it
	bytes   int
}

type queue[C, R any] struct {
	limit int
	bytes atomic.Int64 // of all tasks that have not been completed
	tasks mailbox[task[C, R]]
	// progressed is set after each entry, reply and task, and cleared when a throttled node is told.
	progressed atomic.Bool

	// These belong to the state machine's side.
	taken    []task[C, R]
	next     int           // the first of taken that has not been completed
	results  []executed[R] // of the current task's entries
	executed raft.Index
}

// executed is the result of a command or a query.
type executed[R any] struct {
	result R
	err    error
}

func (q *queue[C, R]) add(t task[C, R]) {
	t.bytes++ // so that only an empty queue has zero bytes
	for i := range t.entries {
		t.bytes += len(t.entries[i].Command) + entryOverhead
	}
	for _, request := range t.replies {
		t.bytes += len(request.body.text) + requestOverhead
	}
	q.bytes.Add(int64(t.bytes))
	q.tasks.put(t)
}

func (q *queue[C, R]) isFull() bool { return q.bytes.Load() >= int64(q.limit) }

// noteProgress records that the state machine does not hang. It seldom has to write.
func (q *queue[C, R]) noteProgress() {
	if !q.progressed.Load() {
		q.progressed.Store(true)
	}
}

// throttle tells the node whether the queue is full, and repeats that after any progress.
func (r *Replica[C, R]) throttle() {
	if full := r.queue.isFull(); full != r.throttled || full && r.queue.progressed.Swap(false) {
		r.throttled = full
		r.Node.Throttle(full)
	}
}

// first returns the oldest task, or nil. The task stays in the queue until remove is called, so
// that its requests can be found after a panic.
func (q *queue[C, R]) first() *task[C, R] {
	if q.next == len(q.taken) && q.bytes.Load() > 0 {
		q.taken, q.next = q.tasks.take(q.taken), 0
	}
	if q.next == len(q.taken) {
		return nil
	}
	return &q.taken[q.next]
}

// remove removes the oldest task, and reports whether that has brought the queue below its limit.
func (q *queue[C, R]) remove() bool {
	bytes := int64(q.taken[q.next].bytes)
	q.taken[q.next] = task[C, R]{}
	q.next++
	q.noteProgress()
	left := q.bytes.Add(-bytes)
	return left < int64(q.limit) && left+bytes >= int64(q.limit)
}

// Queued returns the number of tasks that wait for ExecuteNext.
func (r *Replica[C, R]) Queued() int {
	return len(r.queue.taken) - r.queue.next + r.queue.tasks.size()
}

// Executed returns the index of the last entry that the state machine's state includes.
func (r *Replica[C, R]) Executed() raft.Index { return r.queue.executed }

// ExecuteNext executes the oldest task of the state machine, if there is one. That may give Drain
// more to do. If the state machine rejects a snapshot, ExecuteNext takes the node out of the
// cluster, ends its pending requests, and returns the error.
func (r *Replica[C, R]) ExecuteNext(now func() time.Duration) error {
	t := r.queue.first()
	if t == nil {
		return nil
	}
	err := r.run(t, now)
	r.queue.remove()
	if err != nil {
		r.fail(err)
	}
	return err
}

// executeNow executes all tasks, unless that is deferred.
func (r *Replica[C, R]) executeNow(now func() time.Duration) error {
	for !r.Deferred && r.queue.first() != nil {
		if err := r.ExecuteNext(now); err != nil {
			return err
		}
	}
	return nil
}

// run executes a task. Once the node has ended, it no longer calls the state machine, which a panic
// may have left inconsistent.
func (r *Replica[C, R]) run(t *task[C, R], now func() time.Duration) error {
	if t.lookUp != nil {
		r.lookUp(t.lookUp, now)
		return nil
	}
	r.apply(t)
	if t.capture != nil && r.ended() == nil {
		r.capture(*t.capture, now)
	}
	if t.offer != nil && r.ended() == nil {
		if err := r.restore(t.offer); err != nil {
			return err
		}
		r.queue.executed = t.offer.Index
		r.Node.Restored(now())
	}
	return nil
}

// mayKnow reports whether a request is a command that the state machine may remember. While the
// queue is full, the command goes straight to the node, which refuses it.
func (r *Replica[C, R]) mayKnow(q *request[C, R]) bool {
	_, remembers := r.Machine.(Rememberer[C, R])
	return remembers && !q.isRead && q.change == nil && !r.queue.isFull()
}

// askIfKnown queues a command for lookUp. Any goroutine may call it.
func (r *Replica[C, R]) askIfKnown(q *request[C, R]) {
	r.queue.add(task[C, R]{lookUp: q, bytes: len(q.body.text) + requestOverhead})
}

// lookUp answers a command that the state machine remembers having executed, and admits any other.
func (r *Replica[C, R]) lookUp(q *request[C, R], now func() time.Duration) {
	if result, is := r.known(q.body); is {
		r.owner.reply(q, result, nil)
		return
	}
	r.owner.admit(q, now())
}

func (r *Replica[C, R]) known(c encoded[C]) (result R, is bool) {
	if r.ended() != nil {
		return result, false
	}
	command, err := r.decode(c)
	if err != nil {
		return result, false // execute reports the error
	}
	return r.Machine.(Rememberer[C, R]).Known(command)
}

// apply applies the entries of a task, and replies to its requests.
func (r *Replica[C, R]) apply(t *task[C, R]) {
	results := r.queue.results[:0]
	for i := 0; i < len(t.entries) && r.ended() == nil; i++ {
		results = append(results, r.execute(&t.entries[i]))
		r.queue.executed = t.entries[i].Index
		r.queue.noteProgress()
	}
	for _, q := range t.replies {
		var is executed[R]
		switch {
		case q.index > 0 && q.index <= r.queue.executed:
			is = results[q.index-t.entries[0].Index]
		case r.ended() != nil:
			is.err = raft.ErrUnknown
		case q.isRead && !q.ended.Load():
			is = r.query(q.body)
		}
		r.owner.reply(q, is.result, is.err)
		r.queue.noteProgress()
	}
	clear(results)
	r.queue.results = results
}

// execute applies the command of an entry. It skips a command that cannot be decoded: all nodes
// have the same bytes, so they all skip it and stay consistent.
func (r *Replica[C, R]) execute(e *raft.Entry) (is executed[R]) {
	if e.Request.Node == "" || e.Config != nil { // a no-op, or a configuration
		return is
	}
	command, err := r.Codec.Decode(e.Command)
	if err != nil {
		return executed[R]{err: fmt.Errorf("%w: %w", ErrUnreadable, err)}
	}
	is.result = r.Machine.Apply(e.Index, command)
	return is
}

// query answers a query from the current state.
func (r *Replica[C, R]) query(q encoded[C]) executed[R] {
	query, err := r.decode(q)
	if err != nil {
		return executed[R]{err: fmt.Errorf("%w: %w", ErrUnreadable, err)}
	}
	return executed[R]{result: r.Machine.Query(query)}
}

// abandonQueue drops all tasks, and ends their requests. It must not run while a task does.
func (r *Replica[C, R]) abandonQueue() {
	for t := r.queue.first(); t != nil; t = r.queue.first() {
		if t.lookUp != nil {
			r.owner.reply(t.lookUp, *new(R), raft.ErrUnavailable)
		}
		for _, q := range t.replies {
			r.owner.reply(q, *new(R), raft.ErrUnknown)
		}
		r.queue.remove()
	}
}
