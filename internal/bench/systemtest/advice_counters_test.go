package systemtest

import (
	"testing"
	"time"
)

// storedCounter is a correct counter in a service, with places for mistakes.
type storedCounter struct {
	*sketch
	service, key string
	write        func(m letter, from int) // stores an add, given the value that was read
	sync         func(then func())        // makes the next read current
}

func inService(service string, change func(*storedCounter)) func(*sketch) {
	return func(n *sketch) {
		c := &storedCounter{sketch: n, service: service, key: "sum"}
		c.write = func(m letter, from int) {
			c.cas(m, from, func(reply letter) {
				if reply.failed() {
					n.on["add"](m)
				} else {
					n.ok(m, nil)
				}
			})
		}
		c.sync = func(then func()) {
			n.call(
				service,
				"write",
				fields{"key": n.id, "value": n.lastID},
				func(letter) { then() },
			)
		}
		n.on["add"] = func(m letter) { c.read(func(value int) { c.write(m, value) }) }
		n.on["read"] = func(m letter) {
			c.sync(func() { c.read(func(value int) { n.ok(m, fields{"value": value}) }) })
		}
		change(c)
	}
}

var (
	counterInLinKV = inService("lin-kv", func(*storedCounter) {})
	counterInSeqKV = inService("seq-kv", func(*storedCounter) {})
)

// keyPerNode returns a counter whose nodes each write their own total to a key of their own.
func keyPerNode(service string) func(*sketch) {
	return func(n *sketch) {
		own := 0
		n.on["add"] = func(m letter) {
			own += m.int("delta")
			n.call(service, "write", fields{"key": n.id, "value": own}, func(letter) {
				n.ok(m, nil)
			})
		}
		n.on["read"] = func(m letter) {
			sum, missing := own, len(n.peers)
			for _, peer := range n.peers {
				n.call(service, "read", fields{"key": peer}, func(got letter) {
					sum += got.int("value")
					if missing--; missing == 0 {
						n.ok(m, fields{"value": sum})
					}
				})
			}
		}
	}
}

const counterPost = "https://brunocalza.me/blog/2026/04/13/" +
	"building-a-grow-only-counter-on-a-sequentially-consistent-kv-store.html"

func (c *storedCounter) read(then func(int)) {
	c.call(c.service, "read", fields{"key": c.key}, func(reply letter) { then(reply.int("value")) })
}

func (c *storedCounter) cas(add letter, from int, then func(letter)) {
	c.call(c.service, "cas", fields{
		"key": c.key, "from": from, "to": from + add.int("delta"), "create_if_not_exists": true,
	}, then)
}

func (c *storedCounter) writePlainly(m letter, from int) {
	c.call(c.service, "write", fields{"key": c.key, "value": from + m.int("delta")},
		func(letter) { c.ok(m, nil) })
}

// cachingCounter reads the sum after its own last add.
var cachingCounter = inService("lin-kv", func(c *storedCounter) {
	cached, write := 0, c.write
	c.write = func(m letter, from int) {
		cached = from + m.int("delta")
		write(m, from)
	}
	c.on["read"] = func(m letter) { c.ok(m, fields{"value": cached}) }
})

// repeatingCounter applies an add again, whether or not its cas has succeeded.
var repeatingCounter = inService("lin-kv", func(c *storedCounter) {
	write := c.write
	c.write = func(m letter, from int) {
		c.cas(m, from, func(letter) { write(m, from+m.int("delta")) })
	}
})

// overwritingCounter writes the new sum without a cas.
var overwritingCounter = inService("lin-kv", func(c *storedCounter) { c.write = c.writePlainly })

