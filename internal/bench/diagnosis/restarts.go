package diagnosis

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/checker/logs"
	"maelraft/internal/bench/checker/sets"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/workload/counter"
	"maelraft/internal/bench/workload/kafka"
)

// This file explains acknowledged updates that killed nodes have forgotten.

const adviceStore = "The data does not survive a restart. Store it before you acknowledge it, " +
	"and load it at the start."

// restartAdvice returns the advice for data that a kill has destroyed. The remedy is for the
// node's author, and cannot work unless the node has a place for its data.
func (r *run) restartAdvice(remedy string) string {
	if !r.storageUnknown {
		return remedy
	}
	if r.lacksDataFlag {
		return remedy + " Maelstrom gives the nodes no data directory. Pass a new one for each " +
			"test among their arguments, after --, and name each node's files after its node_id."
	}
	advice := remedy + " The bench gave the nodes no data directory, and cannot tell whether " +
		"they have their own. --data-flag=--data-dir passes one; name your node's flag."
	if r.hasNodeArgs {
		advice += " It goes before -- and the node's arguments."
	}
	return advice
}

// blameRestart explains data that one of some kills has destroyed since an operation had it. The
// remedy is for a plain kill.
func (r *run) blameRestart(kills []history.Moment, had *history.Op, remedy string) explanation {
	if e := r.blameDisk(kills, had); e.advice != "" {
		return e
	}
	return explanation{advice: r.restartAdvice(remedy)}
}

// failedBeforeKills reports whether an anomaly precedes every kill. Its cause is not a restart, and
// may explain the later anomalies too.
func (r *run) failedBeforeKills() bool {
	kills := r.AllKills()
	precedesKills := func(op *history.Op) bool {
		return len(kills) == 0 || op.Returned.Index < kills[0].Index
	}
	return slices.ContainsFunc(r.result.Checked.Strict.Anomalies, func(a checker.Anomaly) bool {
		if slices.Contains(missingAtEnd, a.Name) {
			return false
		}
		return every(a.Ops, precedesKills)
	})
}

// killsBetween returns the kills of the later operation's node since the earlier operation. They
// count from its invocation, because a reply may still be in flight when its sender is killed.
func (r *run) killsBetween(earlier, later *history.Op) []history.Moment {
	return where(r.Kills(later.Node), func(kill history.Moment) bool {
		return earlier.Invoked.Index < kill.Index && kill.Index < later.Returned.Index
	})
}

// forgottenInRestart finds a key that has vanished when nodes were killed.
func forgottenInRestart(r *run, a checker.Anomaly) explanation {
	culprit := last(a.Ops)
	if culprit == nil || culprit.Code != history.NotFound || r.failedBeforeKills() {
		return explanation{}
	}
	stored := last(where(r.Ops, func(op *history.Op) bool {
		return succeeded(op) && keyOf(op) == keyOf(culprit) && op.Before(culprit)
	}))
	if stored == nil {
		return explanation{}
	}
	kills := r.killsBetween(stored, culprit)
	isMissing := func(op *history.Op) bool {
		return op.Code == history.NotFound && op.Invoked.Index >= culprit.Invoked.Index
	}
	if len(kills) == 0 || slices.ContainsFunc(sample(where(r.Ops, isMissing)), r.comesBack) {
		return explanation{}
	}
	e := r.blameRestart(kills, stored, adviceStore)
	e.kill = cmp.Or(e.kill, &kills[0])
	return e
}

// comesBack reports whether a key that an operation has missed is found again without a write. The
// data has then survived, and the node has answered without it.
func (r *run) comesBack(missed *history.Op) bool {
	ops := where(r.Ops, func(op *history.Op) bool { return keyOf(op) == keyOf(missed) })
	found := find(ops, func(op *history.Op) bool { return succeeded(op) && missed.Before(op) })
	return found != nil && !slices.ContainsFunc(ops, func(op *history.Op) bool {
		mayCreate := op.Entry().F == "write" && op.Outcome != history.Fail
		return mayCreate && !op.Before(missed) && !found.Before(op)
	})
}

// elementGoneAfterRestart finds a node that returned a lost element until it was killed. A node
// that also forgets while it runs has another mistake.
func elementGoneAfterRestart(r *run, a checker.Anomaly) explanation {
	if r.strictExample(sets.Forgotten).Name != "" || r.failedBeforeKills() {
		return explanation{}
	}
	element, name, _ := added(a.Ops[0])
	for _, final := range a.Ops[1:] {
		had := last(where(r.Ops, func(op *history.Op) bool {
			return op.Node == final.Node && succeeded(op) && setOf(op).Elements.Has(element)
		}))
		if had == nil {
			continue
		}
		if kills := r.killsBetween(had, final); len(kills) > 0 {
			e := r.blameRestart(kills, had, fmt.Sprintf("%s did not get %s back after a restart. "+
				"Load the data from disk or from other nodes at the start.", had.Node, name))
			e.kill = cmp.Or(e.kill, &kills[0])
			e.evidence = []string{fmt.Sprintf("%s last returned it at %s, and was killed at %s",
				had.Node, seconds(had.Returned.Time), seconds(e.kill.Time))}
			return e
		}
	}
	return explanation{}
}

