package systemtest

import (
	"maps"
	"testing"
	"time"

	"github.com/tidwall/gjson"
)

// viaService returns a node of lin-kv that passes each request to a service.
func viaService(service string) func(*sketch) {
	return func(n *sketch) {
		for _, kind := range []string{"read", "write", "cas"} {
			n.on[kind] = func(m letter) { n.relay(m, service) }
		}
	}
}

// ownRegisters makes a node serve lin-kv from its memory, and call changed after each update.
func ownRegisters(n *sketch, changed func(update fields)) {
	values := inMemory(n, "registers", map[int]int{})
	set := func(m letter, value int) {
		values[m.int("key")] = value
		changed(fields{"key": m.int("key"), "value": value})
		n.ok(m, nil)
	}
	n.on["copy"] = func(m letter) { values[m.int("key")] = m.int("value") }
	n.on["write"] = func(m letter) { set(m, m.int("value")) }
	for _, kind := range []string{"read", "cas"} {
		n.on[kind] = func(m letter) {
			switch value, exists := values[m.int("key")]; {
			case !exists:
				n.fail(m, 20)
			case kind == "read":
				n.ok(m, fields{"value": value})
			case value != m.int("from"):
				n.fail(m, 22)
			default:
				set(m, m.int("to"))
			}
		}
	}
}

// casInTwoSteps is viaService for a node whose cas is a read and a plain write.
func casInTwoSteps(service string) func(*sketch) {
	return func(n *sketch) {
		viaService(service)(n)
		n.on["cas"] = func(m letter) {
			n.call(service, "read", fields{"key": m.int("key")}, func(got letter) {
				switch {
				case got.failed():
					n.fail(m, 20)
				case got.int("value") != m.int("from"):
					n.fail(m, 22)
				default:
					n.call(service, "write", fields{"key": m.int("key"), "value": m.int("to")},
						func(letter) { n.ok(m, nil) })
				}
			})
		}
	}
}

func TestAdviceOnRegisters(t *testing.T) {
	busy := Flags{Rate: 200, Concurrency: "2n"}
	overlapping := Flags{Rate: 100, Concurrency: "10n", Latency: 30}
	testAdvice(t, "lin-kv", []mistake{
		{
			name: "seq-kv", options: busy,
			node: viaService("seq-kv"), mendedNode: viaService("lin-kv"),
			rule: "staleService", advice: `Keep this key in lin-kv`, evidence: `\(stale\)`,
		},
		{
			name: "cas in two steps", options: overlapping,
			node: casInTwoSteps("lin-kv"), mendedNode: viaService("lin-kv"),
			evidence: `cas: from(?s:.*)lin-kv  read(?s:.*)lin-kv  write(?s:.*)cas_ok`,
		},
		{
			name: "cas without comparison",
			node: func(n *sketch) {
				viaService("lin-kv")(n)
				n.on["cas"] = func(m letter) {
					n.call("lin-kv", "write", fields{"key": m.int("key"), "value": m.int("to")},
						func(letter) { n.ok(m, nil) })
				}
			},
			mendedNode: viaService("lin-kv"),
			rule:       "casNeverFails", advice: `must compare.*in one atomic step`,
			evidence: `none failed with error 22`,
		},
		{
			name: "asynchronous copies", options: busy,
			node: func(n *sketch) {
				ownRegisters(n, func(update fields) { n.tellPeers("copy", update) })
			},
			mendedNode: viaService("lin-kv"),
			evidence:   `copy: key.*\n.*-> c\d+  \w+_ok`,
		},
		{
			name: "local reads", options: busy,
			node: func(n *sketch) {
				ownRegisters(n, func(update fields) {
					n.after(50*time.Millisecond, func() { n.tellPeers("copy", update) })
				})
				n.atLeader("write", "cas")
			},
			mendedNode: viaService("lin-kv"),
			evidence:   `read: key \d+\n.*n\d -> c\d+`,
		},
		{
			name: "a primary with a race", options: busy,
			node: func(n *sketch) {
				ownRegisters(n, func(fields) {})
				n.on["write"] = func(m letter) {
					n.ok(m, nil)
					n.after(30*time.Millisecond, func() { n.on["copy"](m) })
				}
				n.atLeader("read", "write", "cas")
			},
			mendedNode: viaService("lin-kv"),
			evidence:   `key 0`,
		},
		{
			name: "definite error after forwarding", options: busy,
			node: func(n *sketch) {
				viaService("lin-kv")(n)
				n.on["write"] = func(m letter) {
					if m.int("msg_id")%3 > 0 {
						n.relay(m, "lin-kv")
						return
					}
					n.call("lin-kv", "write", payloadOf(m), nil)
					n.fail(m, 11)
				}
			},
			mendedNode: viaService("lin-kv"),
			evidence:   `=> write_ok(?s:.*)code 11`,
		},
		{
			name: "no disk", options: killedOften.With(Flags{NodeCount: 1}),
			node: func(n *sketch) {
				ownRegisters(n, func(fields) {})
			},
			mendedOptions: withDirectory,
			rule:          "forgottenInRestart", advice: `does not survive a restart`,
			evidence: `the bench killed n0`,
		},
		{
			name: "local",
			node: forgetful["lin-kv"], mendedNode: viaService("lin-kv"),
			rule: "keptLocally", advice: reachOthers, evidence: `sent no message`,
		},
		{
			name: "cas in memory without comparison", options: Flags{NodeCount: 1},
			node: func(n *sketch) {
				ownRegisters(n, func(fields) {})
				write := n.on["write"]
				n.on["cas"] = func(m letter) {
					m.body = m.body.Get(`{type,msg_id,key,"value":to}`)
					write(m)
				}
			},
			mendedNode: forgetful["lin-kv"],
			rule:       "casNeverFails", advice: `must compare`,
		},
	})
}

