package registers

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"github.com/anishathalye/porcupine"
)

// This file is the porcupine model of one register.
//
// Only operations with a known outcome are passed to porcupine. An operation with an unknown
// outcome may take effect at any time after its invocation, or never, so k of them would make the
// search try 2^k subsets at every step. The model tracks them in its state instead. A state is a
// set of candidates, and a candidate is a possible value together with the unknown operations that
// were spent to reach it. Spending an unknown operation can be deferred until just before the first
// operation that needs its value, because the operations in between either do not depend on it or
// overwrite it. So when an operation needs a value other than the current one, the model spends the
// cheapest chains of unknown operations that lead to that value, and keeps all results in one step
// of the search.
//
// Two rules keep this exact. First, an operation that completed before an unknown one was invoked
// cannot be ordered after it, so each candidate has a floor: the latest invocation that it spent.
// Second, a candidate is dropped if another has the same value and has spent a subset of its
// operations.

// Operations that do not change the value also make the search branch needlessly. If such an
// operation may come next and every candidate agrees with its result, taking it now is as good as
// taking it later. While one exists, step rejects all other operations. For this purpose the state
// also records which operations are done.

// absent is the value of a missing key. It is not valid JSON, so it equals no real value.
const absent = ""

// anyValue is the value of a register whose content is unknown. It is the initial value of a window
// that starts in the middle of a history.
const anyValue = "*"

// action is what an operation observed or changed, given its function and its outcome.
type action int

const (
	actRead      action = iota // saw value to, which may be absent
	actDiffers                 // saw a value other than from
	actMismatch                // saw a value other than from, or no value
	actWrite                   // wrote to
	actCAS                     // saw from and wrote to
	actNothing                 // no constraint; shown for the reader only
	actForbidden               // a reply that the check never accepts
)

// step is the input of one porcupine operation.
type step struct {
	act      action
	from, to string
	// id is the operation's index in register.steps.
	id int
	// invoked and returned are the indices of its events.
	invoked, returned int
	access            *Access
}

// unknownOp is the effect of a write (from == anyValue) or a cas whose outcome is unknown.
type unknownOp struct{ from, to string }

// register is the model of one key for one check. Its unknown operations are grouped into kinds by
// their effect, each kind in order of invocation.
type register struct {
	initial string
	kinds   []unknownOp
	invoked [][]int // per kind: indices of invocation events
	steps   []step  // the known operations in order of invocation

	// The search succeeds once it has ordered all operations that returned before the event
	// horizon. It reports the position that it passed at the event cut.
	cut, horizon int

	search
}

// candidate is a possible value of the register. spent counts the unknown operations used to reach
// it, one byte per kind, and is "" if none were used.
type candidate struct {
	value string
	spent string
	atCut *position // nil before the cut
}

// state is a sorted set of candidates, none of which dominates another. key identifies the set.
type state struct {
	candidates []candidate
	key        string
	done       progress
	free       int // the operation that must come next, or -1
}

func newState(candidates []candidate, done progress) state {
	if len(candidates) == 1 {
		key := candidates[0].value + "\x00" + candidates[0].spent
		return state{candidates: candidates, key: key, done: done}
	}
	slices.SortFunc(candidates, func(a, b candidate) int {
		if c := strings.Compare(a.value, b.value); c != 0 {
			return c
		}
		return strings.Compare(a.spent, b.spent)
	})
	var key strings.Builder
	for _, w := range candidates {
		key.WriteString(w.value)
		key.WriteByte(0)
		key.WriteString(w.spent)
		key.WriteByte(0)
	}
	return state{candidates: candidates, key: key.String(), done: done}
}

// index prepares the register for searches over ops, and returns them in order of invocation.
func (g *register) index(ops []porcupine.Operation) []porcupine.Operation {
	slices.SortFunc(ops, func(a, b porcupine.Operation) int { return cmp.Compare(a.Call, b.Call) })
	g.steps = make([]step, len(ops))
	for i := range ops {
		s := ops[i].Input.(step)
		s.id = i
		g.steps[i], ops[i].Input = s, s
	}
	return ops
}