// contradictedAfterRestart finds that a majority was killed between the first and the last of the
// operations that contradict each other.
func contradictedAfterRestart(r *run, a checker.Anomaly) explanation {
	ops := slices.SortedFunc(slices.Values(where(a.Ops, succeeded)), func(a, b *history.Op) int {
		return cmp.Compare(a.Returned.Index, b.Returned.Index)
	})
	if a.Name == logs.InconsistentOffsets {
		ops = where(ops, isAcknowledgedSend) // a later poll only repeats the contradiction
	}
	if len(ops) < 2 {
		return explanation{}
	}
	return r.lostWithMajority(r.killsBetween(ops[0], last(ops)))
}

// missingAfterRestart finds that a majority was killed after an update that is missing at the end.
func missingAfterRestart(r *run, a checker.Anomaly) explanation {
	update := first(a.Ops)
	if update == nil {
		return explanation{}
	}
	isLater := func(kill history.Moment) bool { return update.Invoked.Index < kill.Index }
	return r.lostWithMajority(where(r.Kills(update.Node), isLater))
}

// countedFromRestart finds a counter whose value is the sum of the adds since a kill.
func countedFromRestart(r *run, a checker.Anomaly) explanation {
	op := last(a.Ops)
	if op == nil {
		return explanation{}
	}
	read, ok := op.Operation.(*counter.Read)
	if !ok || read.Value == nil {
		return explanation{}
	}
	e := r.lostWithMajority(where(r.killsBetween(r.Ops[0], op), func(kill history.Moment) bool {
		low, high := r.sumsSince(kill, op)
		return low <= *read.Value && *read.Value <= high
	}))
	if e.kill != nil {
		e.evidence = []string{fmt.Sprintf("%d fits a counter that started again from 0 at %s",
			*read.Value, seconds(e.kill.Time))}
	}
	return e
}

// sumsSince returns the bounds of what a read returns if the counter was zero at a kill.
func (r *run) sumsSince(kill history.Moment, read *history.Op) (low, high int) {
	for _, op := range r.Ops {
		add, ok := op.Operation.(*counter.Add)
		switch {
		case !ok, op.Outcome == history.Fail, op.Returned.Index < kill.Index, read.Before(op):
		case succeeded(op) && kill.Index < op.Invoked.Index && op.Before(read):
			low, high = low+add.Delta, high+add.Delta
		default: // it may or may not count
			low, high = low+min(add.Delta, 0), high+max(add.Delta, 0)
		}
	}
	return low, high
}

// lostWithMajority singles out the first of some kills that hit a majority at once. It blames the
// kill only if the nodes had no directories: no replication protects data in memory then.
func (r *run) lostWithMajority(kills []history.Moment) explanation {
	if r.failedBeforeKills() {
		return explanation{}
	}
	for _, kill := range kills {
		hit := r.KillAt(kill).Nodes
		if 2*len(hit) > len(r.Nodes) && !r.traffic().usesServices() {
			e := explanation{kill: &kill}
			if r.storageUnknown && !r.outlives(kill, hit) {
				e.advice = r.restartAdvice(adviceStore)
			}
			return e
		}
	}
	return explanation{}
}

// outlives reports whether a killed node has later returned a message or a value of a transaction
// that was acknowledged before the kill. The nodes then have a way to keep their data.
func (r *run) outlives(kill history.Moment, killed []string) bool {
	old := map[datum]bool{}
	for _, op := range where(r.Ops, succeeded) {
		written, read := dataOf(op)
		if op.Returned.Index < kill.Index {
			for _, d := range written {
				old[d] = true
			}
		}
		isLater := op.Invoked.Index > kill.Index && slices.Contains(killed, op.Node)
		if isLater && slices.ContainsFunc(read, func(d datum) bool { return old[d] }) {
			return true
		}
	}
	return false
}

// datum is a value that the workload writes to a key only once.
type datum struct{ key, value string }

// dataOf returns what an operation on logs or a transaction has written and read.
func dataOf(op *history.Op) (written, read []datum) {
	if send, ok := op.Operation.(*kafka.Send); ok {
		written = append(written, datum{send.Key, string(send.Message)})
	}
	for _, polled := range polledBy(op) {
		read = append(read, datum{polled.key, polled.message})
	}
	for _, m := range microOps(op) {
		for _, value := range valuesOf(m) {
			d := datum{strconv.Itoa(m.Key), strconv.Itoa(value)}
			if isWrite(m) {
				written = append(written, d)
			} else {
				read = append(read, d)
			}
		}
	}
	return written, read
}
