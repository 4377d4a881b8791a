package isolation

import (
	"maps"
	"math"
	"slices"
	"sort"

	"maelraft/internal/bench/history"
)

// maxDirectEdges is the number of writes up to which an edge to each is cheaper than a writeTree.
const maxDirectEdges = 4

// version is one state of a register: the value of a write, or the initial null.
type version struct {
	writer  int32 // none for null
	readers []int32
	updates []int32 // writes by transactions that had read this version
	// unwritten is set if the value predates the history or its writer failed.
	unwritten bool
}

// orderRegisters adds the dependencies of register keys. Reads do not reveal the version order, so
// it is inferred: null comes first, a version that a transaction read precedes the one that it then
// wrote, and a known final value comes last. The strict check also uses real-time order.
func (a *analysis) orderRegisters() {
	for _, k := range a.keys {
		versions, writes := a.versions(k)
		for _, by := range versions[none].readers {
			writes.precede(by, rw, 0)
		}
		for _, w := range slices.Sorted(maps.Keys(versions)) {
			if v := versions[w]; v.unwritten {
				v.precedeAll(a, v.updates, 0)
			}
		}
		last, known := a.last(k)
		for _, w := range k.writes {
			v := versions[w]
			for _, by := range v.readers {
				if v.writer != none {
					a.graph.add(v.writer, by, wr, w)
				}
			}
			v.precedeAll(a, v.updates, 0)
			if known && w != last && a.isSettled[a.writes[w].by] {
				v.precedeAll(a, []int32{last}, 0)
			}
			if !a.LikeElle {
				v.precede(writes, realtime, a.after(v, writes))
			}
		}
	}
}

// precede orders a version before the versions of the writes from index start on.
func (v *version) precede(later *writeTree, besides reason, start int) {
	if v.writer != none {
		later.precede(v.writer, ww|besides, start)
	}
	for _, by := range v.readers {
		later.precede(by, rw|besides, start)
	}
}

// precedeAll orders a version before the versions of some writes.
func (v *version) precedeAll(a *analysis, later []int32, besides reason) {
	if len(later) > maxDirectEdges {
		v.precede(a.newWriteTree(later), besides, 0)
		return
	}
	for _, w := range later {
		if v.writer != none {
			a.graph.add(v.writer, a.writes[w].by, ww|besides, w)
		}
		for _, by := range v.readers {
			a.graph.add(by, a.writes[w].by, rw|besides, w)
		}
	}
}

// versions returns the versions of a key by write, and the writes in order of invocation. Elle
// ignores writers with an unknown outcome, and all but a transaction's last write to the key.
func (a *analysis) versions(k *key) (map[int32]*version, *writeTree) {
	all := map[int32]*version{none: {writer: none}}
	var writes []int32
	for _, w := range k.writes {
		by := a.writes[w].by
		all[w] = &version{writer: by}
		if a.LikeElle && (a.transactions[by].Outcome != history.OK || !a.writes[w].last) {
			all[w].writer = none
		} else if a.writes[w].last {
			writes = append(writes, w)
		}
	}
	slices.SortFunc(writes, func(x, y int32) int { return a.invoked(x) - a.invoked(y) })
	for _, r := range k.reads {
		v := all[r.last()]
		if v == nil {
			v = &version{writer: none, unwritten: true}
			all[r.last()] = v
		}
		v.readers = append(v.readers, r.by)
	}
	for _, u := range k.updates {
		all[u.saw].updates = append(all[u.saw].updates, u.wrote)
		a.writes[u.wrote].follows = u.saw
	}
	return all, a.newWriteTree(writes)
}

// last returns the write of the key's final value, if that is known.
func (a *analysis) last(k *key) (int32, bool) {
	value, known := a.Last[k.name]
	if !known {
		return none, false
	}
	w, known := a.byValue[keyValue{k.name, value}]
	return w, known
}

// after returns the index of the first write that was invoked after a transaction that wrote or
// read v had completed.
func (a *analysis) after(v *version, writes *writeTree) int {
	known := math.MaxInt
	for _, by := range append(v.readers, v.writer) {
		if by != none && a.transactions[by].Outcome == history.OK {
			known = min(known, a.transactions[by].Returned.Index)
		}
	}
	later := func(i int) bool { return a.invoked(writes.writes[i]) > known }
	return sort.Search(len(writes.writes), later)
}

// invoked returns the event index at which the transaction of a write was invoked.
func (a *analysis) invoked(w int32) int {
	return a.transactions[a.writes[w].by].Invoked.Index
}
