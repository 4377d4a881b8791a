package isolation

import (
	"math"
	"slices"

	"maelraft/internal/bench/checker"
)

// The models between read committed and snapshot isolation say which transactions a reader must
// see (Cerone, Gotsman and Yang, CONCUR 2017). If it sees a writer of a key, the version that it
// reads must not be older than that writer's (Biswas and Enea, OOPSLA 2019).
//
// The check puts the transactions into an order that respects all wr and ww edges. It then looks
// for a writer that a reader must see, and that the order puts after the version that was read. In
// a list, or if the key was read as empty, the reader has missed that write. In a register, the
// order may merely be a wrong guess, so the check adds an implied edge and orders the transactions
// again. It ends with a cycle, or with an order that explains every read.

// sight is a set of rules by which a transaction sees another.
type sight uint8

const (
	earlierReads sight = 1 << iota // a read sees the writers of what its transaction read before
	laterReads                     // and of what it reads afterward
	sameKey                        // a read sees the writes to its key that its transaction follows
	overwritten                    // a read sees the transactions whose writes its own follow
	transitive                     // a transaction sees all that a visible one sees

	allReads = earlierReads | laterReads
)

// view is a sight with the anomaly that violates it.
type view struct {
	anomaly string
	sight
}

// views lists each view after those that it includes.
var views = []view{
	{LostUpdate, sameKey},
	{vanishedWrite, earlierReads},
	{fracturedRead, allReads},
	{causalGap, allReads | transitive},
	{writeConflict, allReads | sameKey | overwritten},
	{indirectConflict, allReads | sameKey | overwritten | transitive},
}

// The budget for one view. A step looks at one transaction or write. When the budget is spent, each
// reader still gets its own steps for some rounds, which suffices for an anomaly among neighbors.
const (
	baseSteps           = 10_000_000
	stepsPerTransaction = 300
	maxCutRounds        = 4
)

// checkVisibility reports the violations of the weakest view that the history violates. The graph
// must have no cycle of wr and ww edges, which every model with a view forbids.
func (a *analysis) checkVisibility() {
	if !a.registers && a.forbids(NonAdjacent) {
		return // the graph of lists has all the edges, and findCycles has searched it exhaustively
	}
	var satisfied []sight
	var weakest *visibility
	for _, next := range slices.Backward(views) {
		includes := func(s sight) bool { return next.sight&^s == 0 }
		if !a.forbids(next.anomaly) || slices.ContainsFunc(satisfied, includes) {
			continue
		}
		switch v := a.visibilityOf(next); {
		case v.isViolated():
			weakest = v
		case v.cutRounds == 0:
			satisfied = append(satisfied, next.sight)
		case !a.forbids(NonAdjacent): // the cycles that define the stronger models are absent
			a.found.GiveUp("the search for %s reached its limit; check a shorter history, or "+
				"one with fewer writes to each key", next.anomaly)
		}
	}
	if weakest != nil {
		weakest.report()
	}
}

// visibility is the check of one view.
type visibility struct {
	*analysis
	view
	*accesses
	steps int
	// cutRounds counts the rounds that the budget did not cover.
	cutRounds int

	position []int32 // by transaction, in the current order
	isCyclic bool    // no order exists
	// misses holds an rw edge for each reader that has missed a write which it must see.
	misses []edge
	// implied holds the implied edges by their origin, and witness the reader that implies each.
	implied map[int32][]edge
	witness map[edge]int32

	// By write, those that a chain orders before it, and the last search that has passed it.
	predecessors map[int32][]int32
	walked       []int32
}

// visibilityOf checks a view, unless that has been done for another model.
func (a *analysis) visibilityOf(of view) *visibility {
	if v := a.views[of]; v != nil {
		return v
	}
	a.indexAccesses()
	v := &visibility{
		analysis: a, view: of, accesses: a.accesses,
		steps:    baseSteps + stepsPerTransaction*len(a.transactions),
		position: make([]int32, len(a.transactions)),
		implied:  map[int32][]edge{}, witness: map[edge]int32{},
	}
	if of.sight&(sameKey|transitive) == sameKey { // a transitive search follows the chains itself
		v.predecessors, v.walked = a.chainedPredecessors(), make([]int32, len(a.writes))
	}
	a.views[of] = v
	v.run()
	return v
}

