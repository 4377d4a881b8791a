package isolation

import (
	"cmp"
	"slices"

	"maelraft/internal/bench/history"
)

// reason is a set of dependency types: why a transaction T1 must precede a transaction T2.
type reason uint8

// The dependency types. The first three are Adya's.
const (
	ww       reason = 1 << iota // T2 overwrote a version that T1 wrote
	wr                          // T2 read a version that T1 wrote
	rw                          // T2 overwrote a version that T1 read
	process                     // the same client invoked T2 after T1
	realtime                    // T1 completed before T2 was invoked
	implied                     // a transaction that sees T1 read T2's version of a key of T1

	// These two mark a ww or rw edge that rests on an inferred order of two writes.
	chained   // a chain of dependencies leads from the earlier writer to the later
	witnessed // one leads from the earlier writer to a reader of the later

	inferred = chained | witnessed
)

// edge leads from a transaction to one that must follow it. An edge with several reasons depends on
// all of them.
type edge struct {
	from, to int32
	reason   reason
	write    int32 // the write that proves the dependency, or none
}

// isAlong reports whether the edge needs no other reasons than the given ones.
func (e edge) isAlong(reasons reason) bool { return e.reason&^reasons == 0 }

// graph is the dependency graph. Its vertices are the transactions, followed by auxiliary vertices.
// An edge to an auxiliary vertex stands for an edge to each transaction that is reachable from
// there without passing another transaction. This keeps the number of edges small.
type graph struct {
	vertices int32
	edges    []edge  // ordered by source vertex after sort
	first    []int32 // by vertex, the index of its first edge
}

func (g *graph) add(from, to int32, why reason, write int32) {
	if from != to {
		g.edges = append(g.edges, edge{from, to, why, write})
	}
}

// sort orders the edges by source vertex and fills in first. It leaves room for more edges.
func (g *graph) sort() {
	g.index()
	next := slices.Clone(g.first)
	sorted := make([]edge, len(g.edges), len(g.edges)+len(g.edges)/8)
	for _, e := range g.edges {
		sorted[next[e.from]] = e
		next[e.from]++
	}
	g.edges = sorted
}

// merge is like sort for a graph that has grown since. It copies only the added edges.
func (g *graph) merge() {
	old := int(g.first[len(g.first)-1])
	added := slices.Clone(g.edges[old:])
	slices.SortStableFunc(added, func(x, y edge) int { return cmp.Compare(x.from, y.from) })
	for i, e := range slices.Backward(added) {
		for ; old > 0 && g.edges[old-1].from > e.from; old-- {
			g.edges[old+i] = g.edges[old-1]
		}
		g.edges[old+i] = e
	}
	g.index()
}

// index fills in first.
func (g *graph) index() {
	g.first = make([]int32, g.vertices+1)
	for _, e := range g.edges {
		g.first[e.from+1]++
	}
	for v := range g.vertices {
		g.first[v+1] += g.first[v]
	}
}

func (g *graph) edgesFrom(v int32) []edge { return g.edges[g.first[v]:g.first[v+1]] }

// arrange gives each transaction a position after those on which it depends, by the edges with the
// given reasons and by the extra ones. It otherwise keeps the order of the history. It returns
// false if there is a cycle. This is Kahn's algorithm.
func (g *graph) arrange(position []int32, along reason, extra map[int32][]edge) bool {
	eachSuccessor := func(from int32, visit func(to int32)) {
		for _, e := range g.edgesFrom(from) {
			if e.isAlong(along) {
				visit(e.to)
			}
		}
		for _, e := range extra[from] {
			visit(e.to)
		}
	}
	count := int32(len(position))
	waiting := make([]int32, g.vertices) // by vertex, the number of edges from unplaced ones
	for from := range g.vertices {
		waiting[from]++ // until its turn comes
		eachSuccessor(from, func(to int32) { waiting[to]++ })
	}
	placed, ready := int32(0), []int32(nil)
	release := func(to int32) {
		if waiting[to]--; waiting[to] == 0 {
			ready = append(ready, to)
		}
	}
	for turn := range g.vertices {
		release((turn + count) % g.vertices) // auxiliary vertices first
		for len(ready) > 0 {
			from := ready[len(ready)-1]
			ready = ready[:len(ready)-1]
			if from < count {
				position[from] = placed
				placed++
			}
			eachSuccessor(from, release)
		}
	}
	return placed == count
}

