package isolation

import (
	"cmp"
	"slices"
	"sort"
)

// accesses holds the reads and writes of each transaction, for searches against the edges.
type accesses struct {
	reads []keyRead // by transaction, then by key
	// By transaction, the index of its first element in reads and in analysis.writes.
	firstRead, firstWrite []int32

	sightings []sighting // a buffer that searches reuse
	sighted   []int32    // by transaction, the number of the last search that found it
	searches  int32
}

type keyRead struct {
	read
	key int
}

// sighting says why a transaction is visible: an edge leads from it to the reader, or to a visible
// transaction.
type sighting struct {
	edge
	at   int32 // for a wr edge, the index of the read in its transaction
	next int   // the index of the sighting of the edge's end, or none for the reader
}

// indexAccesses fills in a.accesses, unless that has been done.
func (a *analysis) indexAccesses() {
	if a.accesses != nil {
		return
	}
	count := len(a.transactions)
	x := &accesses{
		firstRead: make([]int32, count+1), firstWrite: make([]int32, count+1),
		sighted: make([]int32, count),
	}
	for _, w := range a.writes {
		x.firstWrite[w.by+1]++
	}
	for _, k := range a.keys {
		for _, r := range k.reads {
			x.firstRead[r.by+1]++
		}
	}
	for n := range count {
		x.firstWrite[n+1] += x.firstWrite[n]
		x.firstRead[n+1] += x.firstRead[n]
	}
	x.reads = make([]keyRead, x.firstRead[count])
	next := slices.Clone(x.firstRead)
	byName := func(k, l *key) int { return cmp.Compare(k.name, l.name) }
	for _, k := range slices.SortedFunc(slices.Values(a.keys), byName) {
		for _, r := range k.reads {
			x.reads[next[r.by]] = keyRead{r, k.name}
			next[r.by]++
		}
	}
	a.accesses = x
}

func (x *accesses) readsOf(n int32) []keyRead { return x.reads[x.firstRead[n]:x.firstRead[n+1]] }

func (x *accesses) readsOfKey(n int32, key int) []keyRead {
	all := x.readsOf(n)
	start := sort.Search(len(all), func(i int) bool { return all[i].key >= key })
	end := sort.Search(len(all), func(i int) bool { return all[i].key > key })
	return all[start:end]
}

// explore returns the transactions from a position on that a reader must see, the nearest first.
// It stops when the budget is spent. The next search overwrites the result.
func (v *visibility) explore(reader, floor int32) []sighting {
	v.searches++
	v.sightings = v.sightings[:0]
	v.lookBack(reader, none, floor)
	for i := 0; i < len(v.sightings) && v.sight&transitive != 0 && v.steps > 0; i++ {
		v.lookBack(v.sightings[i].from, i, floor)
	}
	return v.sightings
}

// lookBack adds the writers that a transaction sees directly.
func (v *visibility) lookBack(n int32, sighted int, floor int32) {
	if v.sight&allReads != 0 {
		for _, r := range v.readsOf(n) {
			for _, w := range slices.Backward(r.seen) {
				if !v.add(sighting{edge{v.writes[w].by, n, wr, w}, r.at, sighted}, floor) {
					break // the earlier elements are below the floor too
				}
			}
		}
	}
	if v.sight&sameKey == 0 {
		return
	}
	for own := v.firstWrite[n]; own < v.firstWrite[n+1]; own++ {
		for _, w := range v.precedingFinal(own) {
			if v.isSettled[v.writes[w].by] {
				v.add(sighting{edge{v.writes[w].by, n, ww, own}, none, sighted}, floor)
			}
		}
		if v.sight&transitive == 0 {
			v.lookBackInKey(own, floor)
		} else if w := v.writes[own].follows; w != none { // the search continues from that writer
			v.add(sighting{edge{v.writes[w].by, n, ww, own}, none, sighted}, floor)
		}
	}
}

// lookBackInKey adds the writers whose writes to a key precede one of the reader's own.
func (v *visibility) lookBackInKey(own, floor int32) {
	type step struct {
		write int32
		reason
	}
	reader := v.writes[own].by
	for queue := []step{{own, ww}}; len(queue) > 0 && v.steps > 0; queue = queue[1:] {
		w, why := queue[0].write, queue[0].reason
		if w == none || v.walked[w] == v.searches {
			continue
		}
		v.walked[w] = v.searches
		if !v.add(sighting{edge{v.writes[w].by, reader, why, own}, none, none}, floor) {
			continue
		}
		queue = append(queue, step{v.writes[w].follows, why})
		for _, earlier := range v.predecessors[w] {
			queue = append(queue, step{earlier, ww | chained})
		}
	}
}

// chainedPredecessors returns for each write those that a chain of wr and ww edges puts before it.
func (a *analysis) chainedPredecessors() map[int32][]int32 {
	a.inferOrders(0)
	predecessors := map[int32][]int32{}
	for _, k := range a.keys {
		for _, o := range k.orders {
			if o.reason == chained {
				predecessors[o.later] = append(predecessors[o.later], o.earlier)
			}
		}
	}
	return predecessors
}

// precedingFinal returns all writes to a register if the given one is its final value.
func (v *visibility) precedingFinal(w int32) []int32 {
	if last, known := v.Last[v.writes[w].key]; !known || last != v.writes[w].value {
		return nil
	}
	return v.byKey[v.writes[w].key].writes
}

// add records a sighting, and reports whether it is at or above the floor. If the view shows a
// transaction to all reads alike, one sighting of it is enough.
func (v *visibility) add(s sighting, floor int32) bool {
	v.steps--
	if v.position[s.from] < floor {
		return false
	}
	isKnown := v.sighted[s.from] == v.searches && v.sight&laterReads != 0
	if s.from != s.to && !isKnown {
		v.sighted[s.from], v.sightings = v.searches, append(v.sightings, s)
	}
	return true
}

// applies reports whether a sighting makes its transaction visible to a read.
func (v *visibility) applies(s sighting, r keyRead) bool {
	switch v.sight {
	case sameKey:
		return v.writes[s.write].key == r.key
	case earlierReads:
		return s.at < r.at
	default:
		return true
	}
}

// path returns the edges that make a writer visible to a reader, for its reads of the key of w.
func (v *visibility) path(writer, reader, w int32) (edges []edge) {
	all, reads := v.explore(reader, v.position[writer]), v.readsOfKey(reader, v.writes[w].key)
	i := slices.IndexFunc(all, func(s sighting) bool {
		return s.from == writer && v.applies(s, reads[len(reads)-1])
	})
	for ; i != none; i = all[i].next {
		edges = append(edges, all[i].edge)
	}
	return edges
}
