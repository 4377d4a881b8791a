package diagnosis

import (
	"fmt"
	"slices"
	"strings"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/checker/isolation"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/workload/txn"
)

// This file explains the anomalies of transactions.

func (r *run) isTransactional() bool { return strings.HasPrefix(r.Workload, "txn-") }

func microOps(op *history.Op) []isolation.MicroOp {
	if t, ok := op.Operation.(*txn.Transaction); ok {
		return t.MicroOps
	}
	return nil
}

func isWrite(m isolation.MicroOp) bool { return m.F != isolation.Read }

// valuesOf returns what a micro-operation has read or written.
func valuesOf(m isolation.MicroOp) []int {
	if value, single := m.Value.(int); single {
		return []int{value}
	}
	list, _ := m.Value.([]int)
	return list
}

// writeOf returns the update that stands for one write of a transaction.
func writeOf(op *history.Op, write isolation.MicroOp, lacking string) update {
	value := first(valuesOf(write))
	return update{
		op: op, name: fmt.Sprintf("the write of %d to key %d", value, write.Key),
		lacking: []string{lacking},
		isIn: func(numbers []int) bool {
			for i := 1; i < len(numbers); i++ {
				if numbers[i-1] == write.Key && numbers[i] == value {
					return true
				}
			}
			return false
		},
	}
}

// writeNotSpread follows the writes that two nodes disagree about at the end.
func writeNotSpread(r *run, a checker.Anomaly) explanation {
	t := r.traffic()
	if !r.isTransactional() || !t.complete || t.usesServices() {
		return explanation{}
	}
	var arrivals []*message
	for _, u := range r.disputedWrites(a) {
		carriers := t.carriers(u)
		if e := r.notResent(u, carriers); e.advice != "" {
			// A copy that is sent again arrives after newer writes.
			e.advice += " Apply a key's writes in one order at all nodes, such as by timestamp."
			return e
		}
		// A node that has made a write itself need not receive it.
		arrived := find(carriers, func(m *message) bool {
			return m.delivered() && (u.isNeeded(m) || u.op.Node == u.lacking[0])
		})
		if arrived != nil {
			arrivals = append(arrivals, arrived)
		}
	}
	return explanation{evidence: lines(arrivals[:min(len(arrivals), 2)]...)}
}

// disputedWrites returns the writes to an anomaly's key that one of its two final reads has and the
// other lacks.
func (r *run) disputedWrites(a checker.Anomaly) (all []update) {
	one, other, isKey := first(a.Ops), last(a.Ops), placeOf(a).isKeyOf
	has := func(read *history.Op, write isolation.MicroOp) bool {
		return slices.Contains(valuesOf(find(microOps(read), isKey)), first(valuesOf(write)))
	}
	for _, op := range r.Ops {
		for _, write := range where(microOps(op), isWrite) {
			switch {
			case !isKey(write) || has(one, write) == has(other, write):
			case has(one, write):
				all = append(all, writeOf(op, write, other.Node))
			default:
				all = append(all, writeOf(op, write, one.Node))
			}
		}
	}
	return all
}
