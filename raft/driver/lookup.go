package driver

import (
	"bytes"
	"fmt"
	"time"

	"maelraft/raft"
)

// Some commands visit the state machine's goroutine before they reach the node: those that a custom
// Decode has to check, and those for a Rememberer or a Preparer.

// needsLookUp reports whether a request is such a command.
func (r *Replica[C, R]) needsLookUp(req *request[C, R]) bool {
	if req.isRead || req.change != nil {
		return false
	}
	if len(req.body.text) > r.queue.limit {
		return false // the node refuses it as too large
	}
	_, prepares := r.Machine.(Preparer[C])
	return req.unchecked || prepares || r.rememberer() != nil
}

// rememberer returns the state machine if its Known may be used, or else nil.
func (r *Replica[C, R]) rememberer() Rememberer[C, R] {
	if m, ok := r.Machine.(Rememberer[C, R]); ok && !r.skipKnown {
		return m
	}
	return nil
}

// queueLookUp queues a command for lookUp, unless the queue is full. Any goroutine may call it.
func (r *Replica[C, R]) queueLookUp(req *request[C, R]) bool {
	if r.queue.isFull() {
		return false
	}
	r.queue.add(task[C, R]{lookUp: req, bytes: len(req.body.text) + requestOverhead})
	return true
}

// logGuard is a Preparer that refuses some commands, as session.Machine does.
type logGuard[C any] interface{ CheckBeforeLog(command C) error }

// lookUp refuses a command that does not decode or that a logGuard rejects, answers one that the
// state machine remembers having executed, and admits any other.
func (r *Replica[C, R]) lookUp(req *request[C, R], now func() time.Duration) {
	if r.ended() != nil {
		r.owner.admit(req, now) // the node refuses it
		return
	}
	var command C
	var err error
	if req.unchecked {
		command, err = r.checkAndKeep(req)
	} else {
		command, err = r.decode(req.body)
	}
	if m, ok := r.Machine.(logGuard[C]); ok && err == nil {
		err = m.CheckBeforeLog(command)
	}
	if err == nil {
		if result, known := r.known(command); known {
			r.owner.reply(req, result, nil)
			return
		}
		err = r.prepare(req, command)
	}
	if err != nil {
		r.owner.reply(req, *new(R), err)
		return
	}
	r.owner.admit(req, now)
}

// checkAndKeep checks the command of a request, and keeps a plain value for Apply, so that the
// check costs no additional call of Decode. Any other value could change in the meantime.
func (r *Replica[C, R]) checkAndKeep(req *request[C, R]) (C, error) {
	command, err := r.check(req.body)
	if req.decoded = err == nil && r.plain; req.decoded {
		req.body.value = command
	}
	return command, err
}

// commandOf decodes the command of an entry, unless the given request, which may be nil, has kept
// the value of the same text. A transport may have changed the text on its way to the leader.
func (r *Replica[C, R]) commandOf(e *raft.Entry, req *request[C, R]) (C, error) {
	if req != nil && req.decoded && bytes.Equal(req.body.text, e.Command) {
		return req.body.value, nil
	}
	return r.decodeText(e.Command)
}

func (r *Replica[C, R]) known(command C) (result R, known bool) {
	if m := r.rememberer(); m != nil {
		return m.Known(command)
	}
	return result, false
}

// prepare lets a Preparer replace the command of a request. Prepare stands in for no other method,
// so a promoted one is used too.
func (r *Replica[C, R]) prepare(req *request[C, R], command C) error {
	m, ok := r.Machine.(Preparer[C])
	if !ok {
		return nil
	}
	prepared, differs := m.Prepare(command)
	if !differs {
		return nil
	}
	var err error
	if req.body, err = r.encode(prepared); err == nil {
		_, err = r.checkAndKeep(req)
	}
	if err != nil {
		return fmt.Errorf("after Prepare: %w", err)
	}
	return nil
}
