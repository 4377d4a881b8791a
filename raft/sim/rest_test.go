package sim_test

import (
	"math/rand/v2"
	"slices"
	"time"

	"maelraft/raft"
	"maelraft/raft/sim"
)

// Once faults and new requests stop, a cluster must come to rest. A timeout would hide a request
// that never ends, or that keeps causing elections, so some requests have a distant deadline.

const (
	distantDeadline = time.Hour
	// A cluster is at rest when its state has stayed the same for restPeriod. It has restLimit to
	// get there, because random delays can still cause an election now and then.
	restPeriod, restLimit = 3 * time.Second, time.Minute
)

// operators sends several admin requests at once, again and again, each with a distant deadline.
func (w *workload) operators(rng *rand.Rand) {
	anyNode := func() raft.NodeID { return w.IDs[rng.IntN(len(w.IDs))] }
	w.After(time.Duration(rng.Int64N(int64(4*w.swarm.Every))), func() {
		if w.stopped {
			return
		}
		for range 1 + rng.IntN(3) {
			if w.swarm.Faults&sim.Members != 0 && rng.IntN(3) == 0 {
				w.Change(anyNode(), w.DrawChange(rng), distantDeadline, func(sim.Outcome[result]) {})
			} else if w.swarm.Faults&sim.Transfers != 0 {
				w.Transfer(anyNode(), w.DrawTarget(rng), distantDeadline, func(sim.Outcome[result]) {})
			}
		}
		w.operators(rng)
	})
}

// requireRest checks that the terms stop rising and the logs stop growing, that every request has
// ended by then, and that the members agree. All nodes must be running.
func (w *workload) requireRest() {
	var rule, detail string
	for end := w.Now() + restLimit; w.Err() == nil && w.Now() < end; {
		before := w.statuses()
		if w.Run(restPeriod) != nil {
			return
		}
		if rule, detail = w.unrest(before); rule == "" {
			return
		}
	}
	w.Violate("at rest: "+rule, "not so at %s, %v after the last request", detail, restLimit)
}

func (w *workload) statuses() (all []raft.Status) {
	for _, id := range w.IDs {
		all = append(all, w.Node(id).Status())
	}
	return all
}

// unrest returns a rule of rest and a node that breaks it, or empty strings.
func (w *workload) unrest(before []raft.Status) (rule, node string) {
	var leader raft.Status
	if id := w.Leader(); id != "" {
		leader = w.Node(id).Status()
	}
	members := &leader.Configuration
	for i, s := range w.statuses() {
		// A removed node that knows no current member cannot learn the fate of its requests.
		isOrphan := !slices.ContainsFunc(s.Configuration.Members(), members.Member)
		switch {
		case s.Term != before[i].Term || leader.ID == "":
			rule = "one leader stays"
		case s.Last != before[i].Last:
			rule = "the logs stop growing"
		case s.Requests > 0 && !isOrphan:
			rule = "every request ends"
		case members.Member(s.ID) && s.Applied != leader.Last:
			rule = "every member applies the log"
		default:
			continue
		}
		return rule, string(s.ID)
	}
	return "", ""
}

// requireService checks that each member of a cluster at rest serves a read at the first attempt.
func (w *workload) requireService() {
	const rule = "at rest: every member serves"
	open := 0
	for _, id := range w.IDs {
		if !w.Serves(id) {
			continue
		}
		open++
		w.Read(id, op{key: -1, kind: "read"}, recoveryLimit, func(o sim.Outcome[result]) {
			if open--; o.Err != nil {
				w.Violate(rule, "a read at %s: %v", id, o.Err)
			}
		})
	}
	w.RunUntil(restLimit, func() bool { return open == 0 })
}