func TestAdviceOnStoredCounters(t *testing.T) {
	many := Flags{NodeCount: 25, Latency: 1}
	testAdvice(t, "g-counter", []mistake{
		{
			name: "stale read", options: many,
			source:     counterPost,
			node:       plainRead,
			mendedNode: counterInSeqKV,
			rule:       "staleCounter",
			advice:     `^seq-kv may serve a node an old state.*write a new value`,
			evidence:   `stale value(?s:.*)No add is lost(?s:.*)\(stale\)`,
		},
		{
			name: "sync changes nothing", options: many,
			node:       constantWrite,
			mendedNode: counterInSeqKV,
			rule:       "staleCounter", advice: `Store a new value each time`,
			evidence: `\(stale\)`,
		},
		{
			name:       "cache",
			node:       cachingCounter,
			mendedNode: counterInLinKV,
			rule:       "staleCounter", advice: `cached value`, evidence: `No add is lost`,
		},
		{
			name:       "no cas",
			source:     counterPost,
			node:       overwritingCounter,
			mendedNode: counterInLinKV,
			rule:       "overwrittenCounter", advice: `Write with cas from`,
			evidence: `write.*\n(.*\n)?.*write`,
		},
		{
			name: "no lock", options: Flags{NodeCount: 1, Concurrency: "4"},
			node:       overwritingCounter,
			mendedNode: counterInLinKV,
			rule:       "overwrittenCounter", advice: `Write with cas from`,
			evidence: `write: key "sum"`,
		},
		{
			name: "own total in a shared key",
			node: inService("lin-kv", func(c *storedCounter) {
				own := 0
				c.on["add"] = func(m letter) { c.writePlainly(m, own); own += m.int("delta") }
				c.on["read"] = func(m letter) {
					c.read(func(value int) { c.ok(m, fields{"value": value}) })
				}
			}),
			mendedNode: keyPerNode("lin-kv"),
			rule:       "overwrittenCounter", advice: `overwrote an update.*a key of its own`,
			evidence: `write: key "sum"`,
		},
		{
			name: "late initialization",
			node: inService("lin-kv", func(c *storedCounter) {
				c.after(
					time.Second,
					func() { c.call("lin-kv", "write", fields{"key": c.key, "value": 0}, nil) },
				)
			}),
			mendedNode: counterInLinKV,
			rule:       "overwrittenCounter", advice: `Remove this plain write`,
			evidence: `value 0`,
		},
		{
			name: "cas not retried",
			node: inService("lin-kv", func(c *storedCounter) {
				c.write = func(m letter, from int) { c.cas(m, from, func(letter) { c.ok(m, nil) }) }
			}),
			mendedNode: counterInLinKV,
			rule:       "failedCASAcknowledged", advice: `although its cas failed.*retry the cas`,
			evidence: `code 22.*\n.*add_ok`,
		},
		{
			name: "no reply after a failed cas", options: total,
			node: inService("lin-kv", func(c *storedCounter) {
				c.write = func(m letter, from int) {
					c.cas(m, from, func(reply letter) {
						if !reply.failed() {
							c.ok(m, nil)
						}
					})
				}
			}),
			mendedNode: counterInLinKV,
			evidence:   `cas.* => error: code 22.*\n.*sent no reply`,
		},
		{
			name: "current cache, but a surplus",
			node: inService("lin-kv", func(c *storedCounter) {
				cached := 0
				c.every(time.Second, func() { c.read(func(value int) { cached = value }) })
				c.on["read"] = func(m letter) { c.ok(m, fields{"value": cached + 1}) }
			}),
			mendedNode: counterInLinKV,
			evidence:   `too high`,
		},
		{
			name: "add repeated", options: oneClient,
			node:       repeatingCounter,
			mendedNode: counterInLinKV,
			evidence:   `add: delta(?s:.*)cas_ok\n.*cas_ok\n.*add_ok`,
		},
		{
			name: "created by a write", options: Flags{NodeCount: 4, Latency: 100},
			node: inService("lin-kv", func(c *storedCounter) {
				c.on["add"] = func(m letter) {
					c.call(c.service, "read", fields{"key": c.key}, func(got letter) {
						if got.failed() {
							c.writePlainly(m, 0)
						} else {
							c.write(m, got.int("value"))
						}
					})
				}
			}),
			mendedNode: counterInLinKV,
			rule:       "overwrittenCounter", advice: `Remove this plain write`,
		},
		{
			name: "lww-kv", options: Flags{NodeCount: 5, MaelstromQuirks: true},
			node: keyPerNode("lww-kv"), mendedNode: keyPerNode("lin-kv"),
			rule: "staleCounter", advice: `Keep the counter in lin-kv`, evidence: `stale`,
		},
	})
}

// gossiped returns a counter with a count for each node, which merge combines with a peer's.
func gossiped(merge func(have, got int) int, count func(delta int) int) func(*sketch) {
	return func(n *sketch) {
		counts := map[string]int{n.id: 0}
		n.on["add"] = func(m letter) { counts[n.id] += count(m.int("delta")); n.ok(m, nil) }
		n.on["read"] = func(m letter) {
			sum := 0
			for _, c := range counts {
				sum += c
			}
			n.ok(m, fields{"value": sum})
		}
		n.every(200*time.Millisecond, func() { n.tellPeers("counts", fields{n.id: counts[n.id]}) })
		n.on["counts"] = func(m letter) { counts[m.src] = merge(counts[m.src], m.int(m.src)) }
	}
}

