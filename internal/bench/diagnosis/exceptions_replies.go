package diagnosis

import (
	"cmp"
	"fmt"
	"slices"

	"maelraft/internal/base/printable"
	"maelraft/internal/bench/history"
)

// This file finds the exception behind an error or a missing reply.

// behindFailure returns the exception that accounts for an operation without a result, or none. If
// a rule has already explained what the operation's node did, only a peer's exception adds to that.
func (r *run) behindFailure(op *history.Op, isExplained bool) exception {
	request := r.traffic().lastRequest(op)
	var atPeer exception
	if request != nil {
		atPeer = r.behindFailedCall(request)
	}
	switch {
	case atPeer.exists() || isExplained:
		return atPeer
	case op.Code == history.Timeout && request != nil:
		return r.behindMissingReply(request)
	}
	e := oncePer(r.exceptions(op.Node), r.failedWith(op.Node, op.Code))
	if op.Code == history.Crash { // client libraries answer any kind of exception with this error
		return cmp.Or(e, last(r.unhandled(op.Node)))
	}
	return e
}

// hasFailed reports whether a call was received, and got an error or no reply.
func hasFailed(call *message) bool {
	return call.isRequest() && call.delivered() && (call.reply == nil || call.reply.code() != 0)
}

// behindFailedCall returns the exception with which a peer has failed a request's call, or none.
func (r *run) behindFailedCall(request *message) exception {
	t := r.traffic()
	call := find(t.promptedBy(request),
		func(m *message) bool { return t.isNode(m.Dest) && hasFailed(m) })
	if call == nil {
		return exception{}
	}
	// The handler may also serve clients, and fail for them in the same way.
	return oncePer(r.exceptions(call.Dest), where(t.to[call.Dest], func(m *message) bool {
		return m.Type == call.Type && hasFailed(m) && m.reply.code() == call.reply.code()
	}))
}

// behindMissingReply returns the exception that accounts for a request without a reply, or none.
func (r *run) behindMissingReply(request *message) exception {
	if request.reply != nil || !request.delivered() {
		return exception{}
	}
	t, node := r.traffic(), request.Dest
	all, requests := r.unhandled(node), t.clientRequests(node, -forever)
	ofType := where(requests, func(m *message) bool { return m.Type == request.Type })
	unanswered := where(requests, isUnanswered)
	match := cmp.Or(oncePer(all, where(ofType, isUnanswered)), oncePer(all, unanswered))
	if match.exists() {
		return match
	}
	if agree(countAll(all), len(unanswered)) { // the handlers fail in several ways
		return first(all)
	}
	if !every(between(ofType, request.Sent, forever), isUnanswered) ||
		slices.ContainsFunc(t.promptedBy(request), isCutOff) {
		return exception{}
	}
	// The exception may have ended the threads that serve such requests, or have left a lock held.
	isStuck := t.isStuck(node, request.Sent)
	return last(where(all, func(e exception) bool {
		return (e.Count == 1 || isStuck) && !r.isSurvived(e)
	}))
}

func countAll(all []exception) (n int) {
	for _, e := range all {
		n += e.Count
	}
	return n
}

// isSurvived reports whether a node has printed the same exception, and answered all its requests.
func (r *run) isSurvived(e exception) bool {
	return slices.ContainsFunc(r.Nodes, func(node string) bool {
		isSame := func(other exception) bool { return other.First == e.First }
		isAnswered := func(m *message) bool { return m.reply != nil }
		requests := where(r.traffic().clientRequests(node, -forever),
			func(m *message) bool { return m.op != nil && m.op.Phase != history.Setup })
		return every(requests, isAnswered) && slices.ContainsFunc(r.exceptions(node), isSame)
	})
}

// hasFirstException reports whether an exception accounts for the first request that a node has not
// answered.
func (r *run) hasFirstException(node string) bool {
	request := find(r.traffic().clientRequests(node, -forever),
		func(m *message) bool { return m.op != nil && isUnanswered(m) })
	return request != nil && r.behindMissingReply(request).exists()
}

// handlerFailed explains a timeout at a node that has kept running after an exception.
func handlerFailed(r *run, op *history.Op) explanation {
	request := r.timedOut(op)
	if request == nil {
		return explanation{}
	}
	cause := r.behindMissingReply(request)
	if !cause.exists() {
		return explanation{}
	}
	failures := countAll(r.unhandled(op.Node))
	unanswered := len(where(r.traffic().clientRequests(op.Node, -forever), isUnanswered))
	if agree(cause.Count, unanswered) {
		failures = cause.Count // the others belong to no request
	}
	e := explanation{cited: cause, evidence: []string{
		fmt.Sprintf("%s reported %s, and left %s unanswered", op.Node,
			printable.Count(failures, "exception", "exceptions"),
			printable.Count(unanswered, "request", "requests")),
	}}
	if agree(failures, unanswered) {
		e.advice = fmt.Sprintf("The handler ends with this exception before it replies. Its stack "+
			"trace is in %s, beside the report.", cause.log())
	}
	return e
}