// writeTree is a segment tree of auxiliary vertices over a sequence of writes to one key, so that
// O(log n) edges order a transaction before any range of the writes. Tree node i has the children
// 2i and 2i+1, and the leaves are the writing transactions.
type writeTree struct {
	a      *analysis
	writes []int32
	place  map[int32]int // index in writes by transaction; each has at most one write
	root   int32
}

func (a *analysis) newWriteTree(writes []int32) *writeTree {
	r := &writeTree{a, writes, make(map[int32]int, len(writes)), a.graph.vertices}
	a.graph.vertices += int32(len(writes))
	for i, w := range writes {
		r.place[a.writes[w].by] = i
	}
	for i := 2; i < 2*len(writes); i++ {
		r.link(r.root+int32(i/2), 0, i)
	}
	return r
}

// link adds an edge from a vertex to a node of the tree.
func (r *writeTree) link(from int32, why reason, place int) {
	if place < len(r.writes) {
		r.a.graph.add(from, r.root+int32(place), why, none)
		return
	}
	w := r.writes[place-len(r.writes)]
	r.a.graph.add(from, r.a.writes[w].by, why, w)
}

// precede orders a transaction before all writes from index start on, except its own.
func (r *writeTree) precede(by int32, why reason, start int) {
	if own, wrote := r.place[by]; wrote && own >= start {
		r.precedeRange(by, why, start, own)
		start = own + 1
	}
	r.precedeRange(by, why, start, len(r.writes))
}

func (r *writeTree) precedeRange(by int32, why reason, start, end int) {
	for from, to := start+len(r.writes), end+len(r.writes); from < to; from, to = from/2, to/2 {
		if from%2 == 1 {
			r.link(by, why, from)
			from++
		}
		if to%2 == 1 {
			to--
			r.link(by, why, to)
		}
	}
}

// addProcesses adds the edges of process order.
func (a *analysis) addProcesses() {
	last := map[int]int32{} // by process
	for _, n := range a.sorted(func(t Transaction) int { return t.Invoked.Index }) {
		t := a.transactions[n]
		if before, any := last[t.Process]; any {
			a.graph.add(before, n, process, none)
			if !a.LikeElle && !a.transactions[before].Before(t.Op) {
				a.hasOverlappingSession = true
			}
		}
		if t.Outcome == history.OK {
			last[t.Process] = n
		}
	}
}

// addRealtime adds the edges of real-time order, through a chain of auxiliary vertices. A completed
// transaction points to the next vertex of the chain, and each vertex points to the transactions
// invoked after it.
func (a *analysis) addRealtime() {
	ends := slices.DeleteFunc(a.sorted(func(t Transaction) int { return t.Returned.Index }),
		func(n int32) bool { return a.transactions[n].Outcome != history.OK })
	chain := int32(none)
	for _, n := range a.sorted(func(t Transaction) int { return t.Invoked.Index }) {
		extended := false
		for ; len(ends) > 0 && a.transactions[ends[0]].Before(a.transactions[n].Op); ends = ends[1:] {
			if !extended {
				a.graph.vertices++
				if chain != none {
					a.graph.add(chain, a.graph.vertices-1, 0, none)
				}
				chain, extended = a.graph.vertices-1, true
			}
			a.graph.add(ends[0], chain, realtime, none)
		}
		if chain != none {
			a.graph.add(chain, n, 0, none)
		}
	}
}

// sorted returns the transactions that may have committed, sorted by the given event index.
func (a *analysis) sorted(moment func(Transaction) int) (all []int32) {
	for n := range a.transactions {
		if a.mayHaveCommitted(int32(n)) {
			all = append(all, int32(n))
		}
	}
	slices.SortStableFunc(all, func(x, y int32) int {
		return cmp.Compare(moment(a.transactions[x]), moment(a.transactions[y]))
	})
	return all
}
