package judge

import (
	"math"
	"slices"

	"maelraft/internal/bench/cluster/load"
	"maelraft/internal/bench/history"
)

// This file keeps the bench from blaming a node for bad luck. In a short test, the few requests of
// a type may all come during an election, or go to followers that refuse them.

// leastChance is the probability below which bad luck is no explanation.
const leastChance = 1e-4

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
		// No type of request has worked, so only the first election can explain that.
		return hasStartedLate(h) && !slices.ContainsFunc(tried, func(o *history.Op) bool {
			return o.Code != history.Unavailable || o.Invoked.Time >= load.FirstElection
		})
	}
	// Laplace's estimate is never 0 or 1.
	rate := float64(len(unserved(others))+1) / float64(len(others)+2)
	return tailBound(len(failed), len(tried), rate) >= leastChance
}

// hasStartedLate reports whether a cluster of lin-kv has served its first request after the load.
func hasStartedLate(h *history.History) bool {
	first := slices.IndexFunc(h.Ops, (*history.Op).Served)
	return h.Workload == "lin-kv" && first >= 0 && h.Ops[first].Phase == history.Final
}

// hangs reports whether no operation has got a reply, although not all came before an election.
func hangs(ops []*history.Op, workload string) bool {
	hasReply := func(o *history.Op) bool { return o.Code != history.Timeout }
	isLate := func(o *history.Op) bool {
		return workload != "lin-kv" || o.Invoked.Time >= load.FirstElection
	}
	return !slices.ContainsFunc(ops, hasReply) && slices.ContainsFunc(ops, isLate)
}

// workingOthers returns the operations of the load whose function is not f, and has been served in
// the load. A function that never works says nothing about luck.
func workingOthers(f string, ops []*history.Op) []*history.Op {
	isFinal := func(o *history.Op) bool { return o.Phase == history.Final }
	ofLoad := slices.DeleteFunc(slices.Clone(ops), isFinal)
	works := map[string]bool{}
	for _, o := range ofLoad {
		if o.Served() && o.Entry().F != f {
			works[o.Entry().F] = true
		}
	}
	return slices.DeleteFunc(ofLoad, func(o *history.Op) bool { return !works[o.Entry().F] })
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