func sumOf(have, got int) int    { return have + got }
func higherOf(have, got int) int { return max(have, got) }
func wholeDelta(delta int) int   { return delta }

// countPerNode is correct in g-counter only.
var countPerNode = gossiped(higherOf, wholeDelta)

// twoCountsPerNode is a pn-counter that counts increments and decrements separately.
func twoCountsPerNode(n *sketch) {
	up, down := map[string]int{}, map[string]int{}
	n.on["add"] = func(m letter) {
		up[n.id] += max(m.int("delta"), 0)
		down[n.id] += max(-m.int("delta"), 0)
		n.ok(m, nil)
	}
	n.on["read"] = func(m letter) {
		sum := 0
		for id := range up {
			sum += up[id] - down[id]
		}
		n.ok(m, fields{"value": sum})
	}
	n.every(200*time.Millisecond, func() {
		n.tellPeers("counts", fields{"up": up[n.id], "down": down[n.id]})
	})
	n.on["counts"] = func(m letter) {
		up[m.src], down[m.src] = max(up[m.src], m.int("up")), max(down[m.src], m.int("down"))
	}
}

// oneTotal returns a counter that keeps a single number. It sends that periodically, or else each
// delta once.
func oneTotal(merge func(have, got int) int, periodic bool) func(*sketch) {
	return func(n *sketch) {
		sum := 0
		n.on["read"] = func(m letter) { n.ok(m, fields{"value": sum}) }
		n.on["update"] = func(m letter) { sum = merge(sum, m.int("value")) }
		n.on["add"] = func(m letter) {
			sum += m.int("delta")
			if !periodic {
				n.tellPeers("update", fields{"value": m.int("delta")})
			}
			n.ok(m, nil)
		}
		if periodic {
			n.every(200*time.Millisecond, func() { n.tellPeers("update", fields{"value": sum}) })
		}
	}
}

func TestAdviceOnGossipedCounters(t *testing.T) {
	var (
		replace = func(_, got int) int { return got }
		ignore  = func(have, _ int) int { return have }
		signed  = Flags{Workload: "pn-counter"}
	)
	testAdvice(t, "g-counter", []mistake{
		{
			name: "counts requests",
			node: gossiped(higherOf, func(int) int { return 1 }), mendedNode: countPerNode,
			evidence: `too low(?s:.*)counts: n`,
		},
		{
			name: "ignores decrements", options: signed,
			node:       gossiped(higherOf, func(d int) int { return max(d, 0) }),
			mendedNode: twoCountsPerNode,
			evidence:   `counts: n`,
		},
		{
			name: "drops the sign", options: signed,
			node:       gossiped(higherOf, func(d int) int { return max(d, -d) }),
			mendedNode: twoCountsPerNode,
			evidence:   `counts: n`,
		},
		{
			name: "maximum of signed counts", options: signed,
			node: gossiped(higherOf, wholeDelta), mendedNode: twoCountsPerNode,
			rule: "maximumOfSignedCounts", advice: `two separate counts`, evidence: `counts: n`,
		},
		{
			name: "adds the counts",
			node: gossiped(sumOf, wholeDelta), mendedNode: countPerNode,
			rule: "repeatsAdded", advice: `counts the same add again.*a count for each node`,
			evidence: `too high`,
		},
		{
			name: "ignores peers",
			node: gossiped(ignore, wholeDelta), mendedNode: countPerNode,
			evidence: `last data that was sent to n0.*\n.*-> n0  counts`,
		},
		{
			name: "maximum of totals",
			node: oneTotal(higherOf, true), mendedNode: countPerNode,
			rule: "maximumOfTotals", advice: `single total.*a count for each node`,
			evidence: `all nodes agree`,
		},
		{
			name: "replaces its total",
			node: oneTotal(replace, true), mendedNode: countPerNode,
			evidence: `update: value`,
		},
		{
			name: "sends each delta once", options: cutOften,
			node: oneTotal(sumOf, false), mendedNode: countPerNode,
			rule: "lastGossip", advice: `send counts instead, and resend them periodically`,
			evidence: `\(dropped\)`,
		},
		{
			name: "doubles each delta",
			node: gossiped(higherOf, func(d int) int { return 2 * d }), mendedNode: countPerNode,
			evidence: `too high`,
		},
		{
			name: "local",
			node: summing(0), mendedNode: countPerNode,
			rule: "keptLocally", advice: reachOthers, evidence: `sent no message`,
		},
	})
}
