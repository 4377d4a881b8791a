package diagnosis

import (
	"cmp"
	"slices"
	"strings"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/checker/counters"
	"maelraft/internal/bench/checker/isolation"
	"maelraft/internal/bench/checker/logs"
	"maelraft/internal/bench/checker/sets"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/workload/txn"
)

// This file finds the exception behind an update that has not spread. The nodes can do that part of
// an operation after the reply, so an exception can belong to an operation that has succeeded.

// missingUpdates are the anomalies of an update that a node lacks at the end.
var missingUpdates = []string{
	sets.Lost, counters.Lost, counters.WrongSum, counters.Disagree,
	logs.Unseen, logs.LostCommit, txn.Disagree,
}

// baseName returns the name of an anomaly without the suffix of a process or realtime variant.
func baseName(name string) string {
	return strings.TrimSuffix(strings.TrimSuffix(name, isolation.Process), isolation.Realtime)
}

// unlessException withholds the advice of a rule that concludes from missing messages that code is
// missing, if an exception accounts for those messages.
func unlessException(
	explain func(*run, checker.Anomaly) explanation,
) func(*run, checker.Anomaly) explanation {
	return func(r *run, a checker.Anomaly) explanation {
		e := explain(r, a)
		if e.advice != "" && r.behindMissingUpdate(a).exists() {
			return explanation{evidence: e.evidence}
		}
		return e
	}
}

// nodesIn returns the nodes of an anomaly's operations and requests.
func (r *run) nodesIn(a checker.Anomaly) []string {
	nodes := nodesOf(a.Ops)
	for _, request := range r.requestsFor(a) {
		if !slices.Contains(nodes, request.Dest) {
			nodes = append(nodes, request.Dest)
		}
	}
	return nodes
}

func isLoadUpdate(op *history.Op) bool { return op.Phase == history.Load && isUpdate(op) }

// behindMissingUpdate returns the exception that accounts for an update that has not spread, or
// none: its node has stopped sending, or a peer has failed on the messages that could carry it.
func (r *run) behindMissingUpdate(a checker.Anomaly) exception {
	t := r.traffic()
	request := cmp.Or(
		find(r.requestsFor(a), func(m *message) bool { return m.op != nil && isLoadUpdate(m.op) }),
		t.lastRequest(find(r.Ops, isLoadUpdate)))
	if request == nil || !t.complete || len(r.Nodes) < 2 {
		return exception{}
	}
	if len(t.calls(request.Dest, request.Sent, forever)) == 0 && r.needsPeers(a) {
		if e := r.behindSilence(request.Dest); e.exists() {
			return e
		}
	}
	carriers := between(t.betweenNodes(), request.Sent, forever)
	if _, _, isElement := added(request.op); isElement {
		carriers = t.carriers(elementUpdate(request.op))
	}
	tried := map[habit]bool{}
	for _, m := range where(carriers, (*message).delivered) {
		if handler := (habit{dest: m.Dest, kind: m.Type}); !tried[handler] {
			tried[handler] = true
			if e := r.behindHandler(m); e.exists() {
				return e
			}
		}
	}
	return exception{}
}

// behindSilence returns the exception that may have ended the sending of a node, or none.
func (r *run) behindSilence(node string) exception {
	updates := where(r.Ops, isLoadUpdate)
	for _, other := range nodesOf(updates) {
		if len(r.traffic().calls(other, -forever, forever)) == 0 && len(r.unhandled(other)) == 0 {
			return exception{} // the program is silent without an exception too
		}
	}
	isOwn := func(op *history.Op) bool { return op.Node == node }
	all, reads := r.unhandled(node), where(where(r.Ops, isOwn), isRead)
	return cmp.Or(oncePer(all, where(updates, isOwn)), last(where(all, func(e exception) bool {
		return e.Count == 1 || !agree(e.Count, len(reads))
	})))
}

// behindHandler returns the exception that the receiver of a peer's message has printed for each of
// its type, or for each of those that it has failed like this one, or none.
func (r *run) behindHandler(m *message) exception {
	ofType := where(r.traffic().fromPeers(m.Dest, -forever, forever),
		func(other *message) bool { return other.Type == m.Type })
	all := r.unhandled(m.Dest)
	if hasFailed(m) {
		return cmp.Or(oncePer(all, where(ofType, hasFailed)), oncePer(all, ofType))
	}
	return oncePer(all, ofType)
}
