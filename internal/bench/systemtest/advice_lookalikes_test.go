package systemtest

import (
	"slices"
	"testing"
	"time"
)

// The messages of each node in this file resemble those of a mistake that the node does not make.

func TestAdviceOnLookalikeCounters(t *testing.T) {
	testAdvice(t, "g-counter", []mistake{
		{
			name: "peers repeat each add", options: cutOften,
			node: inService("lin-kv", func(c *storedCounter) {
				cached := 0
				c.on["copy"] = func(m letter) { c.cas(m, cached, nil); cached += m.int("delta") }
				c.on["add"] = func(m letter) {
					c.cas(m, cached, func(letter) {
						c.tellPeers("copy", payloadOf(m))
						c.ok(m, nil)
					})
					cached += m.int("delta")
				}
			}),
			mendedNode: counterInLinKV,
			evidence:   `code 22(?s:.*)copy.*\(dropped\)`,
		},
		{
			name: "stores old gossip",
			node: inService("lin-kv", func(c *storedCounter) {
				c.write = c.writePlainly
				c.after(time.Second, func() { c.tellPeers("copy", fields{"delta": 1}) })
				c.on["copy"] = func(m letter) { c.writePlainly(m, 0) }
			}),
			mendedNode: counterInLinKV,
			evidence:   `n\d lowered the value of key "sum"`,
		},
		{
			name: "stores no add",
			node: func(n *sketch) {
				n.on["add"] = func(m letter) { n.ok(m, nil) }
				n.on["read"] = func(m letter) { n.ok(m, fields{"value": 0}) }
			},
			mendedNode: counterInLinKV,
			evidence:   `too low`,
		},
	})
}

func TestAdviceOnLookalikeSets(t *testing.T) {
	brief := Flags{NodeCount: 2, Rate: 10, TimeLimit: 1}
	storesNothing := flooding(func(s *setNode) {
		s.on["broadcast"] = func(m letter) { s.ok(m, nil) }
	})
	testAdvice(t, "broadcast", []mistake{
		{
			name: "lacks its own",
			node: func(n *sketch) {
				storesNothing(n)
				if n.id != "n2" {
					n.on["broadcast"] = func(m letter) { n.fail(m, 11) }
				}
			},
			mendedNode: floodingOnce,
			evidence:   `n2 -> c\d+  read_ok: messages \[\]`,
		},
		{
			name: "killed while empty", options: killedOften.With(Flags{NodeCount: 1}),
			node: storesNothing, mendedNode: floodingOnce, mendedOptions: withDirectory,
			evidence: `\[\]`,
		},
		{
			name: "sends gossip back", options: brief,
			node: flooding(func(s *setNode) {
				store := s.on["gossip"]
				s.on["gossip"] = func(m letter) {
					if !s.mended || !slices.Contains(s.has, m.int("message")) {
						s.gossip(m.int("message"), m.src)
					}
					store(m)
					s.ok(m, nil)
				}
			}),
			rule: "forwardingLoop", advice: `send back.*first time`, evidence: `gossip: message`,
		},
		{
			name: "forwards the wrong field", options: Flags{Topology: "line"},
			node: flooding(func(s *setNode) {
				spread := s.spread
				s.spread = func(message int, from string) {
					if from[0] == 'n' {
						message = 0
					}
					spread(message, from)
				}
			}),
			mendedNode: floodingOnce,
			evidence:   `had it, and last sent`,
		},
		{
			name: "sends to all but one",
			node: func(n *sketch) {
				s := newSetNode(n)
				s.on["gossip"] = func(m letter) { s.has = append(s.has, m.int("message")) }
				if !n.mended {
					s.peers = slices.DeleteFunc(s.peers, func(id string) bool { return id == "n2" })
				}
				s.spread = func(message int, _ string) { s.gossip(message, s.peers...) }
			},
			rule: "elementNotSpread", advice: `never send anything to n2`, evidence: `to n2`,
		},
		{
			name: "clears what it has sent", options: Flags{NodeCount: 2, Rate: 5, TimeLimit: 60},
			node: func(n *sketch) {
				s := newSetNode(n)
				var batch []int
				s.spread = func(message int, _ string) { batch = append(batch, message) }
				n.every(time.Duration(n.id[1]-'0'+2)*100*time.Millisecond, func() {
					n.tellPeers("batch", fields{"all": append([]int{}, batch...)})
					s.has, batch = []int{}, nil
				})
				n.on["batch"] = func(m letter) { s.has = append(s.has, m.ints("all")...) }
			},
			mendedNode: floodingOnce,
			evidence:   `read_ok`,
		},
	})
}

func TestAdviceOnOtherLookalikes(t *testing.T) {
	echo := total.With(Flags{Workload: "echo", Concurrency: "1"})
	crowded := Flags{NodeCount: 1, Concurrency: "8", KeyCount: 1}
	registers := Flags{
		Workload: "txn-rw-register", NodeCount: 2, KeyCount: 3,
		ConsistencyModels: "read-uncommitted",
	}
	testAdvice(t, "kafka", []mistake{
		{
			name: "constant offset", options: crowded,
			node: logging(func(l *logNode) {
				l.on["send"] = func(m letter) {
					l.after(300*time.Millisecond, func() { l.ok(m, fields{"offset": 0}) })
				}
			}),
			mendedNode: logsAtLeader,
			evidence:   `offset 0`,
		},
		{
			name: "stores no commit",
			node: logging(func(l *logNode) {
				l.atLeader("send", "poll")
				l.on["commit_offsets"] = func(m letter) { l.ok(m, nil) }
			}),
			mendedNode: logsAtLeader,
			evidence:   `offsets {}`,
		},
		{
			name: "stale read of another key", options: Flags{NodeCount: 2},
			node: logging(func(l *logNode) {
				l.atLeader("send", "commit_offsets", "list_committed_offsets")
				if l.id == "n0" {
					l.every(10*time.Millisecond, func() {
						l.call("seq-kv", "write", fields{"key": "alive", "value": l.lastID}, nil)
					})
				}
				l.on["poll"] = func(m letter) {
					l.call("seq-kv", "read", fields{"key": "alive"}, func(letter) { l.poll(m) })
				}
			}),
			mendedNode: logsAtLeader,
			evidence:   `poll_ok`,
		},
		{
			name: "ignores copies", options: registers,
			node: func(n *sketch) {
				replicated(true, shareWhole)(n)
				delete(n.on, "copy")
			},
			mendedNode: keptInLinKV,
			evidence:   `copy: txn`,
		},
		{
			name: "retries a wrong cas", options: echo.With(oneClient),
			node: onEcho(func(n *sketch, m letter) {
				cas := fields{"key": 1, "from": 1, "to": 2, "create_if_not_exists": true}
				n.call("lin-kv", "cas", cas, nil)
				n.call("lin-kv", "cas", cas, func(letter) {
					n.call("lin-kv", "cas", cas, func(letter) { n.fail(m, 13) })
				})
			}),
			mendedNode: echoing,
			evidence:   `code 22`,
		},
		{
			name: "retries, but ignores the reply", options: echo.With(cutOften),
			node: func(n *sketch) {
				n.on["ask"] = func(m letter) { n.ok(m, nil) }
				n.on["echo"] = func(m letter) {
					done := false
					n.call(n.peers[0], "ask", nil, func(letter) {
						done = true
						n.ok(m, payloadOf(m))
					})
					n.after(time.Second, func() {
						if !done {
							n.call(n.peers[0], "ask", nil, nil)
						}
					})
				}
			},
			mendedNode: echoing,
			evidence:   `ask \(dropped\)`,
		},
	})
}
