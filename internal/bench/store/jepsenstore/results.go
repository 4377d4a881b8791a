package jepsenstore

import (
	"maps"
	"slices"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/cluster/network"
	"maelraft/internal/bench/figures"
	"maelraft/internal/bench/history"
)

// Results returns the results map as Maelstrom prints it, ending with a newline.
func Results(r Run) string {
	ops := clientOps(r.History)
	all, byFunction := figures.Count(ops)
	drawn := valid(checker.Valid)
	results := table{}.
		with("perf", table{}.with("latency-graph", drawn).with("rate-graph", drawn).
			with("valid?", true)).
		with("timeline", drawn).
		with("exceptions", drawn).
		with("stats", stats(all, byFunction)).
		with("availability", availability(all, r.LeastOK)).
		with("net", net(r.Net, all.Total)).
		with("workload", workloadResults(r, ops)).
		with("valid?", validity(r.Verdict))
	return string(appendPretty(nil, results)) + "\n"
}

// clientOps returns the operations that Maelstrom records: all but those of the set-up.
func clientOps(h *history.History) []*history.Op {
	return slices.DeleteFunc(slices.Clone(h.Ops),
		func(o *history.Op) bool { return o.Phase == history.Setup })
}

// validity returns the value of :valid?.
func validity(v checker.Verdict) any {
	if v == checker.Valid || v == checker.Invalid {
		return v == checker.Valid
	}
	return literal(":unknown")
}

func valid(v checker.Verdict) table { return table{}.with("valid?", validity(v)) }

// stats requires that each function succeeded at least once. Kafka's crash never does, and does not
// count.
func stats(all figures.Counts, byFunction map[string]figures.Counts) table {
	counts := func(ok bool, c figures.Counts) table {
		return table{}.with("valid?", ok).with("count", c.Total).with("ok-count", c.OK).
			with("fail-count", c.Fail).with("info-count", c.Info)
	}
	each, ok := table{}, true
	for _, f := range slices.Sorted(maps.Keys(byFunction)) {
		c := byFunction[f]
		each = each.with(f, counts(c.OK > 0, c))
		ok = ok && (c.OK > 0 || f == "crash")
	}
	return counts(ok, all).with("by-f", each)
}

func availability(all figures.Counts, least float64) table {
	fraction := 1.0
	if all.Total > 0 {
		fraction = float64(all.OK) / float64(all.Total)
	}
	return table{}.with("valid?", float64(all.OK) >= least*float64(all.Total)).
		with("ok-fraction", float32(fraction))
}

func net(s network.Stats, ops int) table {
	counts := func(t network.Traffic, ops int) table {
		c := table{}.with("send-count", t.Sent).with("recv-count", t.Received).
			with("msg-count", t.Sent)
		if ops > 0 {
			c = c.with("msgs-per-op", float32(float64(t.Sent)/float64(ops)))
		}
		return c
	}
	return table{}.with("all", counts(s.All, ops)).with("clients", counts(s.Clients, 0)).
		with("servers", counts(s.Servers, ops)).with("valid?", true)
}
