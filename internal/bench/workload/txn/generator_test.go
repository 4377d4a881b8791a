package txn_test

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"time"

	"maelraft/internal/bench/checker/isolation"
	"maelraft/internal/bench/history"
)

// generator draws an execution that satisfies some axioms, and then may damage its results.
type generator struct {
	execution
	draws *rand.Rand
	count int // of the writes
}

// drawSample draws a history near the boundary of a model: it obeys most of the axioms.
func drawSample(draws *rand.Rand, model axioms, registers bool) *sample {
	s := &sample{registers: registers, keys: 1 + draws.IntN(3)}
	g := &generator{sample: s, sees: map[*transaction]set{}, draws: draws}
	g.axioms = g.weaken(model)
	for range 2 + draws.IntN(4) {
		g.add(history.Load, g.request())
	}
	g.schedule()
	for _, t := range s.all {
		hasCommitted := isAcknowledged(t) || t.Outcome == history.Info && g.oneIn(2)
		if g.run(t); hasCommitted {
			g.order = append(g.order, t)
		}
	}
	if g.oneIn(2) {
		g.addFinals()
	}
	g.number()
	for g.oneIn(2) {
		g.damage()
	}
	return s
}

func (g *generator) oneIn(n int) bool { return g.draws.IntN(n) == 0 }

// weaken returns the axioms of a model, or of a slightly weaker one.
func (g *generator) weaken(model axioms) axioms {
	for _, steps := range [][]axioms{
		{total, prefix, transitive, atomic, monotonic}, {noConflict, cursor}, {realtime, session},
	} {
		for _, axiom := range steps {
			if model.has(axiom) && g.oneIn(2) {
				break
			}
			model &^= axiom
		}
	}
	return model
}

func (g *generator) request() (ops []isolation.MicroOp) {
	write := isolation.Append
	if g.registers {
		write = isolation.Write
	}
	// The first transactions mostly write and the last mostly read, which makes long chains.
	reads := 1 + min(len(g.all), 3)
	for range 1 + g.draws.IntN(4) {
		m := isolation.MicroOp{F: isolation.Read, Key: g.draws.IntN(g.keys)}
		if g.draws.IntN(5) >= reads {
			g.count++
			m.F, m.Value = write, g.count
		}
		ops = append(ops, m)
	}
	return ops
}

func (g *generator) add(phase history.Phase, ops []isolation.MicroOp) *transaction {
	t := &transaction{bit: 1 << len(g.all), ops: ops}
	t.Phase, t.Outcome, t.Process = phase, history.OK, len(g.all)
	t.Node = []string{"n0", "n1"}[len(g.all)%2]
	g.all = append(g.all, t)
	return t
}

// schedule gives each transaction a time span, an outcome and a client. The last one succeeds,
// because a history without a commit has no verdict.
func (g *generator) schedule() {
	for i, t := range g.all {
		at := time.Duration(i+3) * 10 * time.Millisecond
		if !g.has(realtime) && g.oneIn(3) {
			at = time.Duration(3+g.draws.IntN(5)) * 10 * time.Millisecond
		}
		spread := func() time.Duration { return time.Duration(1 + g.draws.Int64N(12e6)) }
		t.Invoked.Time, t.Returned.Time = at-spread(), at+spread()
		if i < len(g.all)-1 && g.oneIn(4) {
			t.Outcome = []history.Outcome{history.Info, history.Info, history.Fail}[g.draws.IntN(3)]
		}
		if t.Outcome == history.Info && g.oneIn(2) { // it takes effect after the timeout
			t.Invoked.Time, t.Returned.Time = spread(), 12*time.Millisecond+spread()
		}
	}
	g.number()
	byTime := slices.SortedFunc(slices.Values(g.all), func(a, b *transaction) int {
		return a.Invoked.Index - b.Invoked.Index
	})
	var last []*transaction // of each client
	for _, t := range byTime {
		idle := slices.IndexFunc(last, func(u *transaction) bool {
			isFree := u.Outcome != history.Info && u.Returned.Index < t.Invoked.Index
			return isFree && (u.bit < t.bit || !g.has(session))
		})
		if idle < 0 || g.oneIn(4) {
			last = append(last, t)
			continue
		}
		t.Process, last[idle] = last[idle].Process, t
	}
}