// model returns the register as a porcupine model.
func (g *register) model() porcupine.Model {
	return porcupine.Model{
		Init: func() any { return g.visit(newState([]candidate{{value: g.initial}}, progress{})) },
		Step: func(s, in, _ any) (bool, any) {
			next, ok := g.step(s.(state), in.(step))
			return ok, next
		},
		// porcupine calls Equal(new, old) to ask whether it has already visited a state with the
		// same operations done. The search from old failed, so it also fails from any state that is
		// no better. Without a Hash, nothing else depends on Equal being symmetric.
		Equal: func(a, b any) bool {
			s, other := a.(state), b.(state)
			g.budget.work(g.comparing(len(s.candidates) + len(other.candidates)))
			return s.noBetter(other)
		},
		DescribeOperation: func(in, _ any) string { return in.(step).access.describe() },
		DescribeState:     func(s any) string { return s.(state).describe() },
	}
}

// step returns the state after an operation. It returns false if the operation is impossible in s,
// or if another operation must go first.
func (g *register) step(s state, in step) (state, bool) {
	if g.reached != nil || !g.budget.work(stepCost) {
		return state{}, false // porcupine unwinds its stack and returns
	}
	if s.free >= 0 {
		if s.free != in.id {
			return state{}, false
		}
		g.budget.store(g.stateSize())
		s.done = s.done.with(in.id)
		return g.visit(s), true
	}
	var next []candidate
	for _, w := range s.candidates {
		if !g.budget.work(candidateCost+len(w.spent)) || g.floor(w) >= in.returned {
			continue
		}
		for _, after := range g.after(w, in) {
			if g.floor(after) < in.returned && g.budget.work(g.comparing(len(next))) {
				after.atCut = w.atCut
				next = addCandidate(next, after)
			}
		}
	}
	if len(next) == 0 {
		return state{}, false
	}
	out := newState(next, s.done.with(in.id))
	g.budget.store(g.stateSize() + int64(len(out.key)+64*len(next)))
	return g.visit(out), true
}

// frontier returns two of the remaining operations, or -1: the one that returns first, and the
// first that may come next and changes no candidate. An operation may come next if no other
// remaining operation returned before it was invoked.
func (g *register) frontier(s state) (due, free int) {
	due, free = -1, -1
	earliest := math.MaxInt
	for id := s.done.low; id < len(g.steps) && g.steps[id].invoked <= earliest; id++ {
		if s.done.has(id) {
			continue
		}
		if g.steps[id].returned < earliest {
			due, earliest = id, g.steps[id].returned
		}
		if free < 0 && g.agrees(s, g.steps[id]) {
			free = id
		}
	}
	return due, free
}

// agrees reports whether in is consistent with every candidate and changes none.
func (g *register) agrees(s state, in step) bool {
	isChangingCAS := in.act == actCAS && in.from != in.to
	if in.act == actWrite || isChangingCAS {
		return false
	}
	for _, w := range s.candidates {
		g.budget.work(1 + len(w.spent)/4)
		if g.floor(w) >= in.returned || !in.sees(w.value) {
			return false
		}
	}
	return true
}

// sees reports whether the operation's result is consistent with the value.
func (in step) sees(value string) bool {
	switch in.act {
	case actNothing:
		return true
	case actRead:
		return value == in.to
	case actCAS:
		return value == in.from
	case actDiffers:
		return value != in.from && value != absent && value != anyValue
	case actMismatch:
		return value != in.from && value != anyValue
	default:
		return false
	}
}

// after returns the candidates that result from applying the operation to w.
func (g *register) after(w candidate, in step) []candidate {
	switch in.act {
	case actWrite:
		return []candidate{{value: in.to, spent: w.spent}}
	case actNothing:
		return []candidate{w}
	case actForbidden:
		return nil
	case actRead:
		return g.chains(w, in.sees, in.to)
	case actCAS:
		candidates := g.chains(w, in.sees, in.from)
		for i := range candidates {
			candidates[i].value = in.to
		}
		return candidates
	default:
		return g.chains(w, in.sees, anyValue)
	}
}

