package systemtest

import (
	"fmt"
	"time"

	"github.com/tidwall/gjson"
)

// This file has the registers of TestLuck that replicate reliably, but isolate poorly.

// stampedRegisters keeps the write with the highest Lamport time for each key.
type stampedRegisters struct {
	*sketch
	clock  int
	values map[int64]any
	stamps map[int64]string
	share  func(update any)
}

func newStampedRegisters(n *sketch, s sender) *stampedRegisters {
	r := &stampedRegisters{
		sketch: n, values: map[int64]any{}, stamps: map[int64]string{}, share: s(n),
	}
	receiveCopies(n, func(src string, writes gjson.Result) {
		for _, w := range writes.Array() {
			r.write(src, int(w.Get("0").Int()), w.Get("1").Int(), w.Get("2").Int())
		}
	})
	return r
}

func (r *stampedRegisters) write(src string, time int, key, value int64) {
	r.clock = max(r.clock, time)
	if stamp := fmt.Sprintf("%09d %s", time, src); stamp >= r.stamps[key] {
		r.values[key], r.stamps[key] = value, stamp
	}
}

// execute applies micro-operations, and sends their writes as one update.
func (r *stampedRegisters) execute(ops []gjson.Result, time func() int) (done []any) {
	var writes []any
	for _, op := range ops {
		f, key := op.Get("0").Str, op.Get("1").Int()
		if f == "w" {
			at, value := time(), op.Get("2").Int()
			r.write(r.id, at, key, value)
			writes = append(writes, []any{at, key, value})
		}
		done = append(done, []any{f, key, r.values[key]})
	}
	if writes != nil {
		r.share(writes)
	}
	return done
}

// commit executes micro-operations with one time.
func (r *stampedRegisters) commit(ops []gjson.Result) []any {
	at := r.clock + 1
	return r.execute(ops, func() int { return at })
}

// dirtyWrites gives each write its own time, so two transactions can each win one key.
func dirtyWrites(s sender) func(*sketch) {
	return func(n *sketch) {
		r := newStampedRegisters(n, s)
		n.on["txn"] = func(m letter) {
			done := r.execute(m.body.Get("txn").Array(), func() int { return r.clock + 1 })
			n.ok(m, fields{"txn": done})
		}
	}
}

// abortedReads aborts one transaction in so many, but keeps its writes.
func abortedReads(period int) func(*sketch) {
	return func(n *sketch) {
		r, count := newStampedRegisters(n, gossiping), 0
		n.on["txn"] = func(m letter) {
			done := r.commit(m.body.Get("txn").Array())
			count++
			if count%period == 0 {
				n.fail(m, 30)
			} else {
				n.ok(m, fields{"txn": done})
			}
		}
	}
}

// intermediateReads lets others read a transaction's first write for 20 ms before it commits.
func intermediateReads(n *sketch) {
	r := newStampedRegisters(n, gossiping)
	uncommitted := map[int64]int64{}
	n.on["txn"] = func(m letter) {
		ops := m.body.Get("txn").Array()
		f, key := ops[0].Get("0").Str, ops[0].Get("1").Int()
		if f == "w" {
			uncommitted[key] = ops[0].Get("2").Int()
			n.after(20*time.Millisecond, func() {
				delete(uncommitted, key)
				n.ok(m, fields{"txn": r.commit(ops)})
			})
			return
		}
		done := r.commit(ops)
		if value, found := uncommitted[key]; found {
			done[0] = []any{f, key, value}
		}
		n.ok(m, fields{"txn": done})
	}
}
