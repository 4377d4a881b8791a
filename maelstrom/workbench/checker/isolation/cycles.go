package isolation

import (
	"slices"

	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/history"
)

// class is a kind of cycle: which edges it has.
type class struct {
	name  string
	order string // the end of its name, if it needs more than what was read
	along reason
	rw    rule
}

// rule says where a cycle may have rw edges.
type rule int

const (
	anywhere rule = iota
	apart         // never one right after the other
	once
)

// classes are the kinds of cycles, the worst first. Each allows all that the ones before it do, so
// a cycle that is found only now has what is new in it. Under snapshot isolation each cycle has two
// rw edges in a row (Fekete and others, 2005), and so it forbids exactly those that have none.
var classes = []class{
	{name: DirtyWrite, along: ww},
	{name: CircularFlow, along: ww | wr},
	{name: NonAdjacent, along: ww | wr | rw, rw: apart},
	{name: WriteSkew, along: ww | wr | rw},
}

// orders are those that transactions may have besides, what is known best first.
var orders = []struct {
	name  string
	along reason
}{{"", 0}, {Process, process}, {Realtime, realtime}}

// findCycles reports the cycles that the models forbid, one for each part of the graph that has
// some. Its transactions are then left out, or weaker classes would find the same cycles again.
func (a *analysis) findCycles() {
	a.addProcesses()
	a.addRealtime()
	a.graph.sort()
	s := newSearch(&a.graph, len(a.transactions))
	for n, t := range a.transactions {
		// Where one may read what is then taken back, to be seen is no proof of having happened.
		doubtful := t.Outcome == history.Info && !a.forbids(AbortedRead) && !a.LikeElle
		s.gone[n] = t.Outcome == history.Fail || doubtful
	}
	forbidden, all := a.forbiddenClasses()
	known := func(e edge) bool { return a.inElleGraph(e, all.along|ww|wr|rw) }
	if a.LikeElle && a.found.Verdict == checker.Valid && !slices.ContainsFunc(a.graph.edges, known) {
		a.found.Verdict = checker.Unknown // Elle wants to know who came before whom
	}
	s.keep(s.components(all))
	for _, c := range forbidden {
		parts := s.components(c)
		slices.SortStableFunc(parts, func(x, y []state) int { return len(x) - len(y) })
		for _, part := range parts {
			if name, cycle := a.nameCycle(s, c, part); len(cycle) > 0 && a.forbids(name) {
				a.reportCycle(name, cycle)
				s.leaveOut(part)
			}
		}
	}
}

// inElleGraph says whether Elle has an edge when it orders transactions for the given reasons. Its
// graph has no failed transactions.
func (a *analysis) inElleGraph(e edge, reasons reason) bool {
	failed := func(v int32) bool { return int(v) < len(a.transactions) && !a.mayCount(v) }
	if failed(e.from) || failed(e.to) {
		return false
	}
	return e.reason != 0 && e.reason&^reasons == 0
}

// forbiddenClasses returns those of which a model forbids something, and one that allows them all.
// The order of what a client did is part of that in real time, which goes by its own name.
func (a *analysis) forbiddenClasses() (forbidden []class, all class) {
	for _, order := range orders {
		if order.along == process && a.forbids(DirtyWrite+Realtime) {
			continue
		}
		for _, c := range classes {
			c.order, c.along = order.name, c.along|order.along
			if a.forbids(c.name+c.order) || c.rw == apart && a.forbids(ReadSkew+c.order) {
				forbidden = append(forbidden, c)
				all.along |= c.along
			}
		}
	}
	return forbidden, all
}

// nameCycle returns the shortest cycle that it finds in a part of the graph, and what it is called.
func (a *analysis) nameCycle(s *search, c class, part []state) (name string, cycle []edge) {
	if c.rw == apart {
		if cycle = s.shortestCycle(class{along: c.along, rw: once}, part); cycle != nil {
			return ReadSkew + c.order, cycle
		}
		if s.steps <= 0 && !a.forbids(c.name+c.order) && a.found.Verdict == checker.Valid {
			a.found.Verdict = checker.Unknown // there may be one all the same
		}
	}
	cycle = s.shortestCycle(c, part)
	otherKey := func(e edge) bool { return a.writes[e.write].key != a.writes[cycle[0].write].key }
	if a.registers && c.name+c.order == DirtyWrite && !slices.ContainsFunc(cycle, otherKey) {
		return CyclicVersions, cycle
	}
	return c.name + c.order, cycle
}