func (v *visibility) isViolated() bool { return v.isCyclic || len(v.misses) > 0 }

func (v *visibility) run() {
	for known := -1; len(v.witness) > known && len(v.misses) == 0; {
		v.isCyclic = !v.graph.arrange(v.position, ww|wr, v.implied)
		v.steps -= len(v.transactions)
		if v.isCyclic || v.cutRounds == maxCutRounds {
			return
		}
		known = len(v.witness)
		if !v.checkReaders() {
			v.cutRounds++
		}
	}
}

// checkReaders checks each reader under the current order. It returns false if the budget ends.
func (v *visibility) checkReaders() (isComplete bool) {
	isComplete = v.steps > 0
	for reader, floor := range v.floors() {
		if reader := int32(reader); floor < v.position[reader] {
			v.steps = max(v.steps, stepsPerTransaction)
			v.checkReader(reader, floor)
			isComplete = isComplete && v.steps > 0
		}
	}
	return isComplete
}

// versionAt returns the position of the writer of the version that a read returned.
func (v *visibility) versionAt(r read) int32 {
	if r.last() == none {
		return none
	}
	return v.position[v.writes[r.last()].by]
}

// floors returns for each transaction the lowest position of a writer that it has missed, or else
// its own position. No transaction below that can be at fault, which keeps the searches short.
func (v *visibility) floors() []int32 {
	floors := slices.Clone(v.position)
	var writers []int32
	for _, k := range v.keys {
		writers = writers[:0]
		for _, w := range k.writes {
			writers = append(writers, v.position[v.writes[w].by])
		}
		slices.Sort(writers)
		for _, r := range k.reads {
			if next, _ := slices.BinarySearch(writers, v.versionAt(r)+1); next < len(writers) {
				floors[r.by] = min(floors[r.by], writers[next])
			}
		}
	}
	return floors
}

// checkReader compares the reads of a transaction with the writes that it must see.
func (v *visibility) checkReader(reader, floor int32) {
	for _, seen := range v.explore(reader, floor) {
		for w := v.firstWrite[seen.from]; w < v.firstWrite[seen.from+1]; w++ {
			v.steps--
			for _, r := range v.readsOfKey(reader, v.writes[w].key) {
				if v.versionAt(r.read) >= v.position[seen.from] || !v.applies(seen, r) {
					continue
				}
				if !v.registers || r.last() == none {
					v.misses = append(v.misses, edge{reader, seen.from, rw, w})
					return
				}
				v.imply(edge{seen.from, v.writes[r.last()].by, implied, r.last()}, reader)
			}
		}
	}
}

func (v *visibility) imply(e edge, reader int32) {
	if _, known := v.witness[e]; !known {
		v.witness[e], v.implied[e.from] = reader, append(v.implied[e.from], e)
		v.steps -= 30 // for the memory
	}
}

// report adds an anomaly for each miss, or else for each group of transactions without an order.
func (v *visibility) report() {
	v.steps = math.MaxInt // to find the paths again
	for _, miss := range v.misses {
		var path []edge
		if v.found.Counts[v.anomaly] < checker.MaxExamples {
			path = v.path(miss.to, miss.from, miss.write)
		}
		v.reportCycle(v.anomaly, append(path, miss))
	}
	if !v.isCyclic {
		return
	}
	g := &graph{vertices: v.graph.vertices}
	for from := range g.vertices {
		g.edges = append(g.edges, v.graph.edgesFrom(from)...)
		g.edges = append(g.edges, v.implied[from]...)
	}
	g.sort()
	s, c := newSearch(g, len(v.transactions)), class{along: ww | wr | implied}
	s.reset()
	for _, part := range s.components(c) {
		var edges []edge
		for _, e := range s.shortestCycle(c, part) {
			if e.reason == implied && v.found.Counts[v.anomaly] < checker.MaxExamples {
				edges = append(edges, v.path(e.from, v.witness[e], e.write)...)
			}
			edges = append(edges, e)
		}
		v.reportCycle(v.anomaly, edges)
	}
}