// chains returns the candidates with a wanted value that are reachable from w: w itself if its
// value is wanted, or else the results of chains of unknown operations that repeat no value. If w's
// value is anyValue, the register may have held pick all along.
func (g *register) chains(w candidate, wanted func(string) bool, pick string) []candidate {
	if w.value == anyValue {
		return []candidate{{value: pick, spent: w.spent}}
	}
	if wanted(w.value) {
		return []candidate{w}
	}
	var found []candidate
	visited := []string{w.value}
	var walk func(w candidate)
	walk = func(w candidate) {
		g.budget.work(len(g.kinds))
		for k, m := range g.kinds {
			// A write can only start a chain, because it makes the links before it needless.
			isStartingWrite := m.from == anyValue && len(visited) == 1
			applies := m.from == w.value || isStartingWrite
			if !applies || slices.Contains(visited, m.to) {
				continue
			}
			next, ok := g.spend(w, k)
			if !ok {
				continue
			}
			if wanted(m.to) {
				g.budget.work(g.comparing(len(found)))
				found = addCandidate(found, next)
				continue
			}
			visited = append(visited, m.to)
			walk(next)
			visited = visited[:len(visited)-1]
		}
	}
	walk(w)
	return found
}

// spend applies the earliest unused operation of kind k. A later one has the same effect and a
// higher floor, so it is never better.
func (g *register) spend(w candidate, k int) (candidate, bool) {
	used := 0
	if w.spent != "" {
		used = int(w.spent[k])
	}
	if used >= len(g.invoked[k]) || !g.budget.work(candidateCost+len(g.kinds)/2) {
		return candidate{}, false
	}
	if used == math.MaxUint8 || total(w.spent) >= g.allowance {
		g.rationed = true
		return candidate{}, false
	}
	spent := make([]byte, len(g.kinds))
	copy(spent, w.spent)
	spent[k]++
	return candidate{value: g.kinds[k].to, spent: string(spent)}, true
}

// total returns the number of spent operations.
func total(spent string) (sum int) {
	for _, n := range []byte(spent) {
		sum += int(n)
	}
	return sum
}

// floor is the latest invocation among the spent operations, or the lowest integer.
func (g *register) floor(w candidate) int {
	latest := math.MinInt
	for k, n := range []byte(w.spent) {
		if n > 0 {
			latest = max(latest, g.invoked[k][n-1])
		}
	}
	return latest
}

// addCandidate adds w unless an existing candidate dominates it, and drops those that w dominates.
func addCandidate(candidates []candidate, w candidate) []candidate {
	for _, other := range candidates {
		if other.value == w.value && cheaper(other.spent, w.spent) {
			return candidates
		}
	}
	candidates = slices.DeleteFunc(candidates, func(other candidate) bool {
		return other.value == w.value && cheaper(w.spent, other.spent)
	})
	return append(candidates, w)
}

// comparing returns the steps that it takes to compare a candidate with n others.
func (g *register) comparing(n int) int { return n * (2 + len(g.kinds)/8) }

// cheaper reports whether a spends no more of any kind than b.
func cheaper(a, b string) bool {
	for k := range len(a) {
		if b == "" && a[k] > 0 {
			return false // b has spent nothing
		}
		if b != "" && a[k] > b[k] {
			return false
		}
	}
	return true
}

// noBetter reports whether, for each candidate of s, other has one with the same value that has
// spent no more.
func (s state) noBetter(other state) bool {
	if s.key == other.key {
		return true
	}
	for _, w := range s.candidates {
		if !slices.ContainsFunc(other.candidates, func(o candidate) bool {
			return o.value == w.value && cheaper(o.spent, w.spent)
		}) {
			return false
		}
	}
	return true
}

func (s state) describe() string {
	var names []string
	for _, w := range s.candidates {
		name := w.value
		switch w.value {
		case absent:
			name = "missing"
		case anyValue:
			name = "anything"
		}
		if !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return strings.Join(names, " or ")
}
