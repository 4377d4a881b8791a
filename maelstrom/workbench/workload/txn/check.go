package txn

import (
	"fmt"
	"maps"
	"reflect"
	"slices"

	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/checker/isolation"
	"maelraft/maelstrom/workbench/history"
)

// Anomalies of what nodes have when all faults are over, whatever the store promises.
const (
	Disagree  = "nodes-disagree"
	LostWrite = "lost-write"
)

// Check judges transactions by what the store promises. Maelstrom does not read the keys in the
// end, and Elle infers less.
func (w *Workload) Check(h *history.History) checker.Result {
	var load, all []isolation.Transaction
	for _, op := range h.Ops {
		t := isolation.Transaction{Op: op, MicroOps: op.Operation.(*Transaction).MicroOps}
		all = append(all, t)
		if op.Phase != history.Final {
			load = append(load, t)
		}
	}
	// Only the bench names the load phase. Its final reads are an addition that Maelstrom would not
	// have made, whereas Elle sees every transaction of a history from elsewhere.
	official := all
	if slices.ContainsFunc(h.Ops, func(op *history.Op) bool { return op.Phase == history.Load }) {
		official = load
	}
	elle := isolation.Checker{Models: w.Models, LikeElle: true}
	r := checker.Result{Official: elle.Check(official)}
	if r.Official.Verdict == checker.Unknown && w.write == isolation.Write {
		r.Official.Verdict = checker.Invalid // so Maelstrom takes it for registers
	}
	ends := endings(all)
	strict := isolation.Checker{Models: w.Models, Last: agreed(h.Nodes, ends)}
	r.Strict = strict.Check(all)
	r.Summary = summarize(strict.Strongest(all))
	for _, key := range slices.Sorted(maps.Keys(ends)) {
		compare(&r.Strict, key, ends[key])
	}
	reportLost(&r.Strict, load, ends)
	r.Strict.LastAnswers(h, h.Ops)
	return r.Explain(w.meanings)
}

// summarize says what a store may promise by its answers.
func summarize(models []isolation.Model) string {
	if len(models) == 0 {
		return "Going by these answers, the store has no consistency model at all"
	}
	return fmt.Sprintf("Going by these answers, the store may promise %s, and nothing stronger",
		join(models))
}

// ending is what a node had in a key when all faults were over.
type ending struct {
	op    *history.Op
	value any
}

// endings returns the last one of each node, by key.
func endings(all []isolation.Transaction) map[int][]ending {
	ends := map[int][]ending{}
	for _, t := range all {
		if t.Phase != history.Final || t.Outcome != history.OK {
			continue
		}
		for _, m := range t.MicroOps {
			others := slices.DeleteFunc(ends[m.Key], func(e ending) bool { return e.op.Node == t.Node })
			ends[m.Key] = append(others, ending{t.Op, m.Value})
		}
	}
	return ends
}

// agreed returns the values of registers that all nodes had in the end.
func agreed(nodes []string, ends map[int][]ending) map[int]int {
	last := map[int]int{}
	for key, all := range ends {
		differs := func(e ending) bool { return !reflect.DeepEqual(e.value, all[0].value) }
		if value, single := all[0].value.(int); single && len(all) == len(nodes) &&
			!slices.ContainsFunc(all, differs) {
			last[key] = value
		}
	}
	return last
}

// compare reports the first node that had something else in a key than the one before it.
func compare(r *checker.Reading, key int, ends []ending) {
	for i, e := range ends[1:] {
		if other := ends[i]; !reflect.DeepEqual(e.value, other.value) {
			one, two := isolation.Show(other.value), isolation.Show(e.value)
			r.Add(checker.Anomaly{
				Name: Disagree, Ops: []*history.Op{other.op, e.op},
				Captions: []string{fmt.Sprintf("key %d is %s", key, one), fmt.Sprintf("key %d is %s", key, two)},
				Story: []string{
					fmt.Sprintf("in the end, key %d is %s at %s and %s at %s", key, one, other.op.Node, two, e.op.Node),
				},
			})
			return
		}
	}
}

// reportLost reports writes that were acknowledged and have left no trace anywhere in the end. In a
// register, every other value is one: the write may have been replaced.
func reportLost(r *checker.Reading, load []isolation.Transaction, ends map[int][]ending) {
	type place struct{ key, value int }
	seen, written := map[place]bool{}, map[int]bool{}
	for key, all := range ends {
		for _, e := range all {
			list, _ := e.value.([]int)
			for _, value := range list {
				seen[place{key, value}] = true
			}
			_, single := e.value.(int)
			written[key] = written[key] || single
		}
	}
	for _, t := range load {
		for _, m := range t.MicroOps {
			value, isWrite := m.Value.(int)
			if t.Outcome != history.OK || m.F == isolation.Read || !isWrite || len(ends[m.Key]) == 0 ||
				written[m.Key] || seen[place{m.Key, value}] {
				continue
			}
			r.Report(LostWrite, []*history.Op{t.Op},
				"%s acknowledged the write of %d to key %d, and no node has it in the end",
				t.Node, value, m.Key)
		}
	}
}
