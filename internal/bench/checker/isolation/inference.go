package isolation

import (
	"cmp"
	"slices"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/history"
)

// A chain of dependencies orders two writes to a key, even if neither writer has read that key. The
// chain consists of wr and ww edges, and of a client's order or real time if the model has them:
//
//   - If it leads from one writer to the other, they have committed in that order. This holds under
//     every model that forbids G1c.
//   - If it leads from a writer to a transaction that read another version, that version is the
//     newer one. This holds under the models that forbid G-single-item.
//
// The readers of the older version then have an rw edge to the writer of the newer. No such order
// is a premise for another, and no order that stays open is tried, so the time remains linear.

// maxCandidates is how many of the nearest writes to a key are tested for a chain to an access.
const maxCandidates = 64

// writeOrder says that one write to a key precedes another. Each is its transaction's last.
type writeOrder struct {
	earlier, later int32
	// reason is chained or witnessed, together with the order that the chain may use.
	reason reason
	// end is the transaction to which the chain leads from the earlier writer.
	end int32
}

// checkInferredOrders reports the cycles that rest on inferred orders of writes. Lists have none,
// because an append that has a reader also has a known position. searched is the number of edges
// that the graph had in the last search for cycles.
func (a *analysis) checkInferredOrders(searched int) {
	if !a.registers || !a.forbids(longFork) {
		return
	}
	strongest := reason(0)
	for _, m := range a.Models {
		a.inferOrders(a.orderOf(m))
		strongest = max(strongest, a.orderOf(m))
	}
	if len(a.graph.edges) == searched {
		return
	}
	before := a.found
	a.found = checker.Reading{Verdict: checker.Valid}
	a.findCycles()
	hasCycle := a.found.Verdict == checker.Invalid
	a.found = before
	if !hasCycle {
		return
	}
	// A cycle is named after the weakest order that proves it.
	for _, order := range orders {
		if order.along < strongest {
			a.inferOrders(order.along)
		}
	}
	a.findCycles()
}

// orderOf returns the order that chains may use under a model: 0, process or realtime.
func (a *analysis) orderOf(m Model) reason {
	switch {
	case m.Forbids(ReadSkew+Realtime) && !a.hasOverlappingSession:
		return realtime
	case m.Forbids(ReadSkew + Process):
		return process
	default:
		return 0
	}
}

// inference finds the orders of writes that follow from the chains with one order.
type inference struct {
	*analysis
	*precedence
	// isTotal is set if the chains order all writes to each key.
	isTotal bool

	// These describe the accesses to the current key so far.
	earlier  []int32         // the writes, by position
	byWriter map[int32]int32 // the same, by transaction
	byClient map[int]int32   // the version that each process has last read or written
	inferred []writeOrder

	latest []int32 // a buffer that latestBefore reuses
}

// access is a read of a register's version, or a write.
type access struct {
	by, version int32
	isWrite     bool
}

// inferOrders adds the orders of writes and their edges, unless that has been done. It reports
// whether the writes to each key are in a total order. The graph must have no cycle of such chains.
func (a *analysis) inferOrders(order reason) (isTotal bool) {
	if isTotal, done := a.hasTotalOrders[order]; done {
		return isTotal
	}
	a.indexAccesses()
	f := &inference{analysis: a, precedence: a.newPrecedence(order), isTotal: true}
	for _, k := range a.keys {
		f.orderKey(k)
	}
	a.graph.merge()
	a.search = newSearch(&a.graph, len(a.transactions))
	a.hasTotalOrders[order] = f.isTotal
	return f.isTotal
}

func (f *inference) orderKey(k *key) {
	f.earlier = f.earlier[:0]
	f.inferred = f.inferred[:0]
	f.byWriter, f.byClient = map[int32]int32{}, map[int]int32{}
	for _, x := range f.accessesTo(k) {
		if x.isWrite {
			f.orderWrite(x)
		} else {
			f.orderRead(x)
		}
		if t := f.transactions[x.by]; f.order != 0 && t.Outcome == history.OK {
			f.byClient[t.Process] = x.version
		}
	}
	k.orders = append(k.orders, f.inferred...)
	f.addEdges(k)
}

