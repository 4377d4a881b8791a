package diagnosis

import (
	"fmt"
	"slices"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/result/subject"
	"maelraft/internal/bench/workload/echo"
	"maelraft/internal/bench/workload/kafka"
)

// This file explains operations that a node answered with an error.

// onUnserved returns a rule for the findings that consist of operations without a result.
func onUnserved(explain func(*run, *history.Op) explanation) rule {
	return func(r *run, f result.Finding) explanation {
		op := r.unserved(f)
		if op == nil || succeeded(op) || op.Code == history.Malformed || op.Code == history.Stopped {
			return explanation{}
		}
		return explain(r, r.startOfSilence(op))
	}
}

// unserved returns the operation without a result that a finding is about, or nil.
func (r *run) unserved(f result.Finding) *history.Op {
	switch {
	case f.Anomaly != nil:
		if f.Anomaly.Name != checker.SilentNode && f.Anomaly.Name != echo.Refused {
			return nil
		}
	case f.Subject.Kind == subject.Failure:
		return find(r.Ops, func(o *history.Op) bool {
			return o.Phase == history.Setup && o.Outcome != history.OK
		})
	}
	return first(f.Wrong)
}

// startOfSilence returns op, unless its node has been stuck since an earlier operation. It then
// returns that one, during which the node has stopped.
func (r *run) startOfSilence(op *history.Op) *history.Op {
	start := op
	for _, o := range slices.Backward(r.Ops) {
		if o.Node != op.Node || o.Invoked.Index > op.Invoked.Index || isPlannedCrash(o) {
			continue
		}
		if o.Code != history.Timeout {
			break
		}
		start = o
	}
	if request := r.traffic().lastRequest(start); request != nil &&
		(start.Entry().F == op.Entry().F || r.traffic().isStuck(op.Node, request.Sent)) {
		return start
	}
	return op
}

func isPlannedCrash(op *history.Op) bool {
	_, planned := op.Operation.(*kafka.Crash)
	return planned
}

// like returns the operations with the function of op.
func (r *run) like(op *history.Op) []*history.Op {
	return where(r.Ops, func(o *history.Op) bool { return o.Entry().F == op.Entry().F })
}

// failedLike returns the operations with the function and the error of op.
func (r *run) failedLike(op *history.Op) []*history.Op {
	return where(r.like(op), func(o *history.Op) bool { return o.Code == op.Code })
}

// typeOf returns the type of the request that decided the outcome of an operation.
func (r *run) typeOf(op *history.Op) string {
	if request := r.traffic().lastRequest(op); request != nil {
		return request.kind()
	}
	return op.Entry().F
}

// isRefusal reports whether an operation has an error that its workload defines as a result.
func isRefusal(op *history.Op) bool { return op.Served() && !succeeded(op) }

// neverSucceeds reports whether no operation with the function of op has succeeded.
func (r *run) neverSucceeds(op *history.Op) bool {
	return !slices.ContainsFunc(r.like(op), succeeded)
}

// failsAtAnySpeed reports whether a faster machine would have given a call the same error: the
// receiver rejects such requests, or no node ever creates the key.
func (t *traffic) failsAtAnySpeed(call *message) bool {
	a := t.store.by[call]
	neverCreated := a != nil && call.reply.code() == history.NotFound &&
		t.complete && t.store.latest[a.slot] == nil
	return neverCreated || call.reply.code().RejectsRequest()
}

func succeeded(op *history.Op) bool { return op.Outcome == history.OK }

// hasRetried reports whether a node has gone on after a failed cas, before a call for an operation.
func (t *traffic) hasRetried(op *history.Op, call *message) bool {
	return slices.ContainsFunc(t.callsFor(op), func(m *message) bool {
		return m.ID < call.ID && hasOneClient(m) && m.reply.code() == history.Precondition
	})
}

// errorPassedOn finds that a node answers with an error whenever it has got one.
func errorPassedOn(r *run, op *history.Op) explanation {
	t := r.traffic()
	if op.Code == history.Timeout || isRefusal(op) {
		return explanation{}
	}
	failedCall := func(o *history.Op) *message {
		// A node that goes on after an error has handled it.
		calls := t.callsFor(o)
		latest := last(where(calls, hasOneClient))
		return last(where(calls, func(call *message) bool {
			return call.reply.code() != 0 && call.reply.Sent <= o.Returned.Time &&
				(latest == nil || latest.ID < call.reply.ID)
		}))
	}
	call := failedCall(op)
	if call == nil {
		return explanation{}
	}
	if t.unprompted[call.habit()] && call.reply.code() != op.Code {
		return explanation{} // the call may be background work
	}
	if !every(sample(r.failedLike(op)),
		func(o *history.Op) bool { return failedCall(o) != nil }) {
		return explanation{}
	}
	if t.hasRetried(op, call) {
		return explanation{}
	}
	e := explanation{leads: true, atAnySpeed: r.neverSucceeds(op) && t.failsAtAnySpeed(call)}
	if remedy := handleError(call); remedy != "" && !t.ignoresRead(op, call) {
		e.advice = fmt.Sprintf("%s fails the %s after error %d from %s. %s",
			op.Node, t.lastRequest(op).kind(), call.reply.code(), call.Dest, remedy)
	}
	return e
}

// ignoresRead reports whether a call is a cas from another value than its node had read for an
// operation. A retry would fail in the same way.
func (t *traffic) ignoresRead(op *history.Op, call *message) bool {
	cas := t.store.by[call]
	if cas == nil || call.reply.code() != history.Precondition {
		return false
	}
	reads := where(t.accessesFor(op), func(a *access) bool {
		return a.Type == "read" && a.slot == cas.slot && a.ID < cas.ID
	})
	return every(reads, func(read *access) bool {
		return read.value != "" && read.value != canonical(cas.field("from"))
	})
}

// handleError says what to do about the error that a call has got, or returns "".
func handleError(call *message) string {
	switch code := call.reply.code(); {
	case !isService(call.Dest) && code == history.NotSupported:
		return fmt.Sprintf("Add a handler for %s messages from other nodes.", call.kind())
	case !isService(call.Dest): // the evidence shows the peer's error, whose cause is unknown
	case code == history.NotFound && call.reply.stale:
		return fmt.Sprintf("The key exists, but %s may answer from an older state: "+
			"read it again until it appears.", call.Dest)
	case code == history.NotFound && call.Type == "cas":
		return "A cas fails with 20 while the key does not exist: set create_if_not_exists."
	case code == history.NotFound:
		return "A key does not exist until its first write: treat error 20 as the initial value."
	case code == history.Precondition:
		return "Error 22 means that the value has changed: read it again, and retry the cas."
	}
	return "" // a service's other errors are violations of the protocol, which explain themselves
}

// ownError explains an error that a node has not got from elsewhere.
func ownError(r *run, op *history.Op) explanation {
	if op.Code == history.Timeout {
		return explanation{}
	}
	e := explanation{atAnySpeed: op.Code.RejectsRequest() && r.neverSucceeds(op)}
	switch {
	case op.Code == history.NotSupported && r.neverSucceeds(op):
		e.advice = fmt.Sprintf("Error 10 says that the node does not support %s: add a handler "+
			"for it. 'maelraft help %s' describes the request.", r.typeOf(op), r.Workload)
	case isRefusal(op) && !r.neverSucceeds(op) && every(r.Ops, (*history.Op).Served):
		e.atAnySpeed = true
		e.advice = "Errors 20 and 22 are correct answers in lin-kv, but --availability counts " +
			"only operations that succeed. Lower it."
	}
	return e
}
