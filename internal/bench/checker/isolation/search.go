package isolation

import "slices"

// maxSteps is the budget of a check for the search for cycles, and for the shortening of its
// examples. Beyond it, the first cycle found is reported. Unlike a deadline on the clock, it
// gives the same verdict on every machine.
const maxSteps = 3_000_000

// state is a vertex on a path, times two, plus one if the class allows no rw edge to come next.
type state int32

func (s state) vertex() int32 { return int32(s / 2) }

// search finds the paths through a graph that a class of cycles allows.
type search struct {
	*graph
	firstAux int32  // the first auxiliary vertex
	removed  []bool // by vertex
	steps    int

	index, low []int32 // by state, for components
	inside     []int32 // by vertex, the number of the last component that contained it
	parts      int32
	reached    []int32 // by state, the number of the last search that reached it
	via        []hop   // by state, the hop by which that search reached it
	searches   int32
	queue      [2][]hop // buffers that searches reuse
}

// hop is one edge on a path.
type hop struct {
	from, to state
	edge     int32 // index in edges
}

func newSearch(g *graph, transactions int) *search {
	n := 2 * g.vertices
	return &search{
		graph: g, firstAux: int32(transactions), removed: make([]bool, g.vertices),
		index: make([]int32, n), low: make([]int32, n), inside: make([]int32, g.vertices),
	}
}

// reset restores all vertices and the budget.
func (s *search) reset() {
	clear(s.removed)
	s.steps = maxSteps
}

// step returns the state to which an edge leads, and whether the class allows the edge.
func (s *search) step(c class, from state, e edge) (to state, ok bool) {
	before, now := from%2, state(0)
	if e.reason&rw != 0 {
		now = 1
	}
	ok = e.isAlong(c.along) && !s.removed[e.to]
	switch {
	case e.from >= s.firstAux:
		now = before // the edge continues the one that led to the auxiliary vertex
	case c.rw == anywhere:
		now = 0
	case before == 1 && now == 1:
		ok = false
	case c.rw == once:
		now |= before
	case c.rw == afterRead && e.reason != wr:
		now = 1
	}
	return 2*state(e.to) + now, ok
}

// keep removes all vertices outside the given components.
func (s *search) keep(parts [][]state) {
	for v := range s.removed {
		s.removed[v] = true
	}
	for _, part := range parts {
		for _, member := range part {
			s.removed[member.vertex()] = false
		}
	}
}

// remove removes the transactions of a component.
func (s *search) remove(part []state) {
	for _, member := range part {
		if member.vertex() < s.firstAux {
			s.removed[member.vertex()] = true
		}
	}
}

// shortestCycle returns a cycle in a component, as edges between transactions, or nil. The cycle is
// the shortest unless maxSteps is exhausted.
func (s *search) shortestCycle(c class, part []state) (shortest []edge) {
	s.parts++
	for _, member := range part {
		s.inside[member.vertex()] = s.parts
	}
	for _, start := range part {
		if start%2 == 1 || start.vertex() >= s.firstAux {
			continue
		}
		end := start
		if c.rw == once {
			end++
		}
		if path := s.path(c, start, end, len(shortest)); path != nil {
			shortest = path
		}
		if len(shortest) == 2 {
			break // no cycle is shorter
		}
		mayGiveUp := shortest != nil || c.rw == once
		if s.steps <= 0 && mayGiveUp {
			break
		}
	}
	return shortest
}

// path runs a breadth-first search within the current component. It returns the shortest path from
// start to end, or nil if none is shorter than limit; 0 means no limit. Edges that leave an
// auxiliary vertex have length 0.
func (s *search) path(c class, start, end state, limit int) []edge {
	if s.via == nil { // a graph without a cycle needs neither
		s.reached, s.via = make([]int32, len(s.index)), make([]hop, len(s.index))
	}
	s.searches++
	now, next := append(s.queue[0][:0], hop{from: none, to: start}), s.queue[1]
	defer func() { s.queue = [2][]hop{now, next} }()
	for length := 0; len(now) > 0 && (limit == 0 || length < limit); length++ {
		next = next[:0]
		for i := 0; i < len(now); i++ {
			h := now[i]
			if s.reached[h.to] == s.searches {
				continue
			}
			if h.from != none {
				s.reached[h.to], s.via[h.to] = s.searches, h
			}
			if h.from != none && h.to == end {
				return s.trace(start, end)
			}
			for n := s.first[h.to.vertex()]; n < s.first[h.to.vertex()+1]; n++ {
				s.steps--
				e := s.edges[n]
				to, ok := s.step(c, h.to, e)
				switch {
				case !ok || s.inside[e.to] != s.parts || s.reached[to] == s.searches:
				case e.from < s.firstAux:
					next = append(next, hop{h.to, to, n})
				default:
					now = append(now, hop{h.to, to, n})
				}
			}
		}
		now, next = next, now
	}
	return nil
}

// trace follows a path back to its start, and merges the edges into and out of auxiliary vertices.
func (s *search) trace(start, end state) (path []edge) {
	for at := end; ; {
		h := s.via[at]
		if e := s.edges[h.edge]; e.to < s.firstAux {
			path = append(path, e)
		} else {
			joined := &path[len(path)-1]
			joined.from, joined.reason = e.from, e.reason
		}
		if at = h.from; at == start {
			slices.Reverse(path)
			return path
		}
	}
}
