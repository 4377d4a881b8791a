// Package registers says whether reads, writes and compare-and-sets of registers can have happened
// one after the other, each between its start and its end: whether they are linearizable.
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
	// limit is how long the checker may think about one reading.
	limit = 60 * time.Second
	// partOps is how many operations a part of a long history has. A search in n operations
	// remembers up to n*n/8 bytes if they are possible, and many times that if they are not, so
	// small parts are found to be impossible where the whole is not.
	partOps = 200
	// partLimit is how long the checker may think about one part.
	partLimit = time.Second
)

// Function is what an access does.
type Function int

// The functions of registers.
const (
	Read Function = iota
	Write
	CAS // compare and set
)

// Access is an operation on one register. Its values are JSON in one spelling for each value.
type Access struct {
	Op       *history.Op
	Key      int
	F        Function
	From, To string // what a read returned or a write wrote is in To
}

// Null is the value that is none.
const Null = "null"

// reading is a way of understanding a history.
type reading int

const (
	// official is Maelstrom's: refused operations say nothing, a null read is
	// always fine.
	official reading = iota
	// strict takes "no such key" and "value differs" as observations of the
	// state and a null read as wrong.
	strict
)

// Anomalies that are found.
const (
	NotLinearizable = "not-linearizable"
	Undecided       = "undecided"
)

// Check judges registers, one per key, under both readings. It takes at most a minute for each.
func Check(accesses []Access) checker.Result {
	byKey := map[int][]*Access{}
	for i := range accesses {
		a := &accesses[i]
		byKey[a.Key] = append(byKey[a.Key], a)
	}
	return checker.Result{Official: checkKeys(byKey, official), Strict: checkKeys(byKey, strict)}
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
		switch {
		case v == checker.Unknown:
			r.Doubt(Undecided, "key %d: the checker ran out of time or memory", keys[i])
		case v == checker.Invalid && r.Counts[NotLinearizable] == 0:
			r.Add(explain(keys[i], byKey[keys[i]], rd)) // one is enough to read
		case v == checker.Invalid:
			r.Report(NotLinearizable, nil, "key %d is not linearizable either", keys[i])
		}
	}
	return r
}

// checkKey judges one key. If the search in the whole gives up, one in parts
// may still find that a part is impossible; time is kept back for that.
func checkKey(ops []*Access, rd reading, deadline time.Time) checker.Verdict {
	v := whole(ops, rd).check(time.Until(deadline) * 3 / 4)
	if v == checker.Unknown {
		if _, found := impossiblePart(ops, rd, partOps, deadline); found {
			return checker.Invalid
		}
	}
	return v
}

// part is what happened between two event indices, from an initial value on.
type part struct {
	initial    string
	start, end int
}

// everything is the part that is the whole.
var everything = part{initial: absent, start: -1, end: math.MaxInt}

// impossiblePart looks for a part of size operations that is impossible
// whatever the value was before, by halves of that size. Operations are in
// order of invocation. A history that is not much longer has no parts.
func impossiblePart(ops []*Access, rd reading, size int, deadline time.Time) (part, bool) {
	for first := 0; len(ops) > 2*size && first < len(ops) && time.Now().Before(deadline); first += size / 2 {
		w := everything
		if first > 0 {
			w.initial, w.start = anyValue, ops[first].Op.Invoked.Index
		}
		if first+size < len(ops) {
			w.end = ops[first+size].Op.Invoked.Index
		}
		if w.pose(ops, rd).check(min(partLimit, time.Until(deadline))) == checker.Invalid {
			return w, true
		}
	}
	return everything, false
}

// problem is one key's history, or a part of it, ready for porcupine.
type problem struct {
	known    []porcupine.Operation
	register *register
	unknown  []*Access // behind register.kinds
	tooMany  bool      // more unknown operations of one kind than the model counts
}

// whole poses the problem of a complete history of one key.
func whole(ops []*Access, rd reading) *problem { return everything.pose(ops, rd) }

// pose poses the problem of a part of a history.
// What had not returned by the end, or had begun before the start, has an
// unknown outcome there; what is outside is left out. Both only widen what is
// allowed, so a part that is impossible makes the whole impossible.
func (w part) pose(ops []*Access, rd reading) *problem {
	p := &problem{register: &register{initial: w.initial}}
	kinds := map[maybe]int{}
	for _, o := range ops {
		switch {
		case o.Op.Invoked.Index > w.end:
		case o.Op.Outcome == history.Info || o.Op.Returned.Index > w.end || (o.Op.Invoked.Index < w.start && o.Op.Returned.Index >= w.start):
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
		ClientId: o.Op.Process, Input: step{act: act, from: from, to: to, invoked: o.Op.Invoked.Index, returned: o.Op.Returned.Index, access: o},
		Call: int64(o.Op.Invoked.Index), Return: int64(o.Op.Returned.Index),
	})
}

// observation says what an operation with a known outcome tells.
func observation(o *Access, rd reading) (act action, from, to string) {
	switch {
	case o.Op.Outcome != history.OK:
		return refusal(o, rd), o.From, ""
	case o.F == Write:
		return actWrite, "", o.To
	case o.F == CAS:
		return actCAS, o.From, o.To
	case o.To != Null:
		return actRead, "", o.To
	case rd == strict:
		return actForbidden, "", ""
	default:
		return actNothing, "", ""
	}
}

// refusal says what an operation tells that did not happen.
func refusal(o *Access, rd reading) action {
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
func (p *problem) addUnknown(o *Access, kinds map[maybe]int) {
	m := maybe{from: anyValue, to: o.To}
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

// check asks porcupine. A search that runs out of time or memory is checker.Unknown.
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
