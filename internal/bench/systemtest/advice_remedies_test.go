package systemtest

import (
	"testing"
	"time"
)

// Each node in this file looks like another that gets advice, but would keep its finding if it
// followed the same advice.

func TestRemedyFitsTheCounter(t *testing.T) {
	var (
		plus   = func(have, got int) int { return have + got }
		signed = Flags{Workload: "pn-counter"}
	)
	testAdvice(t, "g-counter", []mistake{
		{
			name: "adds signed counts", options: signed.With(Flags{Seed: 1}),
			node:       gossiped(plus, func(delta int) int { return delta }),
			mendedNode: twoCountsPerNode,
			rule:       "repeatsAdded", advice: `same add again.*two separate counts`,
			evidence: `too high`,
		},
		{
			name: "cache of seq-kv",
			node: inService("seq-kv", func(c *storedCounter) {
				c.on["read"] = func(m letter) { c.ok(m, fields{"value": 0}) }
			}),
			mendedNode: counterInSeqKV,
			rule:       "staleCounter", advice: `cached value.*write a new value`,
			evidence: `No add is lost`,
		},
		{
			name: "cache after an idle cas",
			node: inService("seq-kv", func(c *storedCounter) {
				if c.id != "n0" {
					return
				}
				c.on["read"] = func(m letter) { c.ok(m, fields{"value": 0}) }
				c.on["add"] = func(m letter) { c.fail(m, 11) }
				c.after(time.Second, func() { // as for an add of 0
					c.read(func(value int) { c.cas(letter{}, value, nil) })
				})
			}),
			mendedNode: counterInSeqKV,
			rule:       "staleCounter", advice: `cached value`, evidence: `own memory`,
		},
		{
			name: "idle cas", options: Flags{NodeCount: 25},
			node: inService("seq-kv", func(c *storedCounter) {
				c.on["read"] = func(m letter) {
					c.read(func(value int) { // a read has no delta, so its cas changes nothing
						c.cas(m, value, func(reply letter) {
							if reply.failed() {
								c.on["read"](m)
							} else {
								c.ok(m, fields{"value": value})
							}
						})
					})
				}
			}),
			mendedNode: counterInSeqKV,
			rule:       "staleCounter", advice: `The cas before the read.* in another key`,
			evidence: `\(stale\)`,
		},
		{
			name: "writes its own total",
			node: inService("lin-kv", func(c *storedCounter) {
				own := 0
				c.on["add"] = func(m letter) { c.writePlainly(m, own); own += m.int("delta") }
			}),
			mendedNode: keyPerNode("lin-kv"),
			rule:       "overwrittenCounter", advice: `a key of its own`,
			evidence: `write: key "sum"`,
		},
		{
			name: "deltas for a leader are dropped", options: cutOften,
			node: func(n *sketch) {
				sum := 0
				n.on["read"] = func(m letter) { n.ok(m, fields{"value": sum}) }
				n.on["total"] = func(m letter) { sum = m.int("value") }
				n.on["delta"] = func(m letter) { sum += m.int("delta") }
				n.on["add"] = func(m letter) { n.send("n0", "delta", payloadOf(m)); n.ok(m, nil) }
				if n.id == "n0" {
					n.every(time.Second, func() { n.tellPeers("total", fields{"value": sum}) })
				}
			},
			mendedNode: countPerNode,
			evidence:   `too low`,
		},
	})
}

func TestRemedyFitsTheSpread(t *testing.T) {
	testAdvice(t, "broadcast", []mistake{
		{
			name: "sends to one peer in turn", options: Flags{NodeCount: 5},
			node: func(n *sketch) {
				s := newSetNode(n)
				s.on["gossip"] = func(m letter) { s.has = append(s.has, m.int("message")) }
				s.spread = func(message int, _ string) { s.gossip(message, s.peers[message%4]) }
			},
			mendedNode: floodingOnce,
			evidence:   `had it, and last sent`,
		},
	})
}

func TestRemedyFitsTheWait(t *testing.T) {
	longCut := Flags{Nemesis: "partition", NemesisInterval: 20, TimeLimit: 40, Rate: 5}
	testAdvice(t, "echo", []mistake{
		{
			name: "partition outlasts the client", options: longCut.With(total),
			node: onEcho(func(n *sketch, m letter) {
				n.call(n.peers[0], "ping", nil, func(letter) { echoBack(n, m) })
			}),
			mendedNode: onEcho(func(n *sketch, m letter) {
				n.insist(n.peers[0], "ping", nil, nil)
				echoBack(n, m)
			}),
			rule: "waitForReply", advice: `outlasts the client's timeout`, evidence: `\(dropped\)`,
			check: lacks(`a timeout and retry`),
		},
		{
			name:    "blocks, but an idle peer did not answer either",
			options: Flags{NodeCount: 2, Rate: 4},
			node: onEcho(func(n *sketch, m letter) {
				n.call(n.peers[0], "copy", payloadOf(m), nil)
				n.deaf = true
			}),
			mendedNode: copying,
			rule:       "waitForReply", advice: `No node ever answers a copy`, evidence: `copy`,
		},
		{
			name: "calls after slow work",
			node: onEcho(func(n *sketch, _ letter) {
				n.after(500*time.Millisecond, func() { n.call(n.peers[0], "copy", nil, nil) })
			}),
			mendedNode: copying,
			evidence:   `copy => no answer`,
		},
		{
			name:    "forwarded requests are ignored",
			options: Flags{Workload: "lin-kv", NodeCount: 2},
			node: func(n *sketch) {
				for _, kind := range []string{"read", "write", "cas"} {
					n.on[kind] = func(m letter) {
						if m.src[0] == 'c' {
							n.relay(m, n.peers[0])
						} else if n.mended {
							n.relay(m, "lin-kv")
						}
					}
				}
			},
			rule: "waitForReply", advice: `waits for n\d\. Make that handler reply`,
			evidence: `n\d -> n\d`, check: lacks(`without waiting`),
		},
		{
			name: "needs the peer's answer", options: Flags{Workload: "lin-kv", NodeCount: 2},
			node: func(n *sketch) {
				viaService("lin-kv")(n)
				for _, kind := range []string{"read", "write", "cas"} {
					n.on[kind] = func(m letter) {
						n.call(n.peers[0], "ask", nil, func(letter) { n.relay(m, "lin-kv") })
					}
				}
				if n.mended {
					n.acknowledge("ask")
				}
			},
			rule: "waitForReply", advice: `waits for n\d\. Make that handler reply`,
			evidence: `ask`,
			check:    lacks(`without waiting`),
		},
	})
}
