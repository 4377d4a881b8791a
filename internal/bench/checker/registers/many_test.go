package registers

import (
	"fmt"
	"math/rand/v2"
	"runtime"
	"strconv"
	"testing"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/history"
	"maelraft/internal/testkit/short"
)

// registerRun simulates clients of correct, instantaneous registers, so its history is linearizable
// by construction. An unknown operation takes effect at once, much later, or never.
type registerRun struct {
	rand   *rand.Rand
	events int
	done   []*Access
	perKey int // operations before the clients move on to the next key
	// unknown is the share of operations without a known outcome.
	unknown float64

	value string // of the current key, or absent
	key   int
	ops   int
	late  []*Access
}

// play runs the given number of operations on the given number of clients.
func (g *registerRun) play(ops, clients int) {
	type client struct {
		process int
		op      *Access
		applied bool
	}
	all := make([]client, clients)
	for i := range all {
		all[i].process = i
	}
	for busy := 0; ops > 0 || busy > 0; {
		c := &all[g.rand.IntN(clients)]
		switch {
		case c.op == nil && ops > 0:
			c.op, c.applied = g.draw(c.process), false
			g.begin(c.op)
			ops--
			busy++
		case c.op == nil:
		case !c.applied:
			g.apply(c.op)
			c.applied = true
		default:
			if c.op.Op.Outcome == history.Info {
				c.process += clients
			}
			g.end(c.op)
			c.op = nil
			busy--
		}
	}
}

// draw moves on to the next key after perKey operations. Operations on the previous key that are
// still in flight then fail.
func (g *registerRun) draw(process int) *Access {
	if g.ops == g.perKey {
		g.ops, g.value, g.late = 0, absent, nil
		g.key++
	}
	g.ops++
	f, text := Read, ""
	switch {
	case g.rand.IntN(2) == 0:
	case g.rand.IntN(3) == 0:
		f, text = Write, strconv.Itoa(g.rand.IntN(5))
	default:
		f, text = CAS, fmt.Sprintf("[%d,%d]", g.rand.IntN(5), g.rand.IntN(5))
	}
	o := newAccess(f, text, 0)
	o.Key, o.Op.Process = g.key, process
	return o
}

// apply executes an operation. Occasionally it first executes an earlier unknown one.
func (g *registerRun) apply(o *Access) {
	if len(g.late) > 0 && g.rand.IntN(20) == 0 {
		i := g.rand.IntN(len(g.late))
		g.execute(g.late[i])
		g.late = append(g.late[:i], g.late[i+1:]...)
	}
	switch {
	case o.Key != g.key:
		o.Op.Outcome, o.Op.Code = history.Fail, history.Unavailable
	case o.F != Read && g.rand.Float64() < g.unknown:
		if g.rand.IntN(2) == 0 {
			g.late = append(g.late, &Access{Op: &history.Op{}, F: o.F, From: o.From, To: o.To})
		} else if g.rand.IntN(2) == 0 {
			g.execute(o)
		}
		o.Op.Outcome, o.Op.Code = history.Info, history.Timeout
	default:
		g.execute(o)
	}
}

func (g *registerRun) execute(o *Access) {
	o.Op.Outcome, o.Op.Code = history.Fail, history.NotFound
	switch {
	case o.F == Write:
	case g.value == absent:
		return
	case o.F == Read:
		o.Op.Outcome, o.Op.Code, o.To = history.OK, 0, g.value
		return
	case o.F == CAS && o.From != g.value:
		o.Op.Code = history.Precondition
		return
	}
	o.Op.Outcome, o.Op.Code, g.value = history.OK, 0, o.To
}

// bigHistory is a correct history of many operations.
func bigHistory(ops, perKey, clients int, unknown float64) []*Access {
	g := registerRun{rand: rand.New(rand.NewPCG(1, 2)), perKey: perKey, unknown: unknown}
	g.play(ops, clients)
	return g.done
}

// begin and end record the order of events.
func (g *registerRun) begin(o *Access) {
	o.Op.Invoked.Index = g.events
	g.events++
	g.done = append(g.done, o)
}

func (g *registerRun) end(o *Access) {
	o.Op.Returned.Index = g.events
	g.events++
}

// perKey is how many operations a key of lin-kv gets.
const perKey = 2000

// The checker decides a long history, and one with many unknown outcomes if each key has few
// operations.
func TestManyOperations(t *testing.T) {
	for unknown, perKey := range map[float64]int{0.005: perKey, 0.1: 200} {
		r := check(bigHistory(max(short.Runs(20_000), 2*perKey), perKey, 10, unknown))
		if r.Official.Verdict != checker.Valid || r.Strict.Verdict != checker.Valid {
			t.Errorf("%v: %v, %v", unknown, r.Official.Counts, r.Strict.Counts)
		}
	}
}

// BenchmarkCheck measures the checker on correct histories of 100,000 operations, with short and
// long keys and different shares of unknown outcomes.
func BenchmarkCheck(b *testing.B) {
	for _, c := range []struct {
		ops, perKey, clients int
		unknown              float64
	}{
		{100_000, perKey, 10, 0},
		{100_000, perKey, 10, 0.005},
		{100_000, perKey, 50, 0.005},
		{100_000, perKey, 10, 0.05},
		{100_000, 50_000, 10, 0},
		{100_000, 50_000, 10, 0.0002},
	} {
		b.Run(fmt.Sprintf("perKey=%d/clients=%d/unknown=%g", c.perKey, c.clients, c.unknown), func(b *testing.B) {
			ops := bigHistory(c.ops, c.perKey, c.clients, c.unknown)
			b.ReportAllocs()
			for b.Loop() {
				r := check(ops)
				if r.Official.Verdict == checker.Invalid || r.Strict.Verdict == checker.Invalid {
					b.Fatal(r)
				}
				b.ReportMetric(float64(r.Strict.Counts[Undecided]), "undecided-keys")
			}
			var m runtime.MemStats
			runtime.ReadMemStats(&m)
			b.ReportMetric(float64(m.HeapSys)/1e6, "heap-MB")
		})
	}
}
