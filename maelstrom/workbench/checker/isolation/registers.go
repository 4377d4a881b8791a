package isolation

import (
	"maps"
	"math"
	"slices"
	"sort"

	"maelraft/maelstrom/workbench/history"
)

// version is what stood in a register between two writes: what one of them left, or null.
type version struct {
	writer  int32 // none for null
	exists  bool  // as far as anybody knows
	readers []int32
	updates []int32 // writes by transactions that had read this version
	// unwritten says that the value predates the history, or that its writer failed.
	unwritten bool
}

// orderRegisters finds out which versions of a register came before which. Registers do not say it,
// but null came first, what a transaction reads came before what it then writes, and sometimes it
// is known what came last.
func (a *analysis) orderRegisters() {
	for _, k := range a.keys {
		versions, writes := a.versions(k)
		for _, by := range versions[none].readers {
			writes.precede(by, rw, 0)
		}
		for _, w := range slices.Sorted(maps.Keys(versions)) {
			if v := versions[w]; v.unwritten {
				v.precede(a.newRow(v.updates), 0, 0)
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
			v.precede(a.newRow(v.updates), 0, 0)
			if known && w != last {
				v.precede(a.newRow([]int32{last}), 0, 0)
			}
			if !a.LikeElle {
				v.precede(writes, realtime, a.after(v, writes))
			}
		}
	}
}

// precede says that a version came before those that the writes from some place on left.
func (v *version) precede(later *row, besides reason, start int) {
	if v.writer != none && v.exists {
		later.precede(v.writer, ww|besides, start)
	}
	for _, by := range v.readers {
		later.precede(by, rw|besides, start)
	}
}

// versions returns those of a key, by the writes that left them, and the writes in the order in
// which they began. Elle knows no writers whose outcome is unknown, and only their last writes.
func (a *analysis) versions(k *key) (map[int32]*version, *row) {
	all := map[int32]*version{none: {writer: none}}
	var writes []int32
	for _, w := range k.writes {
		by := a.writes[w].by
		all[w] = &version{writer: by, exists: a.transactions[by].Outcome == history.OK}
		if a.LikeElle && (a.transactions[by].Outcome != history.OK || !a.writes[w].last) {
			all[w].writer = none
		} else if a.writes[w].last {
			writes = append(writes, w)
		}
	}
	slices.SortFunc(writes, func(x, y int32) int { return a.began(x) - a.began(y) })
	for _, r := range k.reads {
		v := all[r.last()]
		if v == nil {
			v = &version{writer: none, unwritten: true}
			all[r.last()] = v
		}
		v.exists, v.readers = true, append(v.readers, r.by)
	}
	for _, u := range k.updates {
		all[u.saw].updates = append(all[u.saw].updates, u.wrote)
	}
	return all, a.newRow(writes)
}

// last returns the write that left what stood in a key in the end.
func (a *analysis) last(k *key) (int32, bool) {
	value, known := a.Last[k.name]
	if !known {
		return none, false
	}
	w, known := a.byValue[keyValue{k.name, value}]
	return w, known
}

// after returns the place of the first write that began when somebody had already written or read a
// version, and had ended.
func (a *analysis) after(v *version, writes *row) int {
	known := math.MaxInt
	for _, by := range append(v.readers, v.writer) {
		if by != none && a.transactions[by].Outcome == history.OK {
			known = min(known, a.transactions[by].Returned.Index)
		}
	}
	later := func(i int) bool { return a.began(writes.writes[i]) > known }
	return sort.Search(len(writes.writes), later)
}

// began returns when the transaction of a write began.
func (a *analysis) began(w int32) int {
	return a.transactions[a.writes[w].by].Invoked.Index
}
