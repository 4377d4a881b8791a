package diagnosis

import (
	"fmt"
	"slices"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/checker/isolation"
	"maelraft/internal/bench/checker/logs"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/workload/counter"
	"maelraft/internal/bench/workload/txn"
	"maelraft/internal/bench/workload/uniqueids"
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

// undoesInRequest reports whether undoes holds for a write that follows a read in one request.
func (a *access) undoesInRequest() bool {
	hasRead := func(request *message) bool { return request.spans(a.basis.message) }
	return a.undoes() && a.basis != nil && slices.ContainsFunc(a.during, hasRead)
}

// decides reports whether atomic updates and current reads of one key can mend an anomaly. They
// keep a list from losing appends, but isolate transactions only if that key has the whole state.
func (r *run) decides(key slot, a checker.Anomaly) bool {
	switch {
	case r.Workload == "kafka":
		return a.Name == logs.LostCommit || !r.traffic().isForCommits(key)
	case !r.isTransactional():
		return true
	case a.Name == isolation.IncompatibleOrder, a.Name == txn.LostWrite:
		return r.Workload == "txn-list-append" || r.isRoot(key)
	}
	return r.isRoot(key)
}

// isRoot reports whether a key is the only one that changes once it exists, and each attempt at a
// transaction reads it at most once.
func (r *run) isRoot(key slot) bool {
	reads, attempts := 0, len(r.Ops)+len(r.Nodes) // a node may read it at init too
	for _, a := range r.traffic().store.accesses {
		switch {
		case a.slot != key && a.before != nil && a.changes():
			return false
		case a.slot == key && a.Type == "read":
			reads++
		case a.slot == key && !a.updates():
			attempts++
		}
	}
	return reads <= attempts
}

// isForCommits reports whether kafka's nodes update a key for commits, and not for sends. A call
// tells which if its node was handling only one type of request.
func (t *traffic) isForCommits(key slot) bool {
	isUpdatedFor := func(kind string) bool {
		return slices.ContainsFunc(t.store.accesses, func(a *access) bool {
			return a.slot == key && a.updates() && !a.mayServePeer &&
				every(a.during, func(request *message) bool { return request.Type == kind })
		})
	}
	return isUpdatedFor("commit_offsets") && !isUpdatedFor("send")
}

// usesCAS reports whether a node has sent a cas for a key.
func (t *traffic) usesCAS(key slot) bool {
	return slices.ContainsFunc(t.store.accesses, func(a *access) bool {
		return a.slot == key && a.Type == "cas"
	})
}

// moveToLinKV is the advice for lost updates in a service in which a cas is not enough.
const moveToLinKV = "Keep the value in lin-kv, update it with cas, and retry when that fails."

// needsLinKV reports whether a workload fails in a service even with cas: lww-kv loses updates
// anyway, and seq-kv returns stale values. The counters' challenge requires seq-kv, and
// staleCounter has the remedy for that.
func (r *run) needsLinKV(service string) bool {
	return service == "lww-kv" || (service == "seq-kv" && !r.isCounter())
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
	if a.Name == isolation.IncompatibleOrder {
		own = append(own, t.updatesSeenBy(a.Ops)...) // its operations are the two readers
	}
	for _, write := range where(t.store.accesses, (*access).undoesInRequest) {
		races := slices.Contains(own, write) && slices.ContainsFunc(own, func(other *access) bool {
			return other != write && other.slot == write.slot && other.basis != nil &&
				other.basis.value == write.basis.value
		})
		overwritesOwn := !collides && slices.Contains(own, write.before)
		concerns := races || overwritesOwn
		if concerns && r.decides(write.slot, a) {
			return r.explainOverwrite(write)
		}
	}
	return explanation{}
}

// updatesSeenBy returns the updates whose values the operations have read from a service.
func (t *traffic) updatesSeenBy(ops []*history.Op) (all []*access) {
	for _, op := range ops {
		for _, a := range t.accessesFor(op) {
			if a.Type == "read" && a.before != nil && !a.reply.stale {
				all = append(all, a.before)
			}
		}
	}
	return all
}

// explainOverwrite describes a write that undoes an update.
func (r *run) explainOverwrite(write *access) explanation {
	t := r.traffic()
	e := explanation{evidence: lines(write.before.message, write.message)}
	// Nodes that go on writing after the last update may restore what they have overwritten.
	e.atAnySpeed = slices.ContainsFunc(r.Ops, func(op *history.Op) bool {
		return isUpdate(op) && op.Returned.Time >= t.store.latest[write.slot].Sent
	})
	creates := write.basis == nil || write.basis.value == ""
	e.advice = fmt.Sprintf("%s's write to %s overwrote an update that it had not read. ",
		write.Src, write.service)
	switch {
	case r.needsLinKV(write.service):
		e.advice += moveToLinKV
	case creates && t.usesCAS(write.slot):
		e.advice += "Remove this plain write: create_if_not_exists lets a cas create the key."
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
		if !r.decides(failed.slot, a) {
			continue
		}
		return explanation{
			advice: fmt.Sprintf("%s acknowledged the %s although its cas failed. %s",
				op.Node, request.kind(), r.remedyFor(failed)),
		}
	}
	return explanation{}
}

// remedyFor returns the advice for a cas whose failure a node has ignored.
func (r *run) remedyFor(cas *access) string {
	switch {
	case r.needsLinKV(cas.service):
		return moveToLinKV
	case cas.reply.code() == history.Precondition:
		return handleError(cas.message)
	}
	// Once the cas can succeed, it can also lose a race.
	return handleError(cas.message) + " After error 22, read again and retry."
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
		if read == nil || r.isCounter() || !r.decides(read.slot, a) {
			continue
		}
		if r.Workload == "kafka" && !read.isAbout(placeOf(a).key) {
			continue
		}
		remedy := "Keep this key in lin-kv, whose reads are current."
		overwrites := func(write *access) bool {
			return write.slot == read.slot && write.undoesInRequest()
		}
		if !t.usesCAS(read.slot) && slices.ContainsFunc(t.store.accesses, overwrites) {
			remedy = moveToLinKV // a read and a write lose updates in lin-kv too
		}
		return explanation{
			evidence: lines(read.before.message),
			advice: fmt.Sprintf("%s answered from a stale read: %s may return an old value. %s",
				op.Node, read.service, remedy),
		}
	}
	return explanation{}
}
