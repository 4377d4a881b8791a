package driver

import (
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"time"

	"maelraft/raft"
)

// Replica is a node with its storage, its state machine and its pending requests. It turns the
// node's bytes into commands and results. Like the node it has no clock and no goroutine. One
// goroutine uses it at a time: that of a Driver, or of a simulator.
//
// Requests end with the errors of package raft unwrapped, so callers may compare them with ==. The
// cause of a failure is the error that Drain returns.
type Replica[C, R any] struct {
	Node    *raft.Node
	Storage Storage
	Machine StateMachine[C, R]
	Codec   Codec[C]
	// Send hands messages to the network, which may lose them. It must not call the replica.
	Send func([]raft.Message)
	// Capture arranges for write to be called and its result to reach Node.Captured. If it is nil,
	// the replica does both at once.
	Capture func(at raft.Snapshot, write func() []byte)
	// Background arranges for work on a streamed snapshot to run beside the replica, and then for
	// done to be called like any input. If it is nil, the replica does both at once.
	Background func(work func() (done func(now time.Duration)))
	// WaitForRoom is called with the error when the storage is full, and retries write until it
	// succeeds. If it is nil, a full storage fails the node.
	WaitForRoom func(err error, write func() error) error

	stored *storedSnapshots // nil unless snapshots are streamed

	plain   bool // assigning a C copies all of it: see isPlain
	waiting map[raft.Ticket]waiter[C, R]
	results []executed[R] // of the current batch
	ended   error         // why the node has failed or was closed; nil while it runs
}

// executed is the result of a command or a query.
type executed[R any] struct {
	result R
	err    error
}

// waiter is a request that the node has not ended yet.
type waiter[C, R any] struct {
	query *encoded[C] // nil unless the request is a read
	done  func(R, error)
}

// NewReplica starts a node from its storage. The state machine must be in its initial state.
func NewReplica[C, R any](
	settings raft.Settings, s Storage, m StateMachine[C, R], c Codec[C], now time.Duration,
) (*Replica[C, R], error) {
	if m == nil {
		return nil, errors.New("driver: Machine must not be nil")
	}
	if s == nil {
		return nil, errors.New("driver: Storage must not be nil")
	}
	saved, stored, err := load(s, m, settings.Log)
	if err != nil {
		return nil, err
	}
	if err := restoreState(m, saved.Snapshot); err != nil {
		return nil, fmt.Errorf("%w from the storage: %w", ErrRestore, err)
	}
	node, err := raft.New(settings, saved, now)
	if err != nil {
		return nil, err
	}
	r := &Replica[C, R]{
		Node: node, Storage: s, Machine: m, Codec: c.withDefaults(),
		plain: isPlain(reflect.TypeFor[C]()), waiting: map[raft.Ticket]waiter[C, R]{},
	}
	r.attach(stored)
	return r, nil
}

// Propose submits a command. done is called once, with the result or an error, and must not call
// the replica.
func (r *Replica[C, R]) Propose(
	now time.Duration, command C, deadline time.Duration, done func(R, error),
) {
	c, err := r.encode(command)
	if err != nil {
		done(*new(R), err)
		return
	}
	r.propose(now, c, deadline, done)
}

func (r *Replica[C, R]) propose(
	now time.Duration, c encoded[C], deadline time.Duration, done func(R, error),
) {
	if result, is := r.known(c); is {
		done(result, nil)
		return
	}
	r.waiting[r.Node.Propose(now, c.text, deadline)] = waiter[C, R]{done: done}
}

// known returns the result of a command that the state machine remembers having executed.
func (r *Replica[C, R]) known(c encoded[C]) (result R, is bool) {
	m, ok := r.Machine.(Rememberer[C, R])
	if !ok {
		return result, false
	}
	if r.ended != nil {
		return result, false // a panic may have left the state machine inconsistent
	}
	command, err := r.decode(c)
	if err != nil {
		return result, false // execute reports the error
	}
	return m.Known(command)
}

// Read submits a query, to be answered from a state that includes every command acknowledged so
// far. See Propose for done.
func (r *Replica[C, R]) Read(
	now time.Duration, query C, deadline time.Duration, done func(R, error),
) {
	q, err := r.encode(query)
	if err != nil {
		done(*new(R), err)
		return
	}
	r.read(now, q, deadline, done)
}

func (r *Replica[C, R]) read(
	now time.Duration, q encoded[C], deadline time.Duration, done func(R, error),
) {
	r.waiting[r.Node.Read(now, len(q.text), deadline)] = waiter[C, R]{&q, done}
}

