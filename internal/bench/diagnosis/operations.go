package diagnosis

import (
	"cmp"
	"errors"
	"slices"
	"strconv"
	"strings"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/checker/isolation"
	"maelraft/internal/bench/checker/registers"
	"maelraft/internal/bench/checker/sets"
	"maelraft/internal/bench/cluster/process"
	"maelraft/internal/bench/evidence"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/result/subject"
	"maelraft/internal/bench/workload/txn"
)

// This file chooses the operations whose messages a finding shows.

// transcripts returns the messages of a finding's operations as lines of evidence.
func (r *run) transcripts(f result.Finding) evidence.Lines {
	var requests []*message
	key := ""
	if failed := r.failedRequest(f); failed != nil {
		requests = append(requests, failed)
	} else if f.Anomaly != nil {
		a := r.example(f)
		requests = r.requestsFor(a)
		if r.Workload == "kafka" || a.Name == txn.LostWrite || a.Name == txn.Disagree {
			key = placeOf(a).key
		}
	}
	var all []evidence.Transcript
	for _, request := range present(requests...) {
		all = append(all, r.traffic().transcribe(request, key))
	}
	return evidence.Join(all)
}

// failedRequest returns the request without a proper reply that a finding is about, or nil.
func (r *run) failedRequest(f result.Finding) *message {
	op := r.unserved(f)
	if op == nil {
		return nil
	}
	var crash *process.CrashError
	if errors.As(r.failure, &crash) && f.Subject.Kind == subject.Failure {
		return nil // the evidence of a crash is the node's stderr
	}
	requests := r.traffic().requestsOf(r.startOfSilence(op))
	// A client goes on after a null, so that reply need not be its last.
	hasNull := func(m *message) bool {
		return f.Violation != nil && m.reply != nil && strings.Contains(m.reply.payload(), "null")
	}
	return cmp.Or(find(requests, hasNull), last(requests))
}

// requestsFor returns up to two requests that show an anomaly. The last has the wrong result, or
// should have returned what is missing.
func (r *run) requestsFor(a checker.Anomaly) []*message {
	if len(a.Ops) == 0 {
		return nil
	}
	one, other := a.Ops[0], cmp.Or(r.ownReadWithout(a), a.Ops[min(1, len(a.Ops)-1)])
	switch {
	case r.Workload == "kafka":
		return r.logRequestsFor(a)
	case r.isCounter() && slices.Contains(wrongCounts, a.Name) && one.Phase == history.Final:
		c := r.tally(a)
		one, other = nil, cmp.Or(first(c.wrong), other)
		if !c.serviceIsRight || r.traffic().staleReadFor(other) == nil {
			one = r.addBehind(other)
		}
	case a.Name == registers.NotLinearizable:
		one, other = r.registerPair(a)
	case isWrongFirst(a.Name, one, other):
		one, other = other, one
	case a.Name == txn.Disagree:
		writes := r.disputedWrites(a)
		toFront(writes, func(u update) bool { // the one that writeNotSpread explains
			return r.notResent(u, r.traffic().carriers(u)).advice != ""
		})
		if u := first(writes); u.op != nil {
			one, other = u.op, find(a.Ops, func(op *history.Op) bool { return op.Node == u.lacking[0] })
		}
	case a.Name == txn.LostWrite:
		other = find(where(r.Ops, succeeded), func(op *history.Op) bool {
			return op.Phase == history.Final && slices.ContainsFunc(microOps(op), placeOf(a).isKeyOf)
		})
	}
	return present(r.traffic().lastRequest(one), r.traffic().lastRequest(other))
}

// registerPair returns two operations of which either may be wrong, or else the wrong one and the
// update that it contradicts.
func (r *run) registerPair(a checker.Anomaly) (one, other *history.Op) {
	if len(a.Blamed) == 2 {
		return a.Blamed[0], a.Blamed[1]
	}
	return r.updateBehind(a), last(a.Ops)
}

// isWrongFirst reports whether the checker lists the wrong operation of an anomaly before the
// update that it has missed, or should not have seen.
func isWrongFirst(anomaly string, one, other *history.Op) bool {
	switch anomaly {
	case isolation.AbortedRead, isolation.IntermediateRead:
		return true
	case sets.Phantom:
		return one.Entry().ReadOnly
	}
	return strings.HasSuffix(anomaly, isolation.Realtime) && other.Invoked.Time < one.Invoked.Time
}

// place is a key, with an offset if it is that of a log.
type place struct {
	key    string
	offset int
}

func (p place) isKeyOf(m isolation.MicroOp) bool { return strconv.Itoa(m.Key) == p.key }

// placeOf returns the key and the offset of an anomaly, or "" and -1. Its operations do not tell,
// because each has several.
func placeOf(a checker.Anomaly) place {
	if a.Key == "" {
		return place{"", -1}
	}
	return place{a.Key, int(a.Offset)}
}
