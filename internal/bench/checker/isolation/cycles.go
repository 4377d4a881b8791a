package isolation

import (
	"slices"

	"maelraft/internal/bench/checker"
)

// class is a kind of cycle, defined by the edges that it may contain.
type class struct {
	name  string
	order string // suffix of the anomaly name: "", Process or Realtime
	along reason
	rw    rule
}

// rule restricts the rw edges of a cycle.
type rule int

const (
	anywhere rule = iota
	apart         // no two rw edges are adjacent
	once
	afterRead // each rw edge follows a wr edge
)

// classes lists the kinds of cycles, most severe first. Each class includes the previous ones, so a
// cycle that is first found in a class has the edges that distinguish that class. Under snapshot
// isolation every cycle has two adjacent rw edges (Fekete et al., 2005), so that model forbids
// exactly the cycles without such a pair.
var classes = []class{
	{name: DirtyWrite, along: ww},
	{name: CircularFlow, along: ww | wr},
	{name: NonAdjacent, along: ww | wr | rw | inferred, rw: apart},
	{name: WriteSkew, along: ww | wr | rw | inferred},
}

// orders lists the additional orders between transactions, weakest first.
var orders = []struct {
	name  string
	along reason
}{{"", 0}, {Process, process}, {Realtime, realtime}}

// findCycles reports the cycles that the models forbid, one per strongly connected component. It
// then removes the component's transactions, so that later classes do not report the same cycles.
func (a *analysis) findCycles() {
	s := a.search
	s.reset()
	for n := range int32(len(a.transactions)) {
		s.removed[n] = !a.mayHaveCommitted(n) || a.mayBeDirty(n)
	}
	forbidden, all := a.forbiddenClasses()
	known := func(e edge) bool { return a.inElleGraph(e, all.along|ww|wr|rw) }
	if a.LikeElle && a.found.Verdict == checker.Valid &&
		!slices.ContainsFunc(a.graph.edges, known) {
		a.reportEmpty("no transaction depends on another, and Elle needs one dependency; " +
			"test for longer, and make sure that reads return earlier writes")
	}
	s.keep(s.components(all))
	for _, c := range forbidden {
		parts := s.components(c)
		slices.SortStableFunc(parts, func(x, y []state) int { return len(x) - len(y) })
		for _, part := range parts {
			if name, cycle := a.nameCycle(s, c, part); len(cycle) > 0 && a.forbids(name) {
				a.reportCycle(name, cycle)
				s.remove(part)
			}
		}
	}
}

// findLongForks reports the cycles that prefix consistency forbids. A transaction that sees a write
// sees all that committed before it, so a wr edge and the rw edge after it order two commits
// (Cerone, Gotsman and Yang, 2017).
func (a *analysis) findLongForks() {
	if !a.forbids(longFork) || a.forbids(NonAdjacent) { // which includes them
		return
	}
	a.search.reset()
	c := class{along: ww | wr | rw | chained, rw: afterRead}
	for _, part := range a.search.components(c) {
		a.reportCycle(longFork, a.search.shortestCycle(c, part))
	}
}

// inElleGraph reports whether Elle's graph for the given dependency types has the edge. That graph
// omits failed transactions.
func (a *analysis) inElleGraph(e edge, reasons reason) bool {
	failed := func(v int32) bool { return int(v) < len(a.transactions) && !a.mayHaveCommitted(v) }
	if failed(e.from) || failed(e.to) {
		return false
	}
	return e.reason != 0 && e.reason&^reasons == 0
}

// forbiddenClasses returns the classes that contain a forbidden anomaly, and one class that
// includes them all. If process order is part of real-time order, a class is not checked with the
// former if it is checked with the latter.
func (a *analysis) forbiddenClasses() (forbidden []class, all class) {
	for _, order := range orders {
		for _, c := range classes {
			if order.along == process && a.forbids(c.name+Realtime) && !a.hasOverlappingSession {
				continue
			}
			c.order, c.along = order.name, c.along|order.along
			hasForbiddenReadSkew := c.rw == apart && a.forbids(ReadSkew+c.order)
			if a.forbids(c.name+c.order) || hasForbiddenReadSkew {
				forbidden = append(forbidden, c)
				all.along |= c.along
			}
		}
	}
	return forbidden, all
}

// nameCycle returns the shortest cycle that it finds in a component, and the name of its anomaly.
func (a *analysis) nameCycle(s *search, c class, part []state) (name string, cycle []edge) {
	if c.rw == apart {
		if cycle = s.shortestCycle(class{along: c.along, rw: once}, part); cycle != nil {
			return ReadSkew + c.order, cycle
		}
		if !a.forbids(c.name + c.order) {
			// The strict check finds the remaining cycles of this kind as indirect conflicts.
			if s.steps <= 0 && a.LikeElle && !a.Decisive {
				a.found.GiveUp("the search for %s reached its limit of %d steps; check a shorter "+
					"history, or a model such as %s", ReadSkew+c.order, maxSteps, SnapshotIsolation)
			}
			return "", nil // shortening an allowed cycle would use up the steps of other searches
		}
	}
	cycle = s.shortestCycle(c, part)
	otherKey := func(e edge) bool { return a.writes[e.write].key != a.writes[cycle[0].write].key }
	if a.registers && c.name+c.order == DirtyWrite && !slices.ContainsFunc(cycle, otherKey) {
		return CyclicVersions, cycle
	}
	return c.name + c.order, cycle
}
