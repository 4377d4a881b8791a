// Package registers checks that reads, writes and compare-and-sets of registers are linearizable:
// that they can be ordered so that each takes effect between its invocation and its completion.
package registers

import (
	"maps"
	"math"
	"runtime"
	"slices"
	"sync"
	"time"

	"github.com/anishathalye/porcupine"

	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/history"
)

const (
	// limit is the timeout of one check, official or strict, over all keys.
	limit = 60 * time.Second
	// windowOps is the number of operations in a window of a long history. A search over n
	// operations needs up to n*n/8 bytes if they are linearizable, and many times that if they are
	// not. A small window can therefore expose a violation when the full search gives up.
	windowOps = 200
	// windowLimit is the timeout for one window.
	windowLimit = time.Second
)

// Function is what an access does.
type Function int

// The functions of registers.
const (
	Read Function = iota
	Write
	CAS // compare and set
)

// Access is an operation on one register. Its values are canonical JSON (see history.Canonical).
type Access struct {
	Op       *history.Op
	Key      int
	F        Function
	From, To string // To also holds the result of a read and the value of a write
}

// Null is the JSON null value.
const Null = "null"

// reading selects the rules by which a history is interpreted.
type reading int

const (
	// official is Maelstrom's: failed operations are ignored, and a read may always return null.
	official reading = iota
	// strict treats errors 20 (no such key) and 22 (value differs) as observations of the register,
	// and a read of null as a violation.
	strict
)

// Names of anomalies.
const (
	NotLinearizable = "not-linearizable"
	Undecided       = "undecided"
)

// Check returns the official and the strict result for one register per key. Each of the two
// searches times out after a minute.
func Check(accesses []Access) checker.Result {
	byKey := map[int][]*Access{}
	for i := range accesses {
		a := &accesses[i]
		byKey[a.Key] = append(byKey[a.Key], a)
	}
	return checker.Result{Official: checkKeys(byKey, official), Strict: checkKeys(byKey, strict)}
}

// CheckNullable is like Check for registers whose initial value is null, as in Jepsen's tests. The
// official result is Knossos's, which accepts any read of null. The strict one requires that such a
// read finds the register empty. CheckNullable modifies the accesses.
func CheckNullable(accesses []Access) checker.Result {
	for i := range accesses {
		for _, value := range []*string{&accesses[i].From, &accesses[i].To} {
			if *value == Null {
				*value = absent
			}
		}
	}
	return Check(accesses)
}

func checkKeys(byKey map[int][]*Access, rd reading) checker.Reading {
	deadline := time.Now().Add(limit)
	keys := slices.Sorted(maps.Keys(byKey))
	verdicts := make([]checker.Verdict, len(keys))
	slots := make(chan struct{}, runtime.GOMAXPROCS(0))
	var wg sync.WaitGroup
	for i, key := range keys {
		slots <- struct{}{}
		wg.Go(func() {
			defer func() { <-slots }()
			verdicts[i] = checker.Unknown
			if time.Now().Before(deadline) {
				verdicts[i] = checkKey(byKey[key], rd, deadline)
			}
		})
	}
	wg.Wait()
	r := checker.Reading{Verdict: checker.Valid}
	for i, v := range verdicts {
		r.List(string(v)+"-keys", keys[i])
		switch {
		case v == checker.Unknown:
			r.Doubt(Undecided, "key %d: the checker ran out of time or memory", keys[i])
		case v == checker.Invalid && r.Counts[NotLinearizable] == 0:
			r.Add(explain(keys[i], byKey[keys[i]], rd)) // only the first key is explained
		case v == checker.Invalid:
			r.Report(NotLinearizable, nil, "key %d is not linearizable either", keys[i])
		}
	}
	return r
}

// checkKey checks one key. It reserves a quarter of the time to look for a non-linearizable window,
// in case the search over the whole history gives up.
func checkKey(ops []*Access, rd reading, deadline time.Time) checker.Verdict {
	v := whole(ops, rd).check(time.Until(deadline) * 3 / 4)
	if v == checker.Unknown {
		if _, found := findInvalidWindow(ops, rd, windowOps, deadline); found {
			return checker.Invalid
		}
	}
	return v
}

// window is the part of a history between two event indexes, with an initial value.
type window struct {
	initial    string
	start, end int
}

// everything is the window that covers the whole history.
var everything = window{initial: absent, start: -1, end: math.MaxInt}

