package registers

import (
	"cmp"
	"errors"
	"math"
	"slices"

	"github.com/anishathalye/porcupine"
)

const (
	// memoryLimit is the approximate number of bytes that one search may use before it gives up.
	memoryLimit = 512 << 20
	// frugalStates is the number of states per operation that a search with an allowance may visit.
	// With too few, a hard piece is left to the search without an allowance, which is far slower.
	frugalStates = 1024
)

// The reasons why a search gives up.
var (
	errSteps    = errors.New("the search reached its limit of steps")
	errMemory   = errors.New("the search reached its memory limit of 512 MiB")
	errUnknowns = errors.New("the search needed over 255 identical updates of unknown outcome")
)

// search holds the limits and the findings of one run of porcupine.
type search struct {
	budget    budget
	allowance int  // how many unknown operations a candidate may spend
	rationed  bool // an unknown operation was withheld, so a failure proves nothing

	reached *position // the result of a successful search
	// stuck is the latest return that any order got to. If the search fails, the history is
	// linearizable until just before that return, so this is the operation at fault.
	stuck *step
}

// position is a point in a linearization.
type position struct {
	value, spent string // as in candidate
	done         progress
}

// outcome is the result of a search. Exactly one field is set.
type outcome struct {
	reached *position // the problem is linearizable
	culprit *Access   // it is not, and this is the first result that no order explains
	gaveUp  error
}

// solve searches for a linearization. It first tries orders that spend few unknown operations,
// because such orders have few candidates and leave the most for the rest of the history.
func (p *problem) solve(q *quota) outcome {
	g := p.register
	q.use(int64(p.scanned + candidateCost*len(p.unknown)))
	if len(g.kinds) > 0 {
		for _, allowance := range []int{0, 1, 2, 4, 8, 16} {
			memory := min(memoryLimit, frugalStates*int64(len(g.steps))*g.stateSize())
			out := p.attempt(allowance, budget{left: memory, steps: q})
			if out.gaveUp == nil {
				return out
			}
		}
	}
	return p.attempt(math.MaxInt, budget{left: memoryLimit, steps: q})
}

// attempt runs porcupine once. The model enforces the limits and records the result.
func (p *problem) attempt(allowance int, b budget) outcome {
	g := p.register
	g.search = search{budget: b, allowance: allowance}
	if !g.budget.work(prepareCost * len(p.known)) {
		return outcome{gaveUp: g.budget.exhausted}
	}
	porcupine.CheckOperations(g.model(), p.known)
	switch {
	case g.reached != nil:
		return outcome{reached: g.reached}
	case g.budget.exhausted != nil:
		return outcome{gaveUp: g.budget.exhausted}
	case g.rationed:
		return outcome{gaveUp: errUnknowns}
	default:
		return outcome{culprit: g.stuck.access}
	}
}

// visit completes a new state, and records how far the search has come.
func (g *register) visit(s state) state {
	var due int
	due, s.free = g.frontier(s)
	now := math.MaxInt // all operations that returned before this event are done
	if due >= 0 {
		now = g.steps[due].returned
		if g.stuck == nil || now > g.stuck.returned {
			g.stuck = &g.steps[due]
		}
	}
	if now >= g.cut && s.candidates[0].atCut == nil {
		s.candidates = slices.Clone(s.candidates)
		for i, w := range s.candidates {
			s.candidates[i].atCut = &position{w.value, w.spent, s.done}
		}
	}
	if now >= g.horizon {
		g.reached = slices.MinFunc(s.candidates, func(a, b candidate) int {
			return cmp.Compare(g.cost(a), g.cost(b))
		}).atCut
	}
	return s
}

// cost rates the unknown operations that w has spent. A write is worth more than a cas, because it
// applies to any value.
func (g *register) cost(w candidate) int {
	sum := 2 * total(w.spent)
	for k, n := range []byte(w.spent) {
		if g.kinds[k].from == anyValue {
			sum += int(n)
		}
	}
	return sum
}

// stateSize returns the bytes that porcupine keeps for each state, which include one bit for each
// operation.
func (g *register) stateSize() int64 { return int64(len(g.steps)/8 + 256) }

// budget bounds the steps and the memory of one search.
type budget struct {
	left      int64 // bytes
	steps     *quota
	exhausted error
}

// work takes steps from the budget, and reports whether the search may continue.
func (b *budget) work(steps int) bool {
	b.steps.use(int64(steps))
	if b.steps.isUsedUp() && b.exhausted == nil {
		b.exhausted = errSteps
	}
	return b.exhausted == nil
}

// store takes the bytes of a new state from the budget, and the steps that it costs.
func (b *budget) store(bytes int64) {
	const bytesPerStep = 16
	if b.left -= bytes; b.left < 0 {
		b.exhausted = errMemory
	}
	b.work(stateCost + int(bytes/bytesPerStep))
}

// progress is an immutable set of operations: all below low, and those in a bit set that starts at
// low rounded down to a multiple of 64.
type progress struct {
	low  int
	bits []uint64
}

func (p progress) has(id int) bool {
	i := id/64 - p.low/64
	return id < p.low || (i < len(p.bits) && p.bits[i]&(1<<(id%64)) != 0)
}

// with returns the set with one more operation.
func (p progress) with(id int) progress {
	first := p.low / 64
	bits := make([]uint64, max(len(p.bits), id/64-first+1))
	copy(bits, p.bits)
	bits[id/64-first] |= 1 << (id % 64)
	q := progress{p.low, bits}
	for q.has(q.low) {
		if q.low++; q.low%64 == 0 {
			q.bits = q.bits[1:]
		}
	}
	return q
}
