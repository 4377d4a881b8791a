package systemtest

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"maelraft/internal/bench/summary"
)

// setNode is a node of broadcast that sends nothing until a mistake gives it a way to spread.
type setNode struct {
	*sketch
	has    []int
	spread func(message int, from string)
}

func newSetNode(n *sketch) *setNode {
	s := inMemory(n, "set", &setNode{has: []int{}})
	s.sketch, s.spread = n, func(int, string) {}
	n.on["read"] = func(m letter) { n.ok(m, fields{"messages": s.has}) }
	n.on["broadcast"] = func(m letter) {
		s.add(m.int("message"), m.src)
		n.ok(m, nil)
	}
	n.on["gossip"] = func(m letter) { s.add(m.int("message"), m.src) }
	return s
}

func (s *setNode) add(message int, from string) {
	if !slices.Contains(s.has, message) {
		s.has = append(s.has, message)
		s.spread(message, from)
	}
}

func (s *setNode) gossip(message int, to ...string) {
	for _, peer := range to {
		s.send(peer, "gossip", fields{"message": message})
	}
}

// flooding returns a node that forwards each new message once, changed by a mistake.
func flooding(change func(*setNode)) func(*sketch) {
	return func(n *sketch) {
		s := newSetNode(n)
		s.spread = func(message int, _ string) { s.gossip(message, s.neighbors...) }
		change(s)
	}
}

// floodingOnce is correct without faults.
var floodingOnce = flooding(func(*setNode) {})

var floodingUntilAcknowledged = flooding(func(s *setNode) {
	s.acknowledge("gossip")
	s.spread = func(message int, _ string) {
		for _, peer := range s.neighbors {
			s.insist(peer, "gossip", fields{"message": message}, nil)
		}
	}
})

// keepingDuplicates stores a message again if gossip repeats it.
var keepingDuplicates = flooding(func(s *setNode) {
	store := s.on["gossip"]
	s.on["gossip"] = func(m letter) {
		if slices.Contains(s.has, m.int("message")) {
			s.has = append(s.has, m.int("message"))
		}
		store(m)
	}
})

// sharingSet returns a node that periodically sends its whole set to its peers, changed by a
// mistake.
func sharingSet(change func(*setNode)) func(*sketch) {
	return func(n *sketch) {
		s := newSetNode(n)
		n.every(300*time.Millisecond, func() { n.tellPeers("state", fields{"all": s.has}) })
		n.on["state"] = func(m letter) {
			for _, message := range m.ints("all") {
				s.add(message, m.src)
			}
		}
		change(s)
	}
}

// replaceSet is a mistake of sharingSet.
func replaceSet(s *setNode) {
	s.on["state"] = func(m letter) { s.has = append([]int{}, m.ints("all")...) }
}

// reachOthers is the advice for nodes that do not communicate.
const reachOthers = `must reach the other nodes or a service`

// Maelstrom's check names other elements than the strict one. The story and the messages of a
// finding must be about the same element.
func TestEvidenceIsAboutOneElement(t *testing.T) {
	t.Parallel()
	m := oneHop
	m.options.NodeCount, m.options.MaelstromQuirks = 5, true
	r, _ := m.run(t, "broadcast")
	f := summary.FirstFinding(r.Result)
	named := regexp.MustCompile(`message \d+`).FindAllString(strings.Join(f.Evidence.Strings(), " "), -1)
	if f.Advice == "" || len(named) < 2 || len(slices.Compact(named)) != 1 {
		t.Errorf("%+v", f)
	}
}

var (
	localSet = mistake{
		name: "local", options: Flags{Workload: "broadcast"},
		node: func(n *sketch) { newSetNode(n) }, mendedNode: floodingOnce,
		rule: "keptLocally", advice: `keeps only its own.*must reach the other nodes`,
		evidence: `sent no message`,
	}
	oneHop = mistake{
		name: "one hop", options: Flags{Topology: "line"},
		node: flooding(func(s *setNode) {
			s.on["gossip"] = func(m letter) { s.has = append(s.has, m.int("message")) }
		}),
		mendedNode: floodingOnce,
		rule:       "elementNotSpread",
		advice:     `did not pass it on.*Forward what comes from another node too`,
		evidence:   `no node sent message \d+ to`,
	}
)

