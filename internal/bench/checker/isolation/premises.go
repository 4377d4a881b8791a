package isolation

import (
	"fmt"
	"slices"
)

// withPremises returns some edges, and before each inferred one the other edges that it rests on.
func (a *analysis) withPremises(edges []edge) (all []edge) {
	if !slices.ContainsFunc(edges, edge.isInferred) {
		return edges
	}
	isShown := map[edge]bool{}
	for _, e := range edges {
		isShown[e] = true
	}
	s := newSearch(&a.graph, len(a.transactions)) // a chain may leave the component of the cycle
	for _, e := range edges {
		for _, premise := range a.premises(s, e) {
			if !isShown[premise] {
				isShown[premise] = true
				all = append(all, premise)
			}
		}
		all = append(all, e)
	}
	return all
}

func (e edge) isInferred() bool { return e.reason&inferred != 0 }

// premises returns the edges from which an edge was inferred, if it was.
func (a *analysis) premises(s *search, e edge) []edge {
	if !e.isInferred() {
		return nil
	}
	if e.reason == ww|chained {
		return s.chain(e.from, e.to, 0)
	}
	o := a.orderBehind(e)
	writer := a.writes[o.earlier].by
	edges := s.chain(writer, o.end, o.reason&^inferred)
	if o.reason&witnessed != 0 {
		edges = append(edges, edge{writer, e.to, ww | o.reason, o.later})
	}
	return edges
}

// orderBehind returns the order of writes for which an edge was added.
func (a *analysis) orderBehind(e edge) writeOrder {
	k := a.byKey[a.writes[e.write].key]
	reads := a.accesses.readsOfKey(e.from, k.name)
	i := slices.IndexFunc(k.orders, func(o writeOrder) bool {
		if o.later != e.write || o.reason != e.reason&^(ww|rw) {
			return false
		}
		if e.reason&ww != 0 {
			return a.writes[o.earlier].by == e.from
		}
		return slices.ContainsFunc(reads, func(r keyRead) bool { return r.last() == o.earlier })
	})
	return k.orders[i]
}

// chain returns a chain from one transaction to another. It prefers one without ww edges, which
// are the hardest to verify, and it omits the transactions between two of the same client.
func (s *search) chain(from, to int32, order reason) []edge {
	start, end := state(2*from), state(2*to)
	path := s.path(class{along: wr | order}, start, end, 0)
	if path == nil {
		path = s.path(class{along: ww | wr | order}, start, end, 0)
	}
	return joinProcessEdges(path)
}

// joinProcessEdges replaces consecutive edges of process order with one.
func joinProcessEdges(path []edge) (edges []edge) {
	for i, e := range path {
		if i > 0 && e.reason == process && path[i-1].reason == process {
			edges[len(edges)-1].to = e.to
		} else {
			edges = append(edges, e)
		}
	}
	return edges
}

// describeInferred explains an inferred edge. number has the numbers of its transactions and of
// those in its premises.
func (a *analysis) describeInferred(e edge, number map[int32]int) string {
	w, m, n := a.writes[e.write], number[e.from], number[e.to]
	if e.reason == ww|chained {
		return fmt.Sprintf("both wrote to key %d, and the other steps lead from T%d to T%d",
			w.key, m, n)
	}
	o := a.orderBehind(e)
	if e.reason&ww != 0 {
		return fmt.Sprintf("both wrote to key %d, and T%d, which came after T%d, read the %d "+
			"of T%d", w.key, number[o.end], m, w.value, n)
	}
	older := a.writes[o.earlier]
	return fmt.Sprintf("it read the %d of T%d in key %d, which is older than the %d of T%d",
		older.value, number[older.by], w.key, w.value, n)
}