// lists is the state of a node of either transactional workload: a register is its list's last
// element.
type lists map[int][]int

// execute runs the micro-operations of a transaction on l, and reads from the state seen.
func (l lists) execute(micro []gjson.Result, seen lists, registers bool) (done [][]any) {
	for _, op := range micro {
		f, key := op.Get("0").Str, int(op.Get("1").Int())
		var value any = op.Get("2").Value()
		switch list := seen[key]; {
		case f != "r":
			l[key] = append(l[key][:len(l[key]):len(l[key])], int(op.Get("2").Int()))
		case len(list) > 0 && registers:
			value = list[len(list)-1]
		case len(list) > 0:
			value = list
		}
		done = append(done, []any{f, key, value})
	}
	return done
}

// statelessTxns returns a node that runs each transaction on an empty state.
func statelessTxns(registers bool) func(*sketch) {
	return func(n *sketch) {
		n.on["txn"] = func(m letter) {
			l := lists{}
			n.ok(m, fields{"txn": l.execute(m.body.Get("txn").Array(), l, registers)})
		}
	}
}

// replicated returns a node that runs transactions on its own copy, and then calls share.
func replicated(registers bool, share func(n *sketch, txn []gjson.Result)) func(*sketch) {
	return func(n *sketch) {
		l := inMemory(n, "lists", lists{})
		n.on["copy"] = func(m letter) { l.execute(m.body.Get("txn").Array(), l, registers) }
		n.on["txn"] = func(m letter) {
			txn := m.body.Get("txn").Array()
			done := l.execute(txn, l, registers)
			share(n, txn)
			n.ok(m, fields{"txn": done})
		}
	}
}

func shareWhole(n *sketch, txn []gjson.Result) {
	var all []any
	for _, op := range txn {
		all = append(all, op.Value())
	}
	n.tellPeers("copy", fields{"txn": all})
}

