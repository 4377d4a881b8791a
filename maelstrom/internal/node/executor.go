package node

import (
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"runtime/debug"
	"time"

	official "github.com/jepsen-io/maelstrom/demo/go"

	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/internal/base/jsonl"
	"maelraft/maelstrom/service"
	"maelraft/raft"
	"maelraft/raft/driver"
	"maelraft/raft/session"
)

// executor turns requests into commands of a service, and their results into replies.
type executor[C, R any] struct {
	service service.Service[C, R]
	results *results[R]
	raft    submitter[C]
	name    string // of the node
	log     *slog.Logger
	size    *stateSize // of the machine; nil in virtual time
}

// submitter passes commands to Raft, as driver.Driver does.
type submitter[C any] interface {
	Propose(command session.Command[C], limit time.Duration, done func(result, error))
	Query(query session.Command[C], limit time.Duration, done func(result, error))
}

// newExecutor returns an executor without its submitter, which needs the executor's reply.
func newExecutor[C, R any](
	s service.Service[C, R], results *results[R], cfg Config,
) *executor[C, R] {
	return &executor[C, R]{service: s, results: results, name: cfg.ID, log: cfg.Log}
}

// execute decodes a request, and has Raft commit it if it is a write, or confirm it if a read.
func (s *executor[C, R]) execute(r *request, done func(outcome)) {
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
	s.raft.Propose(command, r.timeLeft(), func(res result, err error) {
		if err != nil {
			r.decoded = op
			done(failed(err))
			return
		}
		done(s.written(r, op, res.write))
	})
}

func (s *executor[C, R]) barrier(r *request, done func(outcome)) {
	s.read(r, session.Command[C]{}, done)
}

func (s *executor[C, R]) read(r *request, query session.Command[C], done func(outcome)) {
	s.raft.Query(query, r.timeLeft(), func(res result, err error) {
		switch {
		case errors.Is(err, driver.ErrPanic) && errors.Is(err, raft.ErrUnknown):
			done(rejected(official.Crash, "the service has failed to answer: "+err.Error()))
		case err != nil:
			r.decoded = query.Op
			done(failed(err))
		default:
			done(outcome{reply: replyTo(r, res.read)})
		}
	})
}

// written returns the outcome of a write that has passed through the log.
func (s *executor[C, R]) written(r *request, op C, w session.Result[storedResult]) outcome {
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
	if w.Result == skipped {
		return rejected(official.MalformedRequest,
			"not executed: the service panics at this request, and an operator has skipped it")
	}
	res, err := s.results.load(w.Result)
	if err != nil {
		s.log.Error("JSON cannot carry the result of a write", "type", r.typ, "error", err)
		return rejected(official.Crash, "executed, but JSON cannot carry the result: "+err.Error())
	}
	return outcome{reply: replyTo(r, s.reply(op, res))}
}

// The next three methods call the service's functions. A panic in one of them fails only that
// request.

func (s *executor[C, R]) decode(r *request) (op C, err error) {
	if op, ok := r.decoded.(C); ok {
		return op, nil
	}
	defer s.onPanic(func(p error) { err = p })
	return s.service.Decode(s.serviceRequest(r))
}

func (s *executor[C, R]) reply(op C, res R) (reply backend.Reply) {
	defer s.onPanic(func(p error) { reply = errorReply(p, official.Crash) })
	fields, err := s.service.Reply(op, res)
	if err != nil && s.size != nil && errors.As(err, new(service.LimitError)) {
		s.size.noteRefusal()
	}
	return encodeReply(fields, err)
}

func (s *executor[C, R]) local(r *request) (reply backend.Reply) {
	defer s.onPanic(func(p error) { reply = errorReply(p, official.Crash) })
	return replyTo(r, encodeReply(s.service.Local(s.serviceRequest(r))))
}

func (s *executor[C, R]) onPanic(fail func(error)) {
	if p := recover(); p != nil {
		s.log.Error("panic in the service", "panic", fmt.Sprint(p),
			"stack", string(debug.Stack()))
		fail(service.NewError(official.Crash, fmt.Sprint("panic in the service: ", p)))
	}
}

func (s *executor[C, R]) serviceRequest(r *request) service.Request {
	return service.Request{
		Node: s.name, Client: r.Client, Type: r.typ, ID: r.ID, Body: r.Body.Text(),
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
