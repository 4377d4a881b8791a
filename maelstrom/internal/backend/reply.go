package backend

import (
	"bytes"
	"slices"
	"strconv"
	"time"

	official "github.com/jepsen-io/maelstrom/demo/go"

	"maelraft/internal/base/jsonl"
)

// Reply is the body of a reply, without its in_reply_to. A large value in it is shared with the
// state machine, so a front end can look at Size, and wait for room, before Append copies it.
type Reply struct {
	Type string // "error", or the type of the request followed by "_ok"
	Code int    // of an error
	Text string // of an error

	// Chosen says that an error is the service's answer, so its code shows no failure of the node.
	Chosen bool
	// ReadOnly says that the request has changed nothing, whatever becomes of the reply.
	ReadOnly bool
	// Deadline is when the client stops waiting for the reply. It is zero if that is not known.
	Deadline time.Time

	fields []byte // the members after the type, each preceded by a comma
	value  string // the value of the last member, if fields ends with its name
	// verbatim says that fields has all members, including the type, the code and the text.
	verbatim bool
}

// OK returns a successful reply with the members of fields, a JSON object on one line or nil.
func OK(requestType string, fields []byte) Reply {
	r := Reply{Type: requestType + "_ok"}
	if len(fields) > 0 {
		if members := bytes.TrimSpace(fields[1 : len(fields)-1]); len(members) > 0 {
			r.fields = append([]byte{','}, members...)
		}
	}
	return r
}

// OKValue returns a successful reply with one member. It does not copy value, which is JSON.
func OKValue(requestType, name, value string) Reply {
	fields := append(jsonl.AppendString([]byte{','}, name), ':')
	return Reply{Type: requestType + "_ok", fields: fields, value: value}
}

// Error returns an error reply with one of Maelstrom's codes.
func Error(code int, text string) Reply { return Reply{Type: "error", Code: code, Text: text} }

// ParseReply returns a copy of a reply that another node has written. An error without a usable
// code gets code 13, which leaves the outcome open.
func ParseReply(body jsonl.Object) Reply {
	r := Reply{Type: body.Type()}
	if r.IsError() {
		r.Code = official.Crash
		if code, ok := body.Int("code"); ok && code != 0 {
			r.Code = int(code)
		}
		r.Text, _ = body.String("text")
		return r
	}
	r.copyFields(body, "type", "in_reply_to")
	return r
}

// Verbatim returns a copy of a reply that a program has written. Append writes its members
// unchanged and in their order, also those of an error. An error without a usable code has Code 0.
func Verbatim(body jsonl.Object) Reply {
	r := Reply{Type: body.Type(), verbatim: true}
	if r.IsError() {
		code, _ := body.Int("code")
		r.Code = int(code)
		r.Text, _ = body.String("text")
	}
	r.fields = make([]byte, 0, len(body.Text()))
	r.copyFields(body, "in_reply_to")
	return r
}

func (r *Reply) copyFields(body jsonl.Object, except ...string) {
	for name, value := range body.All {
		if !slices.Contains(except, name) {
			r.fields = append(jsonl.AppendString(append(r.fields, ','), name), ':')
			r.fields = append(r.fields, value...)
		}
	}
}

// IsError reports whether the reply is an error.
func (r Reply) IsError() bool { return r.Type == "error" }

// IsServed reports whether the reply shows that the node has executed the request. That includes
// the errors about a key and its value.
func (r Reply) IsServed() bool {
	isAboutKey := official.KeyDoesNotExist <= r.Code && r.Code <= official.PreconditionFailed
	return !r.IsError() || isAboutKey
}

// HasFields reports whether the reply is more than an acknowledgement or an error.
func (r Reply) HasFields() bool { return len(r.fields) > 0 }

// Size returns the approximate length of the reply's JSON.
func (r Reply) Size() int {
	const punctuationAndID = 64
	return len(r.Type) + len(r.Text) + len(r.fields) + len(r.value) + punctuationAndID
}

// Append appends the reply's JSON, with the raw value inReplyTo unless that is nil.
func (r Reply) Append(to, inReplyTo []byte) []byte {
	start := len(to)
	to = slices.Grow(to, r.Size())
	if !r.verbatim {
		to = jsonl.AppendString(append(to, `,"type":`...), r.Type)
	}
	if !r.verbatim && r.IsError() {
		to = strconv.AppendInt(append(to, `,"code":`...), int64(r.Code), 10)
		to = jsonl.AppendString(append(to, `,"text":`...), r.Text)
	}
	to = append(append(to, r.fields...), r.value...)
	if inReplyTo != nil {
		to = append(append(to, `,"in_reply_to":`...), inReplyTo...)
	}
	if len(to) == start {
		return append(to, "{}"...)
	}
	to[start] = '{' // in place of the first member's comma
	return append(to, '}')
}

// Undelivered returns the error to send in place of a reply for which there is no room or time. The
// error is definite only if the request has changed nothing.
func (r Reply) Undelivered(reason string) Reply {
	if r.ReadOnly {
		return Error(official.TemporarilyUnavailable, reason)
	}
	return Error(official.Crash, reason+"; the request may have been executed")
}

// Errors of a front end, in the place of a node's reply.
var (
	// NotSent says that the node has certainly not received the request.
	NotSent = Error(official.TemporarilyUnavailable, "not done: the node is down or overloaded")
	// Busy says that the front end's budget has not admitted the request.
	Busy = Error(official.TemporarilyUnavailable, "too many requests are waiting")
	// NoReply says that the node has not replied in time, and may still execute the request.
	NoReply = Error(official.Timeout, "there is no reply; it may have been done or not")
)

// IsTimeout reports whether the reply is an error with code 0, such as NoReply.
func (r Reply) IsTimeout() bool { return r.IsError() && r.Code == official.Timeout }

// WithoutCodeZero prepares a reply for a Maelstrom node or client. It replaces the error code 0
// (timeout) by 13, which also leaves the outcome open: Maelstrom's Go client takes 0 for success.
func WithoutCodeZero(reply Reply) Reply {
	if reply.IsTimeout() {
		return Error(official.Crash, reply.Text)
	}
	return reply
}
