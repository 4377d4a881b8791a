package driver

import (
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

// What an entry and a request count toward the limit of the queue, on top of their size.
const (
	entryOverhead   = 128
	requestOverhead = 1 << 10
)

// task is the state machine's share of a batch, a command to look up, or a check of the state's
// size. It is executed in the order of the fields.
type task[C, R any] struct {
	lookUp    *request[C, R]   // see lookup.go
	entries   []raft.Entry     // apply them
	replies   []*request[C, R] // they have succeeded, and get their results
	checkSize bool             // see shrink.go
	capture   *raft.Snapshot
	offer     *raft.Snapshot // restore it
	call      func()         // see Driver.betweenTasks
	bytes     int
}

type queue[C, R any] struct {
	limit int
	bytes atomic.Int64 // of all tasks that have not been completed
	tasks mailbox[task[C, R]]
	// progressed is set after each entry, reply and task, and cleared when a throttled node is told.
	progressed atomic.Bool
	hashes     hashWaits
	executed   atomic.Uint64 // see Replica.Executed

	// These belong to the state machine's side.
	taken    []task[C, R]
	next     int           // the first of taken that has not been completed
	results  []executed[R] // of the current task's entries
	restored raft.Index    // of the last snapshot that the state machine has restored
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

// noteRestored records that the state is that of the snapshot at an index.
func (q *queue[C, R]) noteRestored(index raft.Index) {
	q.executed.Store(uint64(index))
	q.restored = index
}

// throttle tells the node whether the queue is full, and repeats that after any progress.
func (r *Replica[C, R]) throttle() {
	full := r.queue.isFull()
	if full != r.throttled || (full && r.queue.progressed.Swap(false)) {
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
func (r *Replica[C, R]) Executed() raft.Index { return raft.Index(r.queue.executed.Load()) }

// ExecuteNext executes the oldest task of the state machine, if there is one. That may give Drain
// more to do. If the state machine rejects a snapshot or fails at a command, ExecuteNext
// takes the node out of the cluster, ends its pending requests, and returns the error.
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
	if r.size.needsPeak && r.ended() == nil {
		r.size.resetPeak()
	}
	if err := r.apply(t); err != nil {
		return err
	}
	if t.checkSize && r.ended() == nil {
		r.checkShrinkage(now)
	}
	if t.capture != nil && r.ended() == nil {
		r.capture(*t.capture, now)
	}
	if t.offer != nil && r.ended() == nil {
		if err := r.restore(t.offer); err != nil {
			return err
		}
		r.queue.noteRestored(t.offer.Index)
		r.Node.Restored(now())
	}
	r.captureHashes()
	if t.call != nil {
		t.call()
	}
	return nil
}

// apply applies the entries of a task, and replies to its requests. At a command that cannot be
// decoded or applied, it halts the node and returns an EntryError.
func (r *Replica[C, R]) apply(t *task[C, R]) (err error) {
	results, replies := r.queue.results[:0], t.replies
	for i := 0; i < len(t.entries) && r.ended() == nil; i++ {
		var outcome executed[R]
		var req *request[C, R]
		req, replies = requestAt(t.entries[i].Index, replies)
		if outcome, err = r.executeWatched(&t.entries[i], req); err != nil {
			r.halt(err)
			break
		}
		results = append(results, outcome)
		r.queue.executed.Store(uint64(t.entries[i].Index))
		r.queue.noteProgress()
		r.captureHashes()
	}
	for _, req := range t.replies {
		var outcome executed[R]
		switch {
		case req.index > 0 && req.index <= r.Executed():
			outcome = results[req.index-t.entries[0].Index]
		case r.ended() != nil:
			outcome.err = raft.ErrUnknown
		case req.isRead && !req.ended.Load():
			outcome.result, outcome.err = r.query(req.body)
		}
		r.owner.reply(req, outcome.result, outcome.err)
		r.queue.noteProgress()
	}
	clear(results)
	r.queue.results = results
	return err
}

func (r *Replica[C, R]) executeWatched(e *raft.Entry, req *request[C, R]) (executed[R], error) {
	defer r.health.machine.enter(inApply).leave()
	return r.execute(e, req)
}

// requestAt returns the request that was committed at an index, or nil, and the requests that may
// have a later one. It relies on the log's order, and otherwise only fails to find a request.
func requestAt[C, R any](
	index raft.Index, requests []*request[C, R],
) (req *request[C, R], later []*request[C, R]) {
	for ; len(requests) > 0 && requests[0].index <= index; requests = requests[1:] {
		if requests[0].index == index {
			return requests[0], requests[1:]
		}
	}
	return nil, requests
}

// query answers a query from the current state. Query changes nothing, so a panic there fails only
// its request. That error matches raft.ErrUnknown, like that of any other panic.
func (r *Replica[C, R]) query(body encoded[C]) (result R, err error) {
	defer r.health.machine.enter(inQuery).leave()
	query, err := r.decode(body)
	if err != nil {
		return result, err
	}
	defer func() {
		if p := recover(); p != nil {
			err = queryPanic{r.logPanicIn("Query", p)}
		}
	}()
	return r.Machine.Query(query), nil
}

// abandonQueue drops all tasks, and ends their requests. It must not run while a task does.
func (r *Replica[C, R]) abandonQueue() {
	for t := r.queue.first(); t != nil; t = r.queue.first() {
		if t.lookUp != nil {
			r.owner.reply(t.lookUp, *new(R), raft.ErrUnavailable)
		}
		for _, req := range t.replies {
			r.owner.reply(req, *new(R), raft.ErrUnknown)
		}
		r.queue.remove()
	}
}