// number gives the events their indexes.
func (g *generator) number() {
	var events []*history.Moment
	for _, t := range g.all {
		events = append(events, &t.Invoked, &t.Returned)
	}
	slices.SortStableFunc(events, func(a, b *history.Moment) int {
		return cmp.Compare(a.Time, b.Time)
	})
	for i, event := range events {
		event.Index = i
	}
}

// run lets a transaction see random others, as far as the axioms allow.
func (g *generator) run(t *transaction) {
	everything := setOf(g.order)
	visible := g.pick(slices.Collect(everything.subsets()), func(s set) bool { return g.maySee(t, s) })
	g.sees[t] = visible
	for at, m := range t.ops {
		if m.F != isolation.Read {
			continue
		}
		visible = g.pick(g.choices(visible), func(s set) bool {
			_, possible := g.read(t, at, s)
			return possible
		})
		got, _ := g.read(t, at, visible)
		g.setResult(&t.ops[at], got)
	}
}

// pick returns one of the allowed sets, or all transactions if none is allowed.
func (g *generator) pick(all []set, isAllowed func(set) bool) set {
	all = slices.DeleteFunc(all, func(s set) bool { return !isAllowed(s) })
	if len(all) == 0 {
		return setOf(g.order)
	}
	return all[g.draws.IntN(len(all))]
}

func (g *generator) setResult(m *isolation.MicroOp, content []int) {
	switch {
	case len(content) == 0 && (g.registers || g.oneIn(2)):
		m.Value = nil
	case g.registers:
		m.Value = content[len(content)-1]
	default:
		m.Value = append([]int{}, content...)
	}
}

// addFinals adds a final read at each node. Transactions of unknown outcome that have not committed
// may do so between the two.
func (g *generator) addFinals() {
	g.staggered = g.oneIn(2)
	at := 10 * time.Second
	for range 2 {
		t := g.add(history.Final, make([]isolation.MicroOp, g.keys))
		t.Invoked.Time, t.Returned.Time = at, at+time.Millisecond
		for key := range t.ops {
			t.ops[key] = isolation.MicroOp{F: isolation.Read, Key: key}
			g.setResult(&t.ops[key], g.content(key, setOf(g.order)))
		}
		g.finals = append(g.finals, t)
		if g.staggered {
			at += 5 * time.Second
		}
		for _, late := range g.all {
			if late.Outcome == history.Info && !slices.Contains(g.order, late) && g.oneIn(2) {
				g.order = append(g.order, late)
			}
		}
	}
}

// damage changes the outcome of a transaction, or the result of a read.
func (g *generator) damage() {
	n := g.draws.IntN(len(g.all))
	t := g.all[n]
	m := &t.ops[g.draws.IntN(len(t.ops))]
	if m.F != isolation.Read {
		if n < len(g.all)-len(g.finals)-1 {
			t.Outcome = history.Fail
		}
		return
	}
	got := slices.Clone(values(*m))
	switch i := g.draws.IntN(len(got) + 1); g.draws.IntN(4) {
	case 0:
		got = got[:i]
	case 1:
		got = slices.Delete(got, max(i-1, 0), i)
	case 2:
		g.draws.Shuffle(len(got), func(i, j int) { got[i], got[j] = got[j], got[i] })
	default:
		got = slices.Insert(got, i, g.anyValue(m.Key))
	}
	g.setResult(m, got)
	if t.Phase == history.Final && g.oneIn(2) { // the nodes agree on the wrong value
		for _, final := range g.finals {
			g.setResult(&final.ops[m.Key], got)
		}
	}
}

// anyValue returns a value of a key, or rarely one that no transaction writes.
func (g *generator) anyValue(key int) int {
	all := g.written(key)
	if len(all) == 0 || g.oneIn(10) {
		return 0
	}
	return all[g.draws.IntN(len(all))]
}
