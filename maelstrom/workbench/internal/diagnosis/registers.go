package diagnosis

import (
	"fmt"
	"slices"

	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/history"
	"maelraft/maelstrom/workbench/workload/linkv"
)

// This file explains the anomalies of lin-kv. The last operation of an anomaly is the one that no
// order explains.

func isCAS(op *history.Op) bool { return op.Entry().F == "cas" }

func keyOf(op *history.Op) int {
	if pair, ok := op.Entry().Value.(*linkv.Pair); ok {
		return pair.Key
	}
	return -1
}

// casInTwoSteps finds nodes that serve a cas with a read and a plain write of a service.
func casInTwoSteps(r *run, _ checker.Anomaly) explanation {
	t := r.traffic()
	if slices.ContainsFunc(t.store.accesses, func(a *access) bool { return a.Type == "cas" }) {
		return explanation{}
	}
	for _, op := range where(where(r.Ops, isCAS), succeeded) {
		accesses := t.accessesFor(op)
		for _, write := range accesses {
			if write.undoes() && slices.Contains(accesses, write.basis) &&
				!write.basis.reply.stale {
				e := r.explainOverwrite(write)
				e.advice = fmt.Sprintf("%s serves a cas with a read and a write, and another "+
					"update came between the two. Send the service one cas.", op.Node)
				return e
			}
		}
	}
	return explanation{}
}

// minUnchecked is how many cas operations must succeed in a row to rule out chance.
const minUnchecked = 10

// casNeverFails finds nodes that do not compare.
func casNeverFails(r *run, _ checker.Anomaly) explanation {
	all := where(r.Ops, isCAS)
	done := where(all, succeeded)
	foundOther := func(op *history.Op) bool { return op.Code == history.Precondition }
	if len(done) < minUnchecked || slices.ContainsFunc(all, foundOther) {
		return explanation{}
	}
	return explanation{
		evidence: []string{fmt.Sprintf("%d cas operations succeeded, and none failed with error 22",
			len(done))},
		advice: "A cas must compare the stored value with from. If they differ, change nothing " +
			"and reply with error 22.",
	}
}

// refusedAfterForwarding finds an update that a node rejected while another could still apply it,
// and whose value the impossible operation has seen.
func refusedAfterForwarding(r *run, a checker.Anomaly) explanation {
	t, culprit := r.traffic(), last(a.Ops)
	if culprit == nil {
		return explanation{}
	}
	for _, op := range slices.Backward(r.Ops) {
		if op.Outcome != history.Fail || op.Entry().ReadOnly || isRefusal(op) ||
			keyOf(op) != keyOf(culprit) || op.Invoked.Index > culprit.Returned.Index {
			continue
		}
		request := t.lastRequest(op)
		pending := find(t.callsFor(op), func(call *message) bool {
			return call.delivered() && call.Type == request.Type &&
				call.payload() == request.payload() &&
				(call.reply == nil || call.reply.code() == 0)
		})
		if pending != nil {
			return explanation{
				evidence: lines(request, pending, request.reply, pending.reply),
				advice:   unknownOutcome(op, pending),
			}
		}
	}
	return explanation{}
}

// servedAlone finds that the impossible result came from a node's own copy, or that the update
// which it misses was acknowledged before any other node had it.
func servedAlone(r *run, a checker.Anomaly) explanation {
	t, culprit := r.traffic(), last(a.Ops)
	if culprit == nil || len(r.Nodes) < 2 {
		return explanation{}
	}
	missed := last(where(a.Ops, func(op *history.Op) bool {
		return succeeded(op) && !op.Entry().ReadOnly && op != culprit
	}))
	if missed == nil || missed.Node == culprit.Node && t.answeredAlone(missed) {
		return explanation{}
	}
	if !t.answeredAlone(culprit) || t.forwardedTo(culprit.Node)(missed) {
		return explanation{}
	}
	kind := culprit.Entry().F
	e := explanation{evidence: []string{fmt.Sprintf(
		"%s answered the %s without waiting for another node or a service", culprit.Node, kind)}}
	updates := sample(where(r.Ops, func(op *history.Op) bool {
		return succeeded(op) && !op.Entry().ReadOnly
	}))
	if every(updates, t.answeredAlone) {
		e.advice = "The nodes acknowledge updates before the others have them, and answer from " +
			"their own copies. Send all requests through one leader or one replicated log."
	} else {
		e.advice = fmt.Sprintf("%s answered from its local copy, which was stale. Serve a %s like "+
			"a write: through the leader, which must confirm that it still leads, or the log.",
			culprit.Node, kind)
	}
	return e
}