// Change requests another membership or another leader. See Propose for done.
func (r *Replica[C, R]) Change(
	now time.Duration, what raft.Change, deadline time.Duration, done func(error),
) {
	ticket := r.Node.Change(now, what, deadline)
	r.waiting[ticket] = waiter[C, R]{done: func(_ R, err error) { done(err) }}
}

// Drain carries out the node's batches until nothing is left to do, each in the order that Raft's
// safety requires: the state on which a message or a reply depends is durable before it is sent
// (Figure 2: "updated on stable storage before responding to RPCs"). If the storage fails, Drain
// takes the node out of the cluster, ends all pending requests, and returns the error.
func (r *Replica[C, R]) Drain(now func() time.Duration) error {
	for {
		b := r.Node.Take(now())
		if b.Empty() {
			return r.settleSnapshots()
		}
		if b.SendFirst {
			r.Send(b.Messages)
		}
		err := r.restore(b.Restore)
		if err == nil {
			err = r.persist(&b)
		}
		if err != nil {
			r.fail(err)
			return err
		}
		r.Node.Saved(b)
		if b.Transfers != nil {
			r.stored.transfer(b.Transfers)
		}
		if len(b.Messages) > 0 && !b.SendFirst {
			r.Send(b.Messages)
		}
		r.apply(b)
		if b.Capture != nil {
			r.capture(*b.Capture, now)
		}
	}
}

// persist makes an update durable with one sync, or none if it is empty: reads cost no disk access.
func (r *Replica[C, R]) persist(b *raft.Batch) error {
	if b.Update.Empty() {
		return nil
	}
	err := r.Storage.Write(b.Update)
	if errors.Is(err, raft.ErrFull) {
		err = r.retryWhenFull(b, err)
	}
	if err != nil {
		return fmt.Errorf("%w: write: %w", ErrStorage, err)
	}
	if err := r.Storage.Sync(); err != nil {
		return fmt.Errorf("%w: sync: %w", ErrStorage, err)
	}
	return nil
}

// retryWhenFull retries a write that found the storage full. It first drops the node's own
// snapshot from the update: the log still has every entry that the snapshot covers, and there may
// be space for the log but not for both.
func (r *Replica[C, R]) retryWhenFull(b *raft.Batch, err error) error {
	update := b.Update
	if r.stored != nil {
		defer r.stored.makeRoom(b)()
	}
	write := func() error { return r.Storage.Write(update) }
	if update.Snapshot != nil && b.Restore == nil {
		update.Snapshot = nil
		err = write()
	}
	if errors.Is(err, raft.ErrFull) && r.WaitForRoom != nil {
		err = r.WaitForRoom(err, write)
	}
	return err
}

// apply brings the state machine up to date, and replies to the requests that have ended.
func (r *Replica[C, R]) apply(b raft.Batch) {
	results := r.results[:0]
	for _, e := range b.Committed {
		results = append(results, r.execute(e))
	}
	for _, o := range b.Outcomes {
		w := r.waiting[o.Ticket]
		var is executed[R]
		switch {
		case o.Err != nil:
			is.err = o.Err
		case o.Index > 0:
			is = results[o.Index-b.Committed[0].Index]
		case w.query != nil:
			is = r.query(*w.query)
		}
		delete(r.waiting, o.Ticket) // only now, so that Fail finds the request if Query panics
		if w.done != nil {
			w.done(is.result, is.err)
		}
	}
	clear(results)
	r.results = results
}

// execute applies the command of an entry. It skips a command that cannot be decoded: all nodes
// have the same bytes, so they all skip it and stay consistent.
func (r *Replica[C, R]) execute(e raft.Entry) (is executed[R]) {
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

// Fail takes the node out of the cluster, as raft.Node.Fail does. Pending and future requests fail
// with raft.ErrUnknown.
func (r *Replica[C, R]) Fail() { r.fail(nil) }

// fail is Fail with a cause, which a Driver adds to the errors of requests. The first cause stays.
func (r *Replica[C, R]) fail(cause error) {
	if r.ended == nil {
		r.ended = cause
	}
	r.Node.Fail()
	r.endAll(raft.ErrUnknown)
}

// close ends the node's requests with ErrStopped as their cause. The next Drain replies to them.
func (r *Replica[C, R]) close() {
	r.ended = ErrStopped
	r.Node.Close()
}

// endAll replies to all pending requests with an error, oldest first.
func (r *Replica[C, R]) endAll(err error) {
	waiting := r.waiting
	r.waiting = map[raft.Ticket]waiter[C, R]{}
	for _, ticket := range slices.Sorted(maps.Keys(waiting)) {
		waiting[ticket].done(*new(R), err)
	}
}