// accessesTo returns the accesses to a key by position. Of a list, it returns only the appends that
// no read has ordered.
func (f *inference) accessesTo(k *key) []access {
	all := make([]access, 0, len(k.reads)+len(k.writes))
	for _, r := range k.reads {
		if f.registers && r.last() != none {
			all = append(all, access{by: r.by, version: r.last()})
		}
	}
	for _, w := range k.writes {
		if f.writes[w].last && f.writes[w].place == 0 {
			all = append(all, access{by: f.writes[w].by, version: w, isWrite: true})
		}
	}
	slices.SortStableFunc(all, func(x, y access) int {
		return cmp.Compare(f.position[x.by], f.position[y.by])
	})
	return all
}

// orderWrite orders a write after those from which a chain leads to its transaction.
func (f *inference) orderWrite(x access) {
	latest := f.latestBefore(x)
	if n := len(f.earlier); n > 0 && !slices.Contains(latest, f.earlier[n-1]) {
		f.isTotal = false
	}
	for _, w := range latest {
		// orderRegisters has added the edges for real time.
		if f.order != realtime || !f.transactions[f.writes[w].by].Before(f.transactions[x.by].Op) {
			f.inferred = append(f.inferred, writeOrder{w, x.version, chained | f.order, x.by})
		}
	}
	f.earlier = append(f.earlier, x.version)
	f.byWriter[x.by] = x.version
}

// orderRead orders the version that was read after the writes that the reader must have seen.
func (f *inference) orderRead(x access) {
	source := f.writes[x.version].by
	for _, w := range f.latestBefore(x) {
		switch writer := f.writes[w].by; {
		case f.precedes(writer, source): // the graph has that order
		case f.precedes(source, writer): // the read is stale, which this order explains best
			f.inferred = append(f.inferred, writeOrder{x.version, w, chained | f.order, writer})
		default:
			f.inferred = append(f.inferred, writeOrder{w, x.version, witnessed | f.order, x.by})
		}
	}
}

// latestBefore returns the writes to the key from which a chain leads to an access, without those
// that are known to precede another of them. The next call overwrites the result.
func (f *inference) latestBefore(x access) []int32 {
	f.latest = f.latest[:0]
	for _, w := range slices.Backward(f.earlier[max(len(f.earlier)-maxCandidates, 0):]) {
		if f.precedes(f.writes[w].by, x.by) {
			f.addLatest(w)
		}
	}
	// The shortest chains count at any distance.
	if w, exists := f.byClient[f.transactions[x.by].Process]; exists {
		f.addLatest(w)
	}
	if !x.isWrite {
		return f.latest // checkVisibility compares the reads of one transaction
	}
	for _, r := range f.accesses.readsOf(x.by) {
		if r.last() == none {
			continue
		}
		if w, exists := f.byWriter[f.writes[r.last()].by]; exists {
			f.addLatest(w)
		}
	}
	return f.latest
}

func (f *inference) addLatest(w int32) {
	for _, other := range f.latest {
		if f.precedes(f.writes[w].by, f.writes[other].by) {
			return
		}
	}
	f.latest = append(f.latest, w)
}

// addEdges adds the dependencies that follow from the orders of a key.
func (f *inference) addEdges(k *key) {
	type group struct {
		earlier int32
		reason
	}
	later := map[group][]int32{}
	var groups []group // in a reproducible order
	for _, o := range f.inferred {
		g := group{o.earlier, o.reason}
		if later[g] == nil {
			groups = append(groups, g)
		}
		later[g] = append(later[g], o.later)
	}
	readers := map[int32][]int32{} // by version
	for _, r := range k.reads {
		readers[r.last()] = append(readers[r.last()], r.by)
	}
	for _, g := range groups {
		v := version{writer: none, readers: readers[g.earlier]}
		if g.reason&witnessed != 0 {
			v.writer = f.writes[g.earlier].by // otherwise the chain stands for the ww edge
		}
		slices.Sort(later[g])
		v.precedeAll(f.analysis, slices.Compact(later[g]), g.reason)
	}
}
