package diagnosis

import (
	"fmt"
	"slices"

	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/checker/logs"
	"maelraft/maelstrom/workbench/history"
	"maelraft/maelstrom/workbench/workload/counter"
	"maelraft/maelstrom/workbench/workload/uniqueids"
)

// This file explains anomalies of nodes that keep their state in a key-value service.

// isUpdate reports whether an operation must change the state that the anomalies are about.
func isUpdate(op *history.Op) bool {
	switch op.Entry().F {
	case "txn":
		return slices.ContainsFunc(microOps(op), isWrite)
	case "poll": // its commit does not change the log
		return false
	}
	if add, ok := op.Operation.(*counter.Add); ok {
		return add.Delta != 0
	}
	return !op.Entry().ReadOnly
}

// undoes reports whether an access is a plain write that replaced a value which its node had not
// read.
func (a *access) undoes() bool {
	return a.Type == "write" && a.before != nil && (a.basis == nil || a.basis.value != a.stored())
}

// overwritten finds a read and a write between which another update was stored. That update must be
// for an operation of the anomaly. If two got one offset or id, both must have read the same value.
func overwritten(r *run, a checker.Anomaly) explanation {
	t := r.traffic()
	collides := len(where(a.Ops, isUpdate)) > 1 &&
		(a.Name == logs.InconsistentOffsets || a.Name == uniqueids.Duplicate)
	var own []*access
	for _, op := range where(a.Ops, isUpdate) {
		own = append(own, t.accessesFor(op)...)
	}
	for _, write := range where(t.store.accesses, (*access).undoes) {
		hasRead := func(request *message) bool { return request.spans(write.basis.message) }
		if write.basis == nil || !slices.ContainsFunc(write.during, hasRead) {
			continue
		}
		races := slices.Contains(own, write) && slices.ContainsFunc(own, func(other *access) bool {
			return other != write && other.slot == write.slot && other.basis != nil &&
				other.basis.value == write.basis.value
		})
		if races || !collides && slices.Contains(own, write.before) {
			return r.explainOverwrite(write)
		}
	}
	return explanation{}
}

// explainOverwrite describes a write that undoes an update.
func (r *run) explainOverwrite(write *access) explanation {
	t := r.traffic()
	e := explanation{evidence: lines(write.before.message, write.message)}
	// Nodes that go on writing after the last update may restore what they have overwritten.
	e.atAnySpeed = slices.ContainsFunc(r.Ops, func(op *history.Op) bool {
		return isUpdate(op) && op.Returned.Time >= t.store.latest[write.slot].Sent
	})
	usesCAS := slices.ContainsFunc(t.store.accesses, func(a *access) bool {
		return a.slot == write.slot && a.Type == "cas"
	})
	e.advice = fmt.Sprintf("%s's write to %s overwrote an update that it had not read. ",
		write.Src, write.service)
	switch {
	case usesCAS:
		e.advice += "Remove this plain write: create_if_not_exists lets a cas create the key."
	case write.service == "lww-kv":
		e.advice += "Keep the value in lin-kv, update it with cas, and retry when that fails."
	case write.basis == nil:
		e.advice += "Give each node a key of its own, or read the key and update it with cas."
	default:
		e.advice += "Write with cas from the value that was read, and retry when that fails."
	}
	return e
}

// failedCASAcknowledged finds an update that was acknowledged although its only cas failed.
func failedCASAcknowledged(r *run, a checker.Anomaly) explanation {
	t := r.traffic()
	if r.isCounter() && !r.serviceLacksAdds(r.tally(a)) {
		return explanation{}
	}
	for _, request := range r.requestsFor(a) {
		op := request.op
		// A peer may store the update instead, and a retry would then apply it twice.
		isShared := slices.ContainsFunc(append(t.callsOf(request), t.callsAfter(request)...),
			func(call *message) bool { return t.isNode(call.Dest) })
		if !succeeded(op) || !isUpdate(op) || isShared {
			continue
		}
		accesses := t.accessesFor(op)
		failed := last(where(accesses, func(a *access) bool { return a.Type == "cas" }))
		if failed == nil || failed.updates() || slices.ContainsFunc(accesses, t.store.isVisible) {
			continue
		}
		return explanation{
			advice: fmt.Sprintf("%s acknowledged the %s although its cas failed. %s",
				op.Node, request.kind(), handleError(failed.message)),
		}
	}
	return explanation{}
}

// staleReadFor returns a stale read that a node has passed on to the client of an operation, or
// that it has not repeated or verified with a cas before it answered. It returns nil if there is
// none.
func (t *traffic) staleReadFor(op *history.Op) *access {
	accesses := t.accessesFor(op)
	for i, a := range accesses {
		sameKey := func(later *access) bool { return later.slot == a.slot }
		passedOn := a.reply.payload() == t.replyTo(op).payload()
		if a.reply.stale && (passedOn || !slices.ContainsFunc(accesses[i+1:], sameKey)) {
			return a
		}
	}
	return nil
}

// staleService finds that an operation of the anomaly was answered from a stale read.
func staleService(r *run, a checker.Anomaly) explanation {
	t := r.traffic()
	for _, op := range slices.Backward(a.Ops) {
		read := t.staleReadFor(op)
		if read != nil && !r.isCounter() &&
			(r.Workload != "kafka" || read.isAbout(placeOf(a).key)) {
			return explanation{
				evidence: lines(read.before.message),
				advice: fmt.Sprintf("%s answered from a stale read: %s may return an old value. "+
					"Keep this key in lin-kv, whose reads are current.", op.Node, read.service),
			}
		}
	}
	return explanation{}
}
