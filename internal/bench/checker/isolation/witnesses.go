package isolation

import (
	"slices"

	"maelraft/internal/bench/history"
)

// citations holds, by transaction, the indexes of the micro-operations that an anomaly rests on.
type citations map[int32][]int

// citeSource cites the write of the version that a micro-operation has read, if it is a read. The
// version of a list is its last element.
func (a *analysis) citeSource(cited citations, by, at int32) {
	m := a.transactions[by].MicroOps[at]
	values := m.values()
	if m.F != Read || len(values) == 0 {
		return
	}
	id, known := a.byValue[keyValue{m.Key, values[len(values)-1]}]
	if known && a.writes[id].by != none {
		w := a.writes[id]
		cited[w.by] = append(cited[w.by], int(w.at))
	}
}

// witnesses returns the reads that show the order of versions on which an edge rests.
func (a *analysis) witnesses(e edge) (all []read) {
	if e.reason&(ww|rw) == 0 || e.isInferred() {
		return nil
	}
	later := a.writes[e.write]
	k := a.byKey[later.key]
	if !a.registers {
		if e.reason&rw != 0 {
			return nil // the read itself lacks the element
		}
		return a.firstRead(k, func(w int32) bool {
			return w == e.write || later.place == 0 && a.writes[w].by == e.from
		})
	}
	if last, known := a.last(k); known && last == e.write {
		all = a.finalWitnesses(k, e)
	}
	// A reader shows that the earlier version existed in time, unless its writer's reply does.
	return append(all, a.firstRead(k, func(w int32) bool {
		return a.isOriginOf(e, w) && !a.isAcknowledgedFor(e, w)
	})...)
}

// finalWitnesses returns a final read of a register. If the overwritten transaction has an unknown
// outcome, it adds the reads of its writes, which show that it had committed by then.
func (a *analysis) finalWitnesses(k *key, e edge) (all []read) {
	for _, r := range k.reads {
		if r.last() == e.write && a.transactions[r.by].Phase == history.Final {
			all = []read{r}
		}
	}
	for _, w := range k.writes {
		by := a.writes[w].by
		if !a.isOriginOf(e, w) || a.transactions[by].Outcome != history.Info {
			continue
		}
		isOwn := func(seen int32) bool { return a.writes[seen].by == by }
		for _, m := range a.transactions[by].MicroOps {
			if m.F != Read {
				all = append(all, a.firstRead(a.byKey[m.Key], isOwn)...)
			}
		}
	}
	return all
}

// isOriginOf reports whether w is the version that the origin of a ww or rw edge wrote or read.
func (a *analysis) isOriginOf(e edge, w int32) bool {
	if e.reason&ww != 0 {
		return a.writes[w].by == e.from
	}
	version := MicroOp{F: Read, Key: a.writes[w].key, Value: a.writes[w].value}
	return slices.Contains(a.transactions[e.from].MicroOps, version)
}

// isAcknowledgedFor reports whether a write was acknowledged as early as an edge requires.
func (a *analysis) isAcknowledgedFor(e edge, w int32) bool {
	if a.writes[w].by == none {
		return true // it predates the history
	}
	writer := a.transactions[a.writes[w].by]
	isInTime := e.reason&realtime == 0 || writer.Before(a.transactions[e.to].Op)
	return writer.Outcome == history.OK && isInTime
}

// firstRead returns the read of a matching write that completed first, or nothing.
func (a *analysis) firstRead(k *key, matches func(w int32) bool) (first []read) {
	end := func(r read) int { return a.transactions[r.by].Returned.Index }
	for _, r := range k.reads {
		if (first == nil || end(r) < end(first[0])) && slices.ContainsFunc(r.seen, matches) {
			first = []read{r}
		}
	}
	return first
}
