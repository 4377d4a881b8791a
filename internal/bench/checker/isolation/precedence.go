package isolation

import (
	"math"

	"maelraft/internal/bench/history"
)

// The size of the sets of ancestors, in words of 64 transactions. The sets are complete for up to
// 11,000 transactions. In a longer history, each covers at least the 192 nearest positions.
const (
	maxAncestorWords = 1 << 21 // for all transactions
	minWordsPerSet   = 4
)

// precedence tells in constant time whether a chain of wr and ww edges, and of the edges of one
// order, leads from a transaction to another. It may overlook a chain between distant transactions,
// unless that includes an edge of real-time order.
type precedence struct {
	order    reason  // 0, process or realtime
	position []int32 // by transaction, in a topological order

	// ancestors holds a bit set of positions for each transaction. Its first word contains the
	// transaction's own position, and each further word the 64 positions before the previous one.
	ancestors []uint64
	words     int32 // in each set

	// By transaction, the first completion among itself and its descendants, and the last
	// invocation among itself and its ancestors. Both are event indexes.
	firstCompletion, lastInvocation []int
}

// newPrecedence requires that the edges form no cycle.
func (a *analysis) newPrecedence(order reason) *precedence {
	count := int32(len(a.transactions))
	p := &precedence{
		order: order, position: make([]int32, count),
		words:           min(count/64+1, max(maxAncestorWords/count, minWordsPerSet)),
		firstCompletion: make([]int, count), lastInvocation: make([]int, count),
	}
	p.ancestors = make([]uint64, count*p.words)
	a.graph.arrange(p.position, ww|wr|order, nil)
	sorted := make([]int32, count)
	for n, t := range a.transactions {
		sorted[p.position[n]] = int32(n)
		p.ancestorsOf(int32(n))[0] = 1 << (p.position[n] % 64)
		p.lastInvocation[n] = t.Invoked.Index
		p.firstCompletion[n] = math.MaxInt
		if t.Outcome == history.OK {
			p.firstCompletion[n] = t.Returned.Index
		}
	}
	// The other edges are those of real time, or they repeat a wr edge.
	isLink := func(e edge) bool { return e.to < count && e.isAlong(ww|wr|(order&process)) }
	for _, n := range sorted {
		for _, e := range a.graph.edgesFrom(n) {
			if isLink(e) {
				p.inherit(e)
			}
		}
	}
	for i := range sorted {
		n := sorted[len(sorted)-1-i]
		for _, e := range a.graph.edgesFrom(n) {
			if isLink(e) {
				p.firstCompletion[n] = min(p.firstCompletion[n], p.firstCompletion[e.to])
			}
		}
	}
	return p
}

func (p *precedence) ancestorsOf(n int32) []uint64 {
	return p.ancestors[n*p.words : (n+1)*p.words]
}

// inherit passes the ancestors of a transaction along one of its edges.
func (p *precedence) inherit(e edge) {
	from, to := p.ancestorsOf(e.from), p.ancestorsOf(e.to)
	shift := p.position[e.to]/64 - p.position[e.from]/64
	for i := shift; i < p.words; i++ {
		to[i] |= from[i-shift]
	}
	p.lastInvocation[e.to] = max(p.lastInvocation[e.to], p.lastInvocation[e.from])
}

// precedes reports whether a chain leads from transaction m to n, or the two are the same.
func (p *precedence) precedes(m, n int32) bool {
	if p.order == realtime && p.firstCompletion[m] < p.lastInvocation[n] {
		return true
	}
	word := p.position[n]/64 - p.position[m]/64
	if word < 0 || word >= p.words {
		return false
	}
	return p.ancestorsOf(n)[word]&(1<<(p.position[m]%64)) != 0
}
