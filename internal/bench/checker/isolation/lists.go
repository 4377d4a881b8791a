package isolation

import (
	"slices"

	"maelraft/internal/bench/checker"
)

// orderLists adds the dependencies of list keys. The longest read of a key gives the order of its
// appends, and every other read must be a prefix of it.
func (a *analysis) orderLists() {
	for _, k := range a.keys {
		isDirty := func(w int32) bool { return a.mayBeDirty(a.writes[w].by) }
		for i, r := range k.reads {
			k.reads[i].seen = slices.DeleteFunc(r.seen, isDirty)
		}
		order, known := a.longest(k)
		for _, r := range k.reads {
			if w := a.source(r, known && !a.LikeElle); w != none {
				a.graph.add(a.writes[w].by, r.by, wr, w)
			}
		}
		if !known && !a.LikeElle {
			continue // without a version order, the edges would be wrong
		}
		a.orderAppends(order)
		for _, r := range k.reads {
			if n, known := a.length(r); known && n < len(order) {
				a.graph.add(r.by, a.writes[order[n]].by, rw, order[n])
			}
		}
		a.orderUnread(k, order)
		if !a.LikeElle {
			a.findSplitAppends(k)
		}
	}
}

// source returns the append on which a read depends, or none. That is its last element, or with
// pastOwn the last that another transaction appended.
func (a *analysis) source(r read, pastOwn bool) int32 {
	for _, w := range slices.Backward(r.seen) {
		if !pastOwn || a.writes[w].by != r.by {
			return w
		}
	}
	return none
}

// orderAppends records the order of the elements of a list.
func (a *analysis) orderAppends(order []int32) {
	for i, w := range order {
		a.writes[w].place = int32(i) + 1
		if i > 0 {
			a.writes[w].follows = order[i-1]
			a.graph.add(a.writes[order[i-1]].by, a.writes[w].by, ww, w)
		}
	}
}

// findSplitAppends reports an element that does not follow its transaction's previous append to the
// key. The graph cannot show that, because it has no edges within a transaction.
func (a *analysis) findSplitAppends(k *key) {
	for i := 1; i < len(k.writes); i++ {
		first, second := a.writes[k.writes[i-1]], a.writes[k.writes[i]]
		followsFirst := first.place > 0 && first.place < second.place
		isInOrder := second.place == 0 || followsFirst
		if first.by != second.by || isInOrder {
			continue
		}
		reader := first.by
		if a.forbids(SplitAppends) && a.found.Counts[SplitAppends] < checker.MaxExamples {
			reader = a.firstRead(k, func(w int32) bool { return w == k.writes[i] })[0].by // it is slow
		}
		a.report(SplitAppends, slices.Compact([]int32{first.by, reader}),
			"a read of key %d has T1's %d, but not the %d before it", k.name, second.value, first.value)
	}
}

// length returns the position in the version order up to which a transaction read. Like Elle, it
// uses the last element, even if earlier ones are missing.
func (a *analysis) length(r read) (n int, known bool) {
	if r.last() == none {
		return 0, true
	}
	n = int(a.writes[r.last()].place)
	return n, n > 0
}

// longest returns the longest read of a key. known is false if another read is not a prefix of it.
func (a *analysis) longest(k *key) (order []int32, known bool) {
	var by int32
	for _, r := range k.reads {
		if len(r.seen) > len(order) {
			order, by = r.seen, r.by
		}
	}
	known = true
	for _, r := range k.reads {
		if slices.Equal(r.seen, order[:len(r.seen)]) {
			continue
		}
		known = false
		a.report(IncompatibleOrder, []int32{r.by, by},
			"T1 read %s in key %d, and T2 read %s: neither is a prefix of the other",
			formatValues(a.valuesOf(r.seen)), a.writes[order[0]].key, formatValues(a.valuesOf(order)))
	}
	return order, known
}

func (a *analysis) valuesOf(writes []int32) (values []int) {
	for _, w := range writes {
		values = append(values, a.writes[w].value)
	}
	return values
}

// orderUnread orders the appends that no read observed after all others. They remain unordered
// among themselves.
func (a *analysis) orderUnread(k *key, order []int32) {
	var unread []int32
	for _, w := range k.writes {
		again := len(unread) > 0 && a.writes[unread[len(unread)-1]].by == a.writes[w].by
		if a.writes[w].place == 0 && !again {
			unread = append(unread, w)
		}
	}
	if len(unread) == 0 {
		return
	}
	if len(order) > 0 {
		last := order[len(order)-1]
		for _, w := range unread {
			a.writes[w].follows = last
			a.graph.add(a.writes[last].by, a.writes[w].by, ww, w)
		}
	}
	later := a.newWriteTree(unread)
	for _, r := range k.reads {
		if n, known := a.length(r); known && n == len(order) {
			later.precede(r.by, rw, 0)
		}
	}
}
