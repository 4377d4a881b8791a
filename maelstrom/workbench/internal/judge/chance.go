package judge

import (
	"math"
	"slices"
	"time"

	"maelraft/maelstrom/workbench/history"
)

// This file keeps the bench from blaming a node for bad luck. In a short test, the few requests of
// a type may all come during an election, or go to followers that refuse them.

const (
	// leastChance is the probability below which bad luck is no explanation.
	leastChance = 1e-4
	// firstElection is how long after its start a correct cluster may answer no request.
	firstElection = 5 * time.Second
)

// mayBeChance reports whether a correct cluster may have left some operations of one function
// unserved, because they have failed no more often than the other requests of the load.
func mayBeChance(tried []*history.Op, h *history.History) bool {
	failed := unserved(tried)
	isDefect := func(o *history.Op) bool {
		return o.Code.RejectsRequest() || o.Code == history.Malformed
	}
	if slices.ContainsFunc(failed, isDefect) || hangs(tried, h.Workload) {
		return false
	}
	others := workingOthers(tried[0].Entry().F, h.Ops)
	if len(others) == 0 && len(failed) == len(tried) {
		return false // no type of request has worked
	}
	// Laplace's estimate is never 0 or 1.
	rate := float64(len(unserved(others))+1) / float64(len(others)+2)
	return tailBound(len(failed), len(tried), rate) >= leastChance
}

// hangs reports whether no operation has got a reply, although not all came before an election.
func hangs(ops []*history.Op, workload string) bool {
	hasReply := func(o *history.Op) bool { return o.Code != history.Timeout }
	isLate := func(o *history.Op) bool {
		return workload != "lin-kv" || o.Invoked.Time >= firstElection
	}
	return !slices.ContainsFunc(ops, hasReply) && slices.ContainsFunc(ops, isLate)
}

// workingOthers returns the operations of the load whose function is not f, and has been served in
// the load. A function that never works says nothing about luck.
func workingOthers(f string, ops []*history.Op) []*history.Op {
	isFinal := func(o *history.Op) bool { return o.Phase == history.Final }
	load := slices.DeleteFunc(slices.Clone(ops), isFinal)
	works := map[string]bool{}
	for _, o := range load {
		if o.Served() && o.Entry().F != f {
			works[o.Entry().F] = true
		}
	}
	return slices.DeleteFunc(load, func(o *history.Op) bool { return !works[o.Entry().F] })
}

// tailBound returns Chernoff's upper bound on the probability that at least k of n requests fail,
// if each fails with the probability p. It is exact if k is n.
func tailBound(k, n int, p float64) float64 {
	share := float64(k) / float64(n)
	if share <= p {
		return 1
	}
	logBound := float64(k) * math.Log(p/share)
	if k < n {
		logBound += float64(n-k) * math.Log((1-p)/(1-share))
	}
	return math.Exp(logBound)
}

func unserved(ops []*history.Op) []*history.Op {
	return slices.DeleteFunc(slices.Clone(ops), (*history.Op).Served)
}