// findInvalidWindow looks for a window of size operations that is not linearizable from any initial
// value. Consecutive windows overlap by half. ops must be in order of invocation. A history of up
// to twice that size is not searched.
func findInvalidWindow(ops []*Access, rd reading, size int, deadline time.Time) (window, bool) {
	for first := 0; len(ops) > 2*size && first < len(ops) && time.Now().Before(deadline); first += size / 2 {
		w := everything
		if first > 0 {
			w.initial, w.start = anyValue, ops[first].Op.Invoked.Index
		}
		if first+size < len(ops) {
			w.end = ops[first+size].Op.Invoked.Index
		}
		if w.problem(ops, rd).check(min(windowLimit, time.Until(deadline))) == checker.Invalid {
			return w, true
		}
	}
	return everything, false
}

// problem is one key's history, or a window of it, prepared for porcupine.
type problem struct {
	known    []porcupine.Operation
	register *register
	unknown  []*Access // the operations that register.kinds summarizes
	tooMany  bool      // a kind has more unknown operations than candidate.spent can count
}

// whole returns the problem for the complete history of one key.
func whole(ops []*Access, rd reading) *problem { return everything.problem(ops, rd) }

// problem returns the problem for a window. Operations that overlap its start or end count as
// unknown, and operations outside it are omitted. Both only allow more orders, so if the window is
// not linearizable, neither is the whole history.
func (w window) problem(ops []*Access, rd reading) *problem {
	p := &problem{register: &register{initial: w.initial}}
	kinds := map[unknownOp]int{}
	for _, o := range ops {
		switch {
		case o.Op.Invoked.Index > w.end:
		case o.Op.Outcome == history.Info || o.Op.Returned.Index > w.end ||
			(o.Op.Invoked.Index < w.start && o.Op.Returned.Index >= w.start):
			p.addUnknown(o, kinds)
		case o.Op.Invoked.Index >= w.start:
			p.addKnown(o, rd)
		}
	}
	p.known = p.register.index(p.known)
	return p
}

func (p *problem) addKnown(o *Access, rd reading) {
	act, from, to := observation(o, rd)
	if act == actNothing {
		return
	}
	p.known = append(p.known, porcupine.Operation{
		ClientId: o.Op.Process,
		Input: step{
			act: act, from: from, to: to,
			invoked: o.Op.Invoked.Index, returned: o.Op.Returned.Index, access: o,
		},
		Call: int64(o.Op.Invoked.Index), Return: int64(o.Op.Returned.Index),
	})
}

// observation returns the action of an operation with a known outcome.
func observation(o *Access, rd reading) (act action, from, to string) {
	switch {
	case o.Op.Outcome != history.OK:
		return failureAction(o, rd), o.From, ""
	case o.F == Write:
		return actWrite, "", o.To
	case o.F == CAS:
		return actCAS, o.From, o.To
	case o.To == absent && rd == official:
		return actNothing, "", ""
	case o.To != Null:
		return actRead, "", o.To
	case rd == strict:
		return actForbidden, "", ""
	default:
		return actNothing, "", ""
	}
}

// failureAction returns what a failed operation observed, if anything.
func failureAction(o *Access, rd reading) action {
	switch {
	case rd == official || o.F == Write:
		return actNothing
	case o.Op.Code == history.NotFound:
		return actMissing
	case o.Op.Code == history.Precondition && o.F == CAS:
		return actDiffers
	default:
		return actNothing
	}
}

// addUnknown adds an operation that may or may not have taken effect. Those
// that cannot have had an effect are left out.
func (p *problem) addUnknown(o *Access, kinds map[unknownOp]int) {
	m := unknownOp{from: anyValue, to: o.To}
	if o.F == CAS {
		m.from = o.From
	}
	if o.F == Read || m.from == m.to {
		return
	}
	k, known := kinds[m]
	if !known {
		k = len(p.register.kinds)
		kinds[m] = k
		p.register.kinds = append(p.register.kinds, m)
		p.register.invoked = append(p.register.invoked, nil)
	}
	invoked := append(p.register.invoked[k], o.Op.Invoked.Index)
	slices.Sort(invoked)
	p.register.invoked[k] = invoked
	p.unknown = append(p.unknown, o)
	p.tooMany = p.tooMany || len(invoked) > math.MaxUint8
}

// check runs porcupine. It returns checker.Unknown if the search runs out of time or memory.
func (p *problem) check(limit time.Duration) checker.Verdict {
	if p.tooMany {
		return checker.Unknown
	}
	if limit <= 0 {
		return checker.Unknown // porcupine would search without a limit
	}
	result := porcupine.CheckOperationsTimeout(p.register.model(), p.known, limit)
	switch {
	case result == porcupine.Ok:
		return checker.Valid
	case result == porcupine.Unknown || p.register.budget.exhausted:
		return checker.Unknown
	default:
		return checker.Invalid
	}
}

// String names the reading.
func (rd reading) String() string {
	if rd == official {
		return "as Maelstrom reads it"
	}
	return "as read strictly"
}
