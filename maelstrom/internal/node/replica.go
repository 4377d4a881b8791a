package node

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"runtime/debug"
	"time"

	official "github.com/jepsen-io/maelstrom/demo/go"

	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/internal/backend/drops"
	"maelraft/maelstrom/internal/base/jsonl"
	"maelraft/maelstrom/service"
	"maelraft/raft"
	"maelraft/raft/driver"
	"maelraft/raft/session"
)

// replica is a Raft driver that runs a service. The interface hides the service's type parameters
// from the rest of the node.
type replica interface {
	execute(r *request, done func(outcome))
	barrier(r *request, done func(outcome))
	local(r *request) backend.Reply

	// The methods of driver.Driver:
	Run(context.Context)
	Stop()
	Receive(raft.Message)
	Lost(raft.NodeID)
	Hears(raft.NodeID)
	Ask(change raft.Change, timeout time.Duration, done func(error))
	Change(context.Context, raft.Change) error
	Status() raft.Status
	Now() time.Duration
	Full() bool
	Trouble() driver.Trouble
	Err() error
}

type serviceReplica[C, R any] struct {
	*driver.Driver[session.Command[C], result]
	service service.Service[C, R]
	node    *Node

	usual       *R // see Shortcuts.UsualResult; may be nil
	usualStored storedResult
}

func newReplica[C, R any](
	s service.Service[C, R], store func(R) storedResult, usual *R, n *Node,
) (replica, error) {
	r := &serviceReplica[C, R]{service: s, node: n, usual: usual}
	if usual != nil {
		r.usualStored = store(*usual)
	}
	machine, err := newMachine(s, r.reply, store)
	if err != nil {
		return nil, err
	}
	n.size = machine.size
	settings := n.cfg.Settings
	_, settings.StreamSnapshots = n.cfg.Storage.(driver.Spooler)
	r.Driver, err = driver.New(driver.Options[session.Command[C], result]{
		Settings:    settings,
		Machine:     machine,
		Codec:       s.Codec,
		Storage:     n.cfg.Storage,
		StorageName: n.dataDir(),
		Send:        n.sendRaft,
		Log:         n.cfg.Log,
		SkipEntries: n.cfg.SkipEntries,
		Refused:     n.refused,
	})
	return r, err
}

// refused handles a message that Raft has refused.
func (n *Node) refused(m raft.Message, err error) {
	switch {
	case !errors.As(err, new(*raft.ConflictError)):
		n.cfg.Drops.Add(drops.BadPeerMessage, "src", string(m.From), "error", err)
	case n.cfg.LostEntries != nil:
		n.cfg.LostEntries(err)
	}
}

// execute decodes a request, and has Raft commit it if it is a write, or confirm it if a read.
func (s *serviceReplica[C, R]) execute(r *request, done func(outcome)) {
	op, err := s.decode(r)
	if err != nil {
		done(outcome{reply: errorReply(err, official.MalformedRequest)})
		return
	}
	command := session.Command[C]{Client: r.Client, ID: uint64(r.ID), Seen: r.seen, Op: op}
	if r.kind == service.Read {
		s.read(r, command, done)
		return
	}
	s.Propose(command, r.timeLeft(), func(res result, err error) {
		if err != nil {
			done(failed(err))
			return
		}
		done(s.written(r, op, res.write))
	})
}

func (s *serviceReplica[C, R]) barrier(r *request, done func(outcome)) {
	s.read(r, session.Command[C]{}, done)
}

func (s *serviceReplica[C, R]) read(r *request, query session.Command[C], done func(outcome)) {
	s.Query(query, r.timeLeft(), func(res result, err error) {
		if err != nil {
			done(failed(err))
			return
		}
		done(outcome{reply: replyTo(r, res.read)})
	})
}

