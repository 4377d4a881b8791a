package maelstrom

import (
	"errors"

	official "github.com/jepsen-io/maelstrom/demo/go"

	"maelraft/kv"
	"maelraft/raft"
	"maelraft/raft/driver"
	"maelraft/raft/session"
)

// Maelstrom's schemas of replies are closed: a field too many or too few, and an operation that
// succeeded counts as failed. So every reply is a struct with exactly the fields of its schema,
// none of which is ever left out.

type readOK struct {
	Type      string   `json:"type"`
	Value     kv.Value `json:"value"` // as the client wrote it
	InReplyTo int64    `json:"in_reply_to"`
}

// readGap is a readOK for encodeJSON, which has the value as a text.
type readGap struct {
	Type      string `json:"type"`
	Value     gap    `json:"value"`
	InReplyTo int64  `json:"in_reply_to"`
}

// plainOK is write_ok, cas_ok and delete_ok.
type plainOK struct {
	Type      string `json:"type"`
	InReplyTo int64  `json:"in_reply_to"`
}

type errorReply struct {
	Type      string `json:"type"`
	Code      int    `json:"code"` // never 0, which the library would not show
	Text      string `json:"text"`
	InReplyTo int64  `json:"in_reply_to"`
}

func (s *server) reply(to asker, body any) {
	if to.via != nil {
		s.replyProxy(to.via, body)
		return
	}
	if err := s.out.send(to.name, body); err != nil {
		s.log.Error("a reply could not be sent", "dest", to.name, "error", err)
	}
}

func (s *server) replyError(to asker, code int, text string) {
	s.reply(to, errorReply{"error", code, text, to.msgID})
}

// answer returns the reply to an operation that has come to its end. This is the table of errors. A
// client holds codes 11, 12, 20 and 22 for proof that nothing was changed; 13 proves nothing.
func answer(who asker, op kv.Command, r result, err error) any {
	code, text := 0, ""
	switch {
	case errors.Is(err, raft.ErrUnavailable) && errors.Is(err, driver.ErrStopped):
		code, text = official.TemporarilyUnavailable, "not executed: this node is shutting down"
	case errors.Is(err, raft.ErrUnavailable) && errors.Is(err, raft.ErrFull):
		code, text = official.TemporarilyUnavailable, "not executed: this node's disk is full"
	case errors.Is(err, raft.ErrUnavailable):
		code, text = official.TemporarilyUnavailable, "not executed: nobody served the request in time"
	case errors.Is(err, raft.ErrOverloaded):
		code, text = official.TemporarilyUnavailable, "not executed: too many requests are waiting at this node"
	case errors.Is(err, raft.ErrNotServing):
		code, text = official.TemporarilyUnavailable, "not executed: this node does not serve"
	case errors.Is(err, raft.ErrTooLarge):
		code, text = official.MalformedRequest, "not executed: the request is too large"
	case errors.Is(err, driver.ErrUnreadable):
		code, text = official.MalformedRequest, "not executed: the command cannot be read"
	case err != nil:
		code, text = official.Crash, "it is not known whether this was executed, or will be"
	case r.Status == session.Forgotten:
		code, text = official.Crash, "an earlier copy of this request may have been executed, but its answer is forgotten"
	case r.Status == session.Reused:
		code, text = official.MalformedRequest, "not executed: this msg_id has already been used for another operation"
	default:
		return answerResult(who, op, r.Result)
	}
	return errorReply{"error", code, text, who.msgID}
}

func answerResult(who asker, op kv.Command, r kv.Result) any {
	switch r.Status {
	case kv.OK:
		if op.Op == kv.Read {
			return readOK{"read_ok", r.Value, who.msgID}
		}
		return plainOK{string(op.Op) + "_ok", who.msgID}
	case kv.KeyMissing:
		return errorReply{"error", official.KeyDoesNotExist, "there is no such key", who.msgID}
	case kv.Mismatch:
		return errorReply{"error", official.PreconditionFailed, "the present value is not the one given as from", who.msgID}
	case kv.Full:
		text := "not executed: there is no room for more keys or larger values; delete some"
		return errorReply{"error", official.MalformedRequest, text, who.msgID}
	}
	return errorReply{"error", official.MalformedRequest, "not executed: the operation is incomplete", who.msgID}
}
