// Package request has a client's request and the outcome of an attempt, as a node and its proxy
// share them.
package request

import (
	"time"

	official "github.com/jepsen-io/maelstrom/demo/go"

	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/service"
	"maelraft/raft"
)

// Request is a client's request, received directly or from a proxy.
type Request struct {
	backend.Request
	Type     string
	Kind     service.Kind // zero unless the type is one of the service's
	Seen     raft.Index   // see session.Command
	Deadline time.Time
	// MayBeExecuted says that an earlier attempt has timed out with an unknown outcome.
	MayBeExecuted bool
	// Decoded is the operation of a failed attempt, so that the service decodes a request only
	// once.
	Decoded any
}

// TimeLeft returns the time until the deadline.
func (r *Request) TimeLeft() time.Duration { return time.Until(r.Deadline) }

// ExtendDeadline adopts a new estimate of the timeout, and reports whether that leaves time.
func (r *Request) ExtendDeadline() bool {
	if r.Reestimate == nil {
		return false
	}
	more := max(r.Reestimate()-r.Timeout, 0)
	r.Timeout, r.Deadline = r.Timeout+more, r.Deadline.Add(more)
	return r.TimeLeft() > 0
}

// IsReadOnly reports whether it does not matter if the request is executed.
func (r *Request) IsReadOnly() bool {
	return r.Kind == service.Read || r.Type == backend.TypeConfiguration ||
		r.Type == backend.TypeBarrier
}

// IsIdempotent reports whether further attempts do no harm.
func (r *Request) IsIdempotent() bool { return r.Kind != 0 || r.IsReadOnly() }

// IsSettledBy reports whether the outcome of one attempt is true of the whole request, whatever
// becomes of its other attempts. Any other error may reach the client only if none of those can
// take effect.
func (r *Request) IsSettledBy(o Outcome) bool {
	return !o.Reply.IsError() || o.Final || r.IsReadOnly()
}

// Outcome is how an attempt of a request has ended.
type Outcome struct {
	Reply backend.Reply
	// Final: the reply has the result that the sessions have stored, and give to every attempt.
	Final bool
	// NotServing: this node is not a member, or is a witness, and has not executed the request.
	NotServing bool
	// Forgotten: the request is older than the oldest session; see session.Forgotten.
	Forgotten bool
	// Overloaded: Raft has refused the request because too many others are pending.
	Overloaded bool
}

// Rejected returns the outcome for an error.
func Rejected(code int, text string) Outcome { return Outcome{Reply: backend.Error(code, text)} }

// ShuttingDown is the reply of a node that accepts no more requests.
var ShuttingDown = backend.Error(official.TemporarilyUnavailable,
	"not executed: this node is shutting down")