// written returns the outcome of a write that has passed through the log.
func (s *serviceReplica[C, R]) written(r *request, op C, w session.Result[storedResult]) outcome {
	switch w.Status {
	case session.Forgotten:
		o := rejected(official.Crash,
			"an earlier attempt may have been executed, but its result is no longer stored")
		o.forgotten = true
		return o
	case session.Reused:
		return rejected(official.MalformedRequest,
			"not executed: this msg_id has already been used for another operation")
	}
	if s.usual != nil && w.Result == s.usualStored {
		return outcome{reply: replyTo(r, s.reply(op, *s.usual))}
	}
	var res R
	if err := w.Result.load(&res); err != nil {
		s.node.cfg.Log.Error("JSON cannot carry the result of a write", "type", r.typ, "error", err)
		return rejected(official.Crash, "executed, but JSON cannot carry the result: "+err.Error())
	}
	return outcome{reply: replyTo(r, s.reply(op, res))}
}

// The next three methods call the service's functions. A panic in one of them fails only that
// request.

func (s *serviceReplica[C, R]) decode(r *request) (op C, err error) {
	defer s.onPanic(func(p error) { err = p })
	return s.service.Decode(s.serviceRequest(r))
}

func (s *serviceReplica[C, R]) reply(op C, res R) (reply backend.Reply) {
	defer s.onPanic(func(p error) { reply = errorReply(p, official.Crash) })
	return encodeReply(s.service.Reply(op, res))
}

func (s *serviceReplica[C, R]) local(r *request) (reply backend.Reply) {
	defer s.onPanic(func(p error) { reply = errorReply(p, official.Crash) })
	return replyTo(r, encodeReply(s.service.Local(s.serviceRequest(r))))
}

func (s *serviceReplica[C, R]) onPanic(fail func(error)) {
	if p := recover(); p != nil {
		s.node.cfg.Log.Error("panic in the service", "panic", fmt.Sprint(p),
			"stack", string(debug.Stack()))
		fail(service.NewError(official.Crash, fmt.Sprint("panic in the service: ", p)))
	}
}

func (s *serviceReplica[C, R]) serviceRequest(r *request) service.Request {
	return service.Request{
		Node: s.node.cfg.ID, Client: r.Client, Type: r.typ, ID: r.ID, Body: r.Body.Text(),
		Field: func(name string) json.RawMessage { return r.Body.Get(name) },
	}
}

// encodeReply turns the results of Service.Reply into a reply, which replyTo completes.
func encodeReply(fields any, err error) backend.Reply {
	if err != nil {
		return errorReply(err, official.Crash)
	}
	switch fields := fields.(type) {
	case nil:
		return backend.OK("", nil)
	case service.RawField:
		return backend.OKValue("", fields.Name, fields.JSON)
	}
	text, err := jsonl.Marshal(fields)
	if err == nil && string(text) == "null" {
		return backend.OK("", nil)
	}
	if err == nil {
		err = checkReplyFields(text)
	}
	if err != nil {
		return backend.Error(official.Crash, "the service's reply cannot be sent: "+err.Error())
	}
	return backend.OK("", text)
}

func checkReplyFields(text []byte) error {
	fields, err := jsonl.Split(text)
	if err != nil {
		return fmt.Errorf("%w; return a struct or a map", err)
	}
	if fields.Get("type") != nil || fields.Get("in_reply_to") != nil {
		return errors.New("the fields type and in_reply_to belong to the node")
	}
	return nil
}

// replyTo gives a successful reply the type that belongs to a request.
func replyTo(r *request, reply backend.Reply) backend.Reply {
	if !reply.IsError() {
		reply.Type = r.typ + "_ok"
	}
	return reply
}

// errorReply returns the reply for an error of the service. It never has code 0, which the official
// Go client takes for success.
func errorReply(err error, defaultCode int) backend.Reply {
	var withCode *service.Error
	switch {
	case !errors.As(err, &withCode):
		return backend.Error(defaultCode, err.Error())
	case withCode.Code == 0:
		return backend.Error(official.Crash, withCode.Text)
	}
	return backend.Error(withCode.Code, withCode.Text)
}
