package systemtest

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/tidwall/gjson"

	"maelraft/internal/bench/summary"
	"maelraft/internal/bench/workload/txn"
)

// The nodes of this file resemble those that get advice on logs, services and restarts, but that
// advice would not mend them.

// swapPairs makes a node's polls return [message, offset], with offsets that start at first.
func swapPairs(first int) func(*sketch) {
	return logging(func(l *logNode) {
		l.on["send"] = func(m letter) { l.ok(m, fields{"offset": first + l.store(m)}) }
		l.from = func(requested int) int { return requested - first }
		l.pairs = func(all [][]int) {
			for _, pair := range all {
				pair[0], pair[1] = pair[1], first+pair[0]
			}
		}
	})
}

func TestSwappedPairsAreNamedUnderBothRules(t *testing.T) {
	t.Parallel()
	for _, first := range []int{0, 2, 1000} {
		for _, quirks := range []bool{false, true} {
			o := Flags{NodeCount: 1, KeyCount: 2, MaelstromQuirks: quirks}
			r, _ := mistake{options: o, node: swapPairs(first)}.run(t, "kafka")
			f := summary.FirstFinding(r.Result)
			if !strings.Contains(f.Advice, "[offset, message]") {
				t.Errorf("offsets from %d, quirks %t: %+v", first, quirks, f)
			}
		}
	}
}

// listing returns a kafka node that lists an offset for each key.
func listing(offset func(l *logNode, key string) any) func(*sketch) {
	return logging(func(l *logNode) {
		l.on["list_committed_offsets"] = func(m letter) {
			listed := fields{}
			for _, key := range m.body.Get("keys").Array() {
				listed[key.Str] = offset(l, key.Str)
			}
			l.ok(m, fields{"offsets": listed})
		}
	})
}

// rewriting reads a key of a service and then writes it, without a cas.
func (n *sketch) rewriting(service string, key any, change func(old letter) any, then func()) {
	n.call(service, "read", fields{"key": key}, func(old letter) {
		n.call(service, "write", fields{"key": key, "value": change(old)}, func(letter) { then() })
	})
}

func TestNoUselessAdviceOnLogs(t *testing.T) {
	one := Flags{NodeCount: 1, KeyCount: 2, Rate: 200}
	sparse := Flags{NodeCount: 1, KeyCount: 40}
	testAdvice(t, "kafka", []mistake{
		{
			name: "offsets equal messages, and one is lost", options: one,
			node: logging(func(l *logNode) {
				l.on["send"] = func(m letter) { l.ok(m, fields{"offset": l.store(m) + 1}) }
				l.from = func(requested int) int { return max(requested-1, 3) }
				l.pairs = func(all [][]int) {
					for _, pair := range all {
						pair[0]++
					}
				}
			}),
			mendedNode: logsAtLeader,
			evidence:   `never polled|missing|skipped`,
		},
		{
			name: "send counts from 2", options: one,
			node: logging(func(l *logNode) {
				l.on["send"] = func(m letter) { l.ok(m, fields{"offset": l.store(m) + 2}) }
			}),
			mendedNode: logsAtLeader,
			evidence:   `poll_ok`,
		},
		{
			name: "lists 0 for every key", options: sparse,
			node: listing(func(*logNode, string) any { return 0 }), mendedNode: logsAtLeader,
			evidence: `no client committed`,
		},
		{
			name: "lists -1", options: sparse,
			node: listing(func(l *logNode, key string) any {
				return cmp.Or(l.committed[key], any(-1))
			}),
			mendedNode: logsAtLeader,
			evidence:   `lists offset -1`,
		},
		{
			name: "lists the length", options: sparse,
			node: listing(func(l *logNode, key string) any {
				return len(l.logs[key])
			}),
			mendedNode: logsAtLeader,
			evidence:   `no client committed`,
		},
		{
			name: "gossip is ignored", options: one.With(Flags{NodeCount: 2}),
			node: logging(func(l *logNode) {
				l.atLeader("send", "poll")
				l.every(time.Second, func() { l.tellPeers("gossip", fields{"seen": l.committed}) })
			}),
			mendedNode: logsAtLeader,
			evidence:   `commit_offsets_ok`,
		},
	})
}

// The node drops a message, while its commits overwrite each other.
func TestOverwrittenCommitDoesNotExplainASend(t *testing.T) {
	o := Flags{
		NodeCount: 1, KeyCount: 1, MaxWritesPerKey: 1000, Rate: 200, Concurrency: "20",
		Latency: 50, TimeLimit: 4,
	}
	testAdvice(t, "kafka", []mistake{
		{
			name: "dropped message", options: o,
			node: logging(func(l *logNode) {
				send, commit := l.on["send"], l.on["commit_offsets"]
				l.on["send"] = func(m letter) {
					if m.int("msg") != 50 {
						send(m)
						return
					}
					l.after(3*time.Second, func() { l.ok(m, fields{"offset": 5000}) })
				}
				l.on["commit_offsets"] = func(m letter) {
					next := func(old letter) any { return old.int("value") + 1 }
					l.rewriting("lin-kv", "commits", next, func() { commit(m) })
				}
			}),
			mendedNode: logsAtLeader,
			evidence:   `send_ok`,
		},
	})
}