// keyByKey is a node that keeps each list in a key of lin-kv, and updates each with cas.
func keyByKey(n *sketch) {
	var step func(m letter, todo []gjson.Result, done [][]any)
	step = func(m letter, todo []gjson.Result, done [][]any) {
		if len(todo) == 0 {
			n.ok(m, fields{"txn": done})
			return
		}
		key := int(todo[0].Get("1").Int())
		n.call("lin-kv", "read", fields{"key": key}, func(got letter) {
			l := lists{key: got.ints("value")}
			result := append(done[:len(done):len(done)], l.execute(todo[:1], l, false)...)
			if todo[0].Get("0").Str == "r" {
				step(m, todo[1:], result)
				return
			}
			cas := fields{
				"key":                  key,
				"from":                 got.ints("value"),
				"to":                   l[key],
				"create_if_not_exists": true,
			}
			n.call("lin-kv", "cas", cas, func(reply letter) {
				if reply.failed() {
					step(m, todo, done)
				} else {
					step(m, todo[1:], result)
				}
			})
		})
	}
	n.on["txn"] = func(m letter) { step(m, m.body.Get("txn").Array(), nil) }
}

// stampedWrites orders the writes of registers by their timestamps, and shares them once.
func stampedWrites(n *sketch) {
	l, stamps := lists{}, map[int]string{}
	apply := func(txn []gjson.Result, stamp string) {
		for _, op := range txn {
			if key := int(op.Get("1").Int()); op.Get("0").Str == "w" && stamp >= stamps[key] {
				l[key], stamps[key] = []int{int(op.Get("2").Int())}, stamp
			}
		}
	}
	n.on["copy"] = func(m letter) { apply(m.body.Get("txn").Array(), m.body.Get("stamp").Str) }
	n.acknowledge("copy")
	n.on["txn"] = func(m letter) {
		txn, seen := m.body.Get("txn"), maps.Clone(l)
		stamp := time.Now().UTC().Format("04:05.000000000") + n.id
		apply(txn.Array(), stamp)
		n.share(1, "copy", fields{"txn": txn.Value(), "stamp": stamp})
		n.ok(m, fields{"txn": seen.execute(txn.Array(), seen, true)})
	}
}

// copyingAppends makes n0 accept all appends, and share each twice. A transaction has one step.
func copyingAppends(n *sketch) {
	l := lists{}
	n.on["copy"] = func(m letter) {
		if key := m.int("key"); len(m.ints("list")) > len(l[key]) {
			l[key] = m.ints("list")
		}
		n.ok(m, nil)
	}
	n.on["txn"] = func(m letter) {
		txn := m.body.Get("txn").Array()
		key, appends := int(txn[0].Get("1").Int()), txn[0].Get("0").Str != "r"
		if appends && n.id != "n0" {
			n.fail(m, 11)
			return
		}
		n.ok(m, fields{"txn": l.execute(txn, l, false)})
		if appends {
			n.share(2, "copy", fields{"key": key, "list": l[key]})
		}
	}
}

// weakAndCut retires keys during a partition. A copy has only one write, so that the bench takes no
// other numbers for it.
var weakAndCut = cutOften.With(Flags{
	NodeCount: 2, ConsistencyModels: "read-committed", MaxTxnLength: 1, KeyCount: 2,
	MaxWritesPerKey: 4, Seed: 1,
})

