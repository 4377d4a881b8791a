package isolation

import (
	"math"
	"slices"
)

// components returns the strongly connected components that have more than one state. Every cycle
// lies within one of them.
func (s *search) components(c class) [][]state {
	t := &tarjan{search: s, class: c}
	clear(s.index)
	for v := range s.vertices {
		if s.removed[v] || s.index[2*v] != 0 {
			continue
		}
		for t.enter(state(2 * v)); len(t.visits) > 0; {
			t.proceed()
		}
	}
	return t.found
}

// tarjan is Tarjan's algorithm with an explicit stack, because one component may contain all
// transactions.
type tarjan struct {
	*search
	class  class
	number int32
	visits []visit
	open   []state // the states that are not yet assigned to a component
	found  [][]state
}

type visit struct {
	at   state
	next int32 // index of the next edge to follow
}

func (t *tarjan) enter(at state) {
	t.number++
	t.index[at], t.low[at] = t.number, t.number
	t.open = append(t.open, at)
	t.visits = append(t.visits, visit{at, t.first[at.vertex()]})
}

// proceed follows the next edge of the current visit, or finishes the visit.
func (t *tarjan) proceed() {
	v := &t.visits[len(t.visits)-1]
	at := v.at
	if v.next < t.first[at.vertex()+1] {
		to, ok := t.step(t.class, at, t.edges[v.next])
		v.next++
		if ok && t.index[to] == 0 {
			t.enter(to)
		} else if ok {
			t.low[at] = min(t.low[at], t.index[to])
		}
		return
	}
	t.visits = t.visits[:len(t.visits)-1]
	if len(t.visits) > 0 {
		before := t.visits[len(t.visits)-1].at
		t.low[before] = min(t.low[before], t.low[at])
	}
	if t.low[at] == t.index[at] {
		t.close(at)
	}
}

// close pops the component whose root is first from the stack of open states.
func (t *tarjan) close(first state) {
	start := len(t.open) - 1
	for t.open[start] != first {
		start--
	}
	part := t.open[start:]
	t.open = t.open[:start]
	for _, member := range part {
		t.index[member] = math.MaxInt32 // so that later edges to it do not lower a low-link
	}
	if len(part) > 1 {
		t.found = append(t.found, slices.Clone(part))
	}
}
