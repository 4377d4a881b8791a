package registers

import (
	"errors"
	"slices"

	"maelraft/internal/bench/history"
)

// This file searches a long history in pieces, because a search over n operations at once needs at
// least n*n/8 bytes.
//
// A checkpoint is a point in one linearization of a prefix: the value there, and the operations
// that are still to be ordered. Those may be in flight, so the history needs no quiescent point.
// The search of a piece starts at a checkpoint and orders everything that returned before its
// horizon. No operation invoked after the horizon can precede those, so the orders of consecutive
// pieces join into a linearization of the history. The next checkpoint lies half a piece before the
// horizon, because the last choices of an order have not been tested by later results.
//
// A checkpoint may still be a dead end, so a failure from it proves nothing. The search then
// returns to earlier checkpoints. It also does so if a piece takes many steps, as a dead end can take
// very long to exhaust. A history is invalid only if a search from its very start fails, or if a
// window fails from any initial value.

const (
	// pieceOps is the number of operations that each piece adds. A short piece has few ways to spend
	// unknown operations.
	pieceOps = 32
	// pieceOpSteps is the first limit of a search from a checkpoint, for each operation that a piece
	// adds. It doubles with each retreat.
	pieceOpSteps = second / 128
	// maxCheckpoints is the number of recent checkpoints that are kept.
	maxCheckpoints = 256
	// maxSpare is the number of identical unknown operations that a checkpoint keeps. Forgetting
	// one only excludes orders.
	maxSpare = 64
)

// checkpoint is a point from which the search can continue.
type checkpoint struct {
	value   string
	pending []*Access // the operations before next that are not ordered yet, by invocation
	next    int       // the index of the first operation that no piece has included
}

// searchPieces decides whether ops, which are in order of invocation, are linearizable. Each piece
// adds size operations.
func searchPieces(ops []*Access, rd reading, size int, q *quota) finding {
	trail := []checkpoint{{value: absent}} // the first is the start of the history
	retreat := 1                           // how many checkpoints the next failure discards
	for limit := size; trail[len(trail)-1].next < len(ops); {
		from := trail[len(trail)-1]
		p := from.piece(ops[from.next:min(limit, len(ops))], rd)
		p.register.cut, p.register.horizon = invocation(ops, limit-size/2), invocation(ops, limit)
		part := q
		if from.next > 0 {
			part = q.upTo(int64(retreat) * int64(size) * pieceOpSteps)
		}
		out := p.solve(part)
		tooHard := errors.Is(out.gaveUp, errSteps) && !q.isUsedUp()
		switch {
		case tooHard:
		case out.gaveUp != nil:
			return finding{gaveUp: out.gaveUp}
		case out.reached != nil:
			trail = append(trail, p.checkpoint(out.reached, limit))
			if len(trail) > maxCheckpoints {
				trail = slices.Delete(trail, 1, 2)
			}
			limit, retreat = limit+size, 1
			continue
		case from.next == 0:
			w := windowOf(ops, 0, limit)
			return finding{violation: &violation{reading: rd, culprit: out.culprit, window: w}}
		case retreat > 1: // one step back did not help
			if v := windowOf(ops, from.next, limit).refute(ops, rd, q); v != nil {
				return finding{violation: v}
			}
		}
		trail = trail[:max(1, len(trail)-retreat)]
		retreat *= 2
	}
	return finding{}
}

// piece returns the problem of ordering the pending operations and some more.
func (c checkpoint) piece(more []*Access, rd reading) *problem {
	p := newProblem(c.value)
	for _, o := range slices.Concat(c.pending, more) {
		if o.Op.Outcome == history.Info {
			p.addUnknown(o)
		} else {
			p.addKnown(o, rd)
		}
	}
	p.known = p.register.index(p.known)
	return p
}

// checkpoint returns the checkpoint at a position of the piece. It needs no floor: the search has
// checked the floor against the operations that return before the horizon, and the others return
// after every invocation in the piece.
func (p *problem) checkpoint(at *position, next int) checkpoint {
	c := checkpoint{value: at.value, next: next}
	for id, s := range p.register.steps {
		if !at.done.has(id) {
			c.pending = append(c.pending, s.access)
		}
	}
	unspent := make([]int, len(p.kinds)) // per kind; negative while spent operations are skipped
	for k, n := range []byte(at.spent) {
		unspent[k] = -int(n)
	}
	for _, o := range p.unknown {
		k := p.kinds[o.effect()]
		if unspent[k]++; unspent[k] > 0 && unspent[k] <= maxSpare {
			c.pending = append(c.pending, o)
		}
	}
	slices.SortStableFunc(c.pending, byInvocation)
	return c
}