func TestAdviceOnTransactions(t *testing.T) {
	one := Flags{NodeCount: 1, KeyCount: 3}
	weak := Flags{
		Workload: "txn-rw-register", NodeCount: 2, KeyCount: 3, Rate: 200,
		ConsistencyModels: "read-committed",
	}
	testAdvice(t, "txn-list-append", []mistake{
		{
			name: "reads the state before", options: one,
			node: func(n *sketch) {
				l := lists{}
				n.on["txn"] = func(m letter) {
					txn := m.body.Get("txn").Array()
					n.ok(m, fields{"txn": l.execute(txn, maps.Clone(l), false)})
				}
			},
			mendedNode: keptInLinKV,
			evidence:   `its own earlier operations(?s:.*)txn_ok`,
		},
		{
			name: "reads the state after", options: one,
			node: func(n *sketch) {
				l := lists{}
				n.on["txn"] = func(m letter) {
					txn := m.body.Get("txn").Array()
					l.execute(txn, l, false)
					n.ok(m, fields{"txn": lists{}.execute(txn, l, false)})
				}
			},
			mendedNode: keptInLinKV,
			evidence:   `txn: txn.*\n.*txn_ok`,
		},
		{
			name: "abort keeps the writes", options: one,
			node: func(n *sketch) {
				l := lists{}
				n.on["txn"] = func(m letter) {
					done := l.execute(m.body.Get("txn").Array(), l, false)
					if m.int("msg_id")%5 == 0 {
						n.fail(m, 30)
					} else {
						n.ok(m, fields{"txn": done})
					}
				}
			},
			mendedNode: keptInLinKV,
			evidence:   `code 30`,
		},
		{
			name: "key by key", options: Flags{KeyCount: 3},
			node: keyByKey, mendedNode: keptInLinKV,
			evidence: `lin-kv  \w+: .*key \d(?s:.*)txn_ok`,
		},
		{
			name: "local copies",
			node: replicated(false, shareWhole), mendedNode: keptInLinKV,
			evidence: `copy: txn.*\n.*txn_ok`,
		},
		{
			name:    "copies sent once",
			options: weak.With(Flags{Nemesis: "partition", NemesisInterval: 0.5, Rate: 10}),
			node:    replicated(true, shareWhole), mendedNode: stampedWrites,
			rule: "writeNotSpread", advice: `Resend each update.*by timestamp`,
			evidence: `\(dropped\)`,
		},
		{
			name:    "order of arrival",
			options: weak.With(Flags{Latency: 100, ConsistencyModels: "read-uncommitted"}),
			node:    replicated(true, shareWhole), mendedNode: keptInLinKV,
			evidence: `copy: txn`,
		},
		{
			name:    "writes sent one by one",
			options: weak.With(Flags{LatencyDist: "exponential", MaxWritesPerKey: 1000}),
			node: replicated(true, func(n *sketch, txn []gjson.Result) {
				for i := range txn {
					shareWhole(n, txn[i:i+1])
				}
			}),
			mendedNode: keptInLinKV,
			evidence:   `copy: txn`,
		},
		{
			name:    "ignores its own writes",
			options: one.With(Flags{Workload: "txn-rw-register"}),
			node: func(n *sketch) {
				l := lists{}
				n.on["txn"] = func(m letter) {
					seen := ifMended(n, l, maps.Clone(l))
					n.ok(m, fields{"txn": l.execute(m.body.Get("txn").Array(), seen, true)})
				}
			},
			evidence: `own (earlier )?write`,
		},
		{
			name: "local registers", options: weak,
			node:       replicated(true, func(*sketch, []gjson.Result) {}),
			mendedNode: keptInLinKV,
			rule:       "keptLocally", advice: reachOthers, evidence: `sent no message`,
		},
		{
			name:    "stamped writes sent once",
			options: weakAndCut.With(Flags{Workload: "txn-rw-register"}),
			node:    stampedWrites,
			rule:    "writeNotSpread", advice: `Resend each update.* by timestamp`,
		},
		{
			name: "appends sent twice", options: weakAndCut,
			node: copyingAppends,
			rule: "writeNotSpread", advice: `Keep sending until`,
		},
		{
			// A cas for each key isolates transactions only if they have a single step.
			name: "key by key without cas",
			options: racing.With(Flags{
				KeyCount: 2, MaxTxnLength: 1, ConsistencyModels: "read-committed",
			}),
			node: func(n *sketch) {
				n.on["txn"] = func(m letter) {
					txn := m.body.Get("txn").Array()
					key := int(txn[0].Get("1").Int())
					n.call("lin-kv", "read", fields{"key": key}, func(got letter) {
						l := lists{key: got.ints("value")}
						reply := fields{"txn": l.execute(txn, l, false)}
						if txn[0].Get("0").Str == "r" {
							n.ok(m, reply)
							return
						}
						write := fields{"key": key, "value": l[key]}
						n.call("lin-kv", "write", write, func(letter) { n.ok(m, reply) })
					})
				}
			},
			mendedNode: keyByKey,
			rule:       "overwritten", advice: writeWithCas,
		},
	})
}
