package diagnosis

import (
	"slices"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/checker/isolation"
	"maelraft/internal/bench/history"
)

// This file explains cycles of writes in registers that each node keeps a copy of.

// useLamportClock is the whole remedy, because a node may lack both of its parts.
const useLamportClock = "Give all writes of a transaction one timestamp, which must exceed every " +
	"one that the node has seen (a Lamport clock). Let the highest win, and break ties by node name."

// writesUnordered advises nodes whose copies end in a state that no order of transactions gives.
func writesUnordered(r *run, a checker.Anomaly) explanation {
	// A Lamport clock does not follow real time, or a client that changes its node.
	isOfWritesAlone := isolation.ReadUncommitted.Forbids(a.Name)
	if r.Workload != "txn-rw-register" || !isOfWritesAlone || !r.mergesCopies() {
		return explanation{}
	}
	informed := where(a.Ops, func(op *history.Op) bool { return overwritesWhatItRead(op, a.Ops) })
	switch len(informed) {
	case 0:
		return explanation{
			advice: "No order of whole transactions gives these final values. " + useLamportClock,
		}
	case len(a.Ops): // they have seen each other's unfinished work, which no timestamp hides
		return explanation{}
	}
	return explanation{advice: informed[0].Node + " overwrote a value that it had read, but the " +
		"final values put its transaction first. " + useLamportClock}
}

// mergesCopies reports whether each node runs its transactions itself, and exchanges messages only
// with its peers. It is false after a kill, because a forgotten write looks like one that has lost.
func (r *run) mergesCopies() bool {
	t := r.traffic()
	if !t.complete || t.usesServices() || len(t.betweenNodes()) == 0 {
		return false
	}
	return every(r.Nodes, func(node string) bool {
		// The last update has high keys, which other numbers in a message rarely equal.
		update := last(where(r.Ops, func(op *history.Op) bool {
			return op.Node == node && succeeded(op) && isUpdate(op)
		}))
		return len(r.Kills(node)) == 0 && (update == nil || !t.ranAtPeer(update))
	})
}

// ranAtPeer reports whether a node got all writes of a transaction from a peer before it replied.
func (t *traffic) ranAtPeer(op *history.Op) bool {
	received := t.fromPeers(op.Node, op.Invoked.Time, op.Returned.Time)
	return slices.ContainsFunc(received, func(m *message) bool {
		numbers := m.numbers()
		return every(where(microOps(op), isWrite), func(write isolation.MicroOp) bool {
			return writeOf(op, write, op.Node).isIn(numbers)
		})
	})
}

// overwritesWhatItRead reports whether a transaction writes to a key in which it has read the value
// of another one in the cycle.
func overwritesWhatItRead(op *history.Op, cycle []*history.Op) bool {
	var theirs []isolation.MicroOp
	for _, other := range cycle {
		if other != op {
			theirs = append(theirs, where(microOps(other), isWrite)...)
		}
	}
	return slices.ContainsFunc(theirs, func(write isolation.MicroOp) bool {
		own := where(microOps(op), func(m isolation.MicroOp) bool { return m.Key == write.Key })
		hasRead := slices.ContainsFunc(own, func(m isolation.MicroOp) bool {
			return !isWrite(m) && slices.Equal(valuesOf(m), valuesOf(write))
		})
		return hasRead && slices.ContainsFunc(own, isWrite)
	})
}