// stepwise returns a node that reads a register from a service for each micro-operation, and then
// stores it if that is a write. place names the service's key for a register.
func stepwise(service string, place func(register int) string) func(*sketch) {
	return func(n *sketch) {
		var step func(m letter, todo []gjson.Result, done []any)
		step = func(m letter, todo []gjson.Result, done []any) {
			if len(todo) == 0 {
				n.ok(m, fields{"txn": done})
				return
			}
			op, register := todo[0], todo[0].Get("1")
			key := place(int(register.Int()))
			n.call(service, "read", fields{"key": key}, func(got letter) {
				state, _ := got.body.Get("value").Value().(fields)
				if op.Get("0").Str == "r" {
					step(m, todo[1:], append(done, []any{"r", register.Int(), state[register.Raw]}))
					return
				}
				if state == nil {
					state = fields{}
				}
				state[register.Raw] = op.Get("2").Int()
				n.call(service, "write", fields{"key": key, "value": state}, func(letter) {
					step(m, todo[1:], append(done, op.Value()))
				})
			})
		}
		n.on["txn"] = func(m letter) { step(m, m.body.Get("txn").Array(), nil) }
	}
}

func TestNoUselessAdviceOnTransactions(t *testing.T) {
	o := Flags{NodeCount: 2, KeyCount: 2, Rate: 200, Concurrency: "4n"}
	weak := o.With(Flags{ConsistencyModels: "read-committed"})
	ownKey := func(register int) string { return fmt.Sprint(register) }
	root := func(int) string { return "root" }
	testAdvice(t, "txn-rw-register", []mistake{
		{
			name: "dirty reads", options: weak,
			node: stepwise("lin-kv", ownKey), mendedNode: keptInLinKV,
			evidence: `txn_ok`,
		},
		{
			name: "key by key", options: o,
			node: stepwise("lin-kv", ownKey), mendedNode: keptInLinKV,
			evidence: `txn_ok`,
		},
		{
			name: "key by key in seq-kv", options: o,
			node: stepwise("seq-kv", ownKey), mendedNode: keptInLinKV,
			evidence: `txn_ok`,
		},
		{
			name: "one key, step by step", options: o,
			node: stepwise("lin-kv", root), mendedNode: keptInLinKV,
			evidence: `txn_ok`,
		},
	})
}

// resending returns a node that sends each of its transactions every second. If it orders them,
// the highest value of a key wins, like a timestamp; otherwise the last to arrive does.
func resending(orders bool) func(*sketch) {
	return func(n *sketch) {
		l, seen := lists{}, map[string]bool{}
		apply := func(txn []gjson.Result) [][]any {
			done := l.execute(txn, l, true)
			for _, list := range l {
				if orders {
					slices.Sort(list)
				}
			}
			return done
		}
		n.on["copy"] = func(m letter) {
			if txn := m.body.Get("txn"); !seen[txn.Raw] {
				seen[txn.Raw] = true
				apply(txn.Array())
			}
		}
		n.on["txn"] = func(m letter) {
			txn := m.body.Get("txn").Array()
			shareWhole(n, txn)
			n.every(time.Second, func() { shareWhole(n, txn) })
			n.ok(m, fields{"txn": apply(txn)})
		}
	}
}

// This is why the advice to resend a write also asks for an order.
func TestResentWritesNeedAnOrder(t *testing.T) {
	t.Parallel()
	o := cutOften.With(Flags{
		NodeCount: 2, KeyCount: 2, Rate: 20, MaxTxnLength: 1, MaxWritesPerKey: 4,
		ConsistencyModels: "read-uncommitted", Seed: 1,
	})
	r, _ := mistake{options: o, node: replicated(true, shareWhole)}.run(t, "txn-rw-register")
	if advice := summary.FirstFinding(r.Result).Advice; !strings.Contains(advice, "in one order") {
		t.Errorf("the advice is %q", advice)
	}
	for _, orders := range []bool{false, true} {
		r, _ := mistake{options: o, node: resending(orders)}.run(t, "txn-rw-register")
		if disagree := r.Checked.Strict.Counts[txn.Disagree] > 0; disagree == orders {
			t.Errorf("with an order: %t, but the reasons are %q", orders, r.Reasons)
		}
	}
}

func TestNoUselessAdviceOnRegisters(t *testing.T) {
	o := Flags{NodeCount: 1, Rate: 200, MaelstromQuirks: true}
	testAdvice(t, "lin-kv", []mistake{
		{
			name: "compares, with another error", options: o,
			node: func(n *sketch) {
				values := map[int]int{}
				n.on["write"] = func(m letter) {
					values[m.int("key")] = m.int("value")
					n.ok(m, nil)
				}
				n.on["read"] = func(m letter) { n.fail(m, 11) }
				n.on["cas"] = func(m letter) { // it forgets to store the new value
					if value, exists := values[m.int("key")]; exists && value == m.int("from") {
						n.ok(m, nil)
					} else {
						n.fail(m, 20)
					}
				}
			},
			mendedNode: forgetful["lin-kv"],
			evidence:   `cas_ok`,
		},
	})
}

func TestStaleReadAndPlainWriteGetBothRemedies(t *testing.T) {
	o := Flags{NodeCount: 3, Rate: 200, Concurrency: "4n", Seed: 1}
	testAdvice(t, "lin-kv", []mistake{
		{
			name: "cas in two steps", options: o,
			node: casInTwoSteps("seq-kv"), mendedNode: viaService("lin-kv"),
			rule: "staleService", advice: `in lin-kv, update it with cas`, evidence: `\(stale\)`,
		},
	})
}