func TestAdviceOnSets(t *testing.T) {
	line := Flags{Topology: "line"}
	testAdvice(t, "broadcast", []mistake{
		localSet,
		oneHop,
		{
			name: "exception in gossip", options: line,
			node: flooding(func(s *setNode) {
				s.on["gossip"] = func(letter) { fmt.Fprintln(s.stderr, "NameError: mesage") }
			}),
			mendedNode: floodingOnce,
			evidence:   `printed on stderr: NameError`,
		},
		{
			name: "withholds some", options: line,
			node: flooding(func(s *setNode) {
				spread := s.spread
				s.spread = func(message int, from string) {
					if message%2 == 0 || from[0] == 'c' {
						spread(message, from)
					}
				}
			}),
			mendedNode: floodingOnce,
			evidence:   `n1 had it, and last sent n\d this`,
		},
		{
			name: "unlimited backoff",
			options: Flags{
				Topology: "line", Nemesis: "partition", NemesisInterval: 20, TimeLimit: 40, Rate: 1,
			},
			node: flooding(func(s *setNode) {
				s.spread = func(message int, _ string) {
					for _, delay := range []time.Duration{0, 1, 5, 100} {
						s.after(delay*time.Second, func() { s.gossip(message, s.neighbors...) })
					}
				}
			}),
			mendedNode: floodingUntilAcknowledged,
			rule:       "elementNotSpread", advice: `limit the delay`, evidence: `all were dropped`,
		},
		{
			name: "skips a node", options: Flags{NodeCount: 4, Topology: "line"},
			node: flooding(func(s *setNode) {
				s.spread = func(message int, _ string) {
					s.gossip(
						message,
						slices.DeleteFunc(
							slices.Clone(s.neighbors),
							func(id string) bool { return id == "n3" },
						)...)
				}
			}),
			mendedNode: floodingOnce,
			rule:       "elementNotSpread", advice: `never send anything to n3.*connect all nodes`,
			evidence: `to n3`,
		},
		{
			name: "no retry", options: line.With(cutOften),
			source: "https://sladynnunes.substack.com/p/multi-node-broadcast-challenge-brute",
			node:   floodingOnce, mendedNode: floodingUntilAcknowledged,
			rule: "elementNotSpread", advice: `Resend each update`, evidence: `\(dropped\)`,
		},
		{
			name: "few retries", options: line.With(cutOften),
			node: flooding(func(s *setNode) {
				s.spread = func(message int, _ string) {
					for try := range time.Duration(3) {
						s.after(try*time.Millisecond, func() { s.gossip(message, s.neighbors...) })
					}
				}
			}),
			mendedNode: floodingUntilAcknowledged,
			rule:       "elementNotSpread", advice: `Keep sending until`,
			evidence: `3 times, and all were dropped`,
		},
		{
			name: "gossip ignored", options: Flags{Topology: "total"},
			node: flooding(func(s *setNode) { delete(s.on, "gossip") }), mendedNode: floodingOnce,
			evidence: `gossip: message`,
		},
		{
			name: "gossip rejected",
			node: flooding(func(s *setNode) {
				if s.acknowledge("gossip"); !s.mended {
					s.on["gossip"] = func(m letter) { s.fail(m, 10) }
				}
				s.spread = func(message int, _ string) {
					s.call(s.successor(), "gossip", fields{"message": message}, nil)
				}
			}),
			rule: "rejectedByPeers", advice: `Add a handler for gossip`, evidence: `code 10`,
		},
		{
			name: "unreadable format", options: line.With(cutOften),
			node: flooding(func(s *setNode) {
				s.on["gossip"] = func(m letter) { s.add(len(m.body.Get("unary").Str), m.src) }
				s.spread = func(message int, _ string) {
					for _, peer := range s.neighbors {
						s.send(peer, "gossip", fields{"unary": fmt.Sprintf("%*s", message, "")})
					}
				}
			}),
			mendedNode: floodingUntilAcknowledged,
			evidence:   `did not have it`,
		},
		{
			name: "forwards what it has seen", options: Flags{Rate: 10, TimeLimit: 1},
			node: ring(true),
			mendedNode: flooding(func(s *setNode) {
				s.spread = func(message int, _ string) { s.gossip(message, s.successor()) }
			}),
			rule: "forwardingLoop", advice: `already seen`, evidence: `and received it \d+ times`,
		},
		{
			name: "floods, and loses some", options: Flags{Rate: 10, TimeLimit: 1},
			node: func(n *sketch) {
				ring(true)(n)
				n.on["read"] = func(m letter) { n.ok(m, fields{"messages": []int{}}) }
			},
			mendedNode: floodingOnce,
			evidence:   `also flood(?s:.*)and received it \d+ times`,
		},
		{
			name: "answers replies", options: Flags{Rate: 10, TimeLimit: 1},
			node: flooding(func(s *setNode) {
				store := s.on["gossip"]
				s.on["gossip"] = func(m letter) { store(m); s.ok(m, nil) }
				if s.mended {
					return
				}
				s.on["gossip_ok"] = func(m letter) { s.fail(m, 10) }
				s.on["error"] = s.on["gossip_ok"]
			}),
			rule: "forwardingLoop", advice: `each other's replies.*[Nn]ever reply to an error`,
			evidence: `error`,
		},
		{
			name: "list",
			source: "https://dev.to/__solo__/i-used-gossip-glomers-to-learn-" +
				"distributed-systems-from-zero-and-got-humbled-fast-3oj",
			node:       keepingDuplicates,
			mendedNode: floodingOnce,
			evidence:   `more than once(?s:.*)read_ok: messages`,
		},
		{
			name: "replaces its set",
			node: sharingSet(replaceSet), mendedNode: sharingSet(func(*setNode) {}),
			rule: "setReplaced", advice: `take their union`, evidence: `state: all`,
		},
		{
			name: "read empties the set", options: Flags{Topology: "total"},
			node: flooding(func(s *setNode) {
				s.on["gossip"] = func(m letter) { s.has = append(s.has, m.int("message")) }
				read := s.on["read"]
				s.on["read"] = func(m letter) { read(m); s.has = []int{} }
			}),
			mendedNode: floodingOnce,
			evidence:   `had it earlier(?s:.*)read_ok: messages`,
		},
		{
			name: "strings", options: Flags{NodeCount: 1},
			node: flooding(func(s *setNode) {
				s.on["read"] = func(m letter) {
					texts := []string{}
					for _, message := range s.has {
						texts = append(texts, fmt.Sprint(message))
					}
					s.ok(m, fields{"messages": texts})
				}
			}),
			mendedNode: floodingOnce,
			evidence:   `read_ok: messages \["0"`,
		},
		{
			name: "no disk", options: killedOften.With(Flags{NodeCount: 1}),
			node: floodingOnce, mendedOptions: withDirectory,
			rule: "elementNotSpread", advice: `when it was killed`, evidence: `was killed at`,
		},
		{
			name: "slow loop", options: fiveOnGrid,
			node:       slowly(20*time.Millisecond, forwardsAll(toOtherNeighbors)),
			mendedNode: slowly(20*time.Millisecond, floodingOnce),
			rule:       "forwardingLoop", advice: `already seen`,
			evidence: `n\d -> n\d  gossip: message \d`,
		},
		{
			name: "peers copied before init", options: Flags{Workload: "g-set"},
			node: func(n *sketch) {
				elements, peers := []int{}, ifMended(n, n.peers, nil)
				n.on["add"] = func(m letter) {
					elements = append(elements, m.int("element"))
					n.ok(m, nil)
				}
				n.on["read"] = func(m letter) { n.ok(m, fields{"value": elements}) }
				n.on["state"] = func(m letter) {
					elements = append(elements, m.ints("all")...)
					slices.Sort(elements)
					elements = slices.Compact(elements)
				}
				n.every(time.Second, func() {
					for _, peer := range peers {
						n.send(peer, "state", fields{"all": elements})
					}
				})
			},
			rule: "keptLocally", advice: `check that it runs and has destinations`,
		},
	})
}
