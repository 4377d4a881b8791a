package systemtest

import (
	"cmp"
	"strings"
	"testing"
	"time"

	"github.com/tidwall/gjson"

	"maelraft/internal/bench/summary"
)

// promptly sends each update at once, and again until it is acknowledged.
var promptly = withRetries(func(int) (time.Duration, bool) { return time.Second, true })

// orderedRegisters gives each transaction one Lamport time.
func orderedRegisters(n *sketch) {
	r := newStampedRegisters(n, promptly)
	n.on["txn"] = func(m letter) { n.ok(m, fields{"txn": r.commit(m.body.Get("txn").Array())}) }
}

// sharedState is like orderedRegisters, but sends all its registers periodically. A kill of n1
// loses the writes of seconds.
func sharedState(n *sketch) {
	r := newStampedRegisters(n, func(*sketch) func(any) { return func(any) {} })
	n.on["txn"] = func(m letter) { n.ok(m, fields{"txn": r.commit(m.body.Get("txn").Array())}) }
	period := map[string]time.Duration{"n0": 50 * time.Millisecond, "n1": 5 * time.Second}
	n.every(period[n.id], func() {
		n.tellPeers("state", fields{"values": r.values, "stamps": r.stamps})
	})
	n.on["state"] = func(m letter) {
		for key, value := range m.body.Get("values").Map() {
			at, src, _ := strings.Cut(m.body.Get("stamps."+key).Str, " ")
			r.write(src, int(gjson.Parse(at).Int()), gjson.Parse(key).Int(), value.Int())
		}
	}
}

// countedRegisters gives each transaction one time, which only counts the node's own transactions.
func countedRegisters(n *sketch) {
	r, count := newStampedRegisters(n, promptly), 0
	n.on["txn"] = func(m letter) {
		count++
		var done []any
		own := map[int64]any{} // a write that loses is still read by its own transaction
		for _, op := range m.body.Get("txn").Array() {
			f, key := op.Get("0").Str, op.Get("1").Int()
			if f == "w" {
				own[key] = op.Get("2").Int()
			} else if own[key] == nil {
				done = append(done, []any{f, key, r.values[key]})
				continue
			}
			done = append(done, []any{f, key, own[key]})
		}
		r.execute(m.body.Get("txn").Array(), func() int { return count })
		n.ok(m, fields{"txn": done})
	}
}

// registerStore reads a register if value is nil, and otherwise writes it.
type registerStore func(key int64, value any, then func(value any))

// interleaving runs the steps of its transactions one by one, without a lock.
func interleaving(open func(*sketch) registerStore) func(*sketch) {
	return func(n *sketch) {
		access := open(n)
		n.on["txn"] = func(m letter) {
			todo, own := m.body.Get("txn").Array(), map[int64]any{}
			var done []any
			var step func()
			step = func() {
				if len(done) == len(todo) {
					n.ok(m, fields{"txn": done})
					return
				}
				op := todo[len(done)]
				key, value := op.Get("1").Int(), op.Get("2").Value()
				if value != nil {
					own[key] = value
				}
				access(key, value, func(got any) {
					done = append(done, []any{op.Get("0").Str, key, cmp.Or(own[key], got)})
					step()
				})
			}
			step()
		}
	}
}

func slowMemory(n *sketch) registerStore {
	values := map[int64]any{}
	return func(key int64, value any, then func(any)) {
		values[key] = cmp.Or(value, values[key])
		got := values[key]
		n.after(time.Millisecond, func() { then(got) })
	}
}

// keysOfLinKV also greets the peers, so that their silence is no evidence.
func keysOfLinKV(n *sketch) registerStore {
	n.after(time.Millisecond, func() { n.tellPeers("hello", nil) })
	return func(key int64, value any, then func(any)) {
		kind, body := "read", fields{"key": key}
		if value != nil {
			kind, body["value"] = "write", value
		}
		n.call("lin-kv", kind, body, func(reply letter) { then(reply.body.Get("value").Value()) })
	}
}

// atPrimary makes n0 the node, and lets the others forward their transactions to it.
func atPrimary(node func(*sketch)) func(*sketch) {
	return func(n *sketch) {
		if node(n); n.id != "n0" {
			n.on["txn"] = func(m letter) { n.relay(m, "n0") }
		}
	}
}

// dirtyWritesTest returns the flags that challenge 6b sets for its last test.
func dirtyWritesTest(t *testing.T) Flags {
	all := testsOf(t, "6b", toyOptions(t, 1))
	o := all[len(all)-1]
	return Flags{
		Workload: o.Workload, ConsistencyModels: o.ConsistencyModels, NodeCount: o.NodeCount,
		MaxTxnLength: o.MaxTxnLength, MaxWritesPerKey: o.MaxWritesPerKey,
		Latency: o.Latency, Rate: o.Rate,
	}
}

func TestAdviceOnTimestamps(t *testing.T) {
	o := dirtyWritesTest(t).With(Flags{TimeLimit: 1, Seed: 1})
	blind := Flags{MaxWritesPerKey: 2, KeyCount: 4}
	const remedy = `all writes of a transaction one timestamp.*Lamport`
	testAdvice(t, "txn-rw-register", []mistake{
		{
			name: "counts its own transactions", options: o,
			node: countedRegisters, mendedNode: orderedRegisters,
			rule: "writesUnordered", advice: `^n\d overwrote a value that it had read.*` + remedy,
		},
		{
			name: "a time for each write", options: o.With(blind),
			node: dirtyWrites(promptly), mendedNode: orderedRegisters,
			rule: "writesUnordered", advice: `^No order of whole transactions.*` + remedy,
		},
	})
}

// Each node has G0 or cyclic-versions, but timestamps are not what it lacks.
func TestNoAdviceOnTimestamps(t *testing.T) {
	o := dirtyWritesTest(t).With(Flags{TimeLimit: 1, Seed: 1})
	alone := o.With(Flags{NodeCount: 1})
	all := []mistake{
		{name: "one node", options: alone, node: interleaving(slowMemory)},
		{name: "forwards to a primary", options: o, node: atPrimary(interleaving(slowMemory))},
		{name: "in a service", options: o, node: interleaving(keysOfLinKV)},
		{
			name: "real time", node: orderedRegisters,
			options: o.With(Flags{ConsistencyModels: "strong-read-uncommitted"}),
		},
		{
			name: "forgets in a restart", node: sharedState,
			options: o.With(Flags{
				NemesisPlan: writePlan(t, "3.9s 4s kill n1\n"), TimeLimit: 4,
				Rate: 20, KeyCount: 3, MaxWritesPerKey: 16,
			}),
		},
	}
	t.Parallel()
	for _, m := range all {
		t.Run(m.name, func(t *testing.T) {
			t.Parallel()
			r, _ := m.run(t, "txn-rw-register")
			if !matches(`G0|cyclic-versions`, strings.Join(r.Checked.Strict.Kinds(), " ")) {
				t.Errorf("the mistake has another effect: %q", r.Reasons)
			}
			lacks("Lamport")(t, summary.FirstFinding(r.Result))
		})
	}
}
