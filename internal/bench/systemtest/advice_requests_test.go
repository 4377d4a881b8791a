package systemtest

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/cluster/network"
	"maelraft/internal/bench/judge"
	"maelraft/internal/bench/summary"
)

func echoBack(n *sketch, m letter) { n.ok(m, fields{"echo": m.body.Get("echo").Str}) }

// onEcho returns a node with a handler for echo, whose peers answer a ping.
func onEcho(handle func(*sketch, letter)) func(*sketch) {
	return func(n *sketch) {
		n.on["echo"] = func(m letter) { handle(n, m) }
		n.on["ping"] = func(m letter) { n.ok(m, nil) }
	}
}

var echoing = onEcho(echoBack)

// copying is a correct node that waits for a peer before it replies.
func copying(n *sketch) {
	n.acknowledge("copy")
	n.on["echo"] = func(m letter) {
		n.call(n.peers[0], "copy", nil, func(letter) { echoBack(n, m) })
	}
}

var (
	total       = Flags{Availability: "total"}
	manyClients = Flags{Availability: "total", Concurrency: "3n", Rate: 500}
	// twoRounds lasts for more than one timeout of a client.
	twoRounds = Flags{TimeLimit: 7, Rate: 10}
)

func TestAdviceOnTimeouts(t *testing.T) {
	testAdvice(t, "echo", []mistake{
		{
			name: "lock never released", options: twoRounds.With(Flags{Workload: "broadcast"}),
			node: func(n *sketch) {
				newSetNode(n)
				n.on["broadcast"] = func(letter) { n.deaf = true }
			},
			mendedNode: floodingOnce,
			evidence:   `answered no client after this`,
		},
		{
			name: "exception", options: twoRounds,
			node: onEcho(func(n *sketch, _ letter) {
				fmt.Fprintln(n.stderr, "Traceback (most recent call last):\nKeyError: 'text'")
			}),
			mendedNode: echoing,
			rule:       "handlerFailed", advice: `ends with this exception`,
			evidence: `KeyError: 'text'`,
		},
		{
			name: "exception at the start", options: twoRounds,
			node: func(n *sketch) {
				fmt.Fprintln(n.stderr, "NameError: name 'handlers' is not defined")
			},
			mendedNode: echoing,
			evidence:   `NameError`,
		},
		{
			name: "no handler", options: twoRounds,
			node: func(*sketch) {}, mendedNode: echoing,
			rule: "noReply", advice: `no echo request. Its handler is missing.*never sends echo_ok`,
			evidence: `answered none`,
		},
		{
			name: "no handler, but periodic requests", options: twoRounds.With(Flags{Seed: 2}),
			node: func(n *sketch) {
				if n.mended {
					echoing(n)
				}
				n.every(200*time.Millisecond, func() { n.call(n.peers[0], "gossip", nil, nil) })
			},
			rule: "noReply", advice: `handler is missing`, evidence: `answered none`,
		},
		{
			name: "peers never reply", options: twoRounds,
			node: onEcho(func(n *sketch, m letter) { n.call(n.peers[0], "copy", nil, nil) }),
			mendedNode: onEcho(func(n *sketch, m letter) {
				n.call(n.peers[0], "copy", nil, nil)
				echoBack(n, m)
			}),
			rule:     "waitForReply",
			advice:   `No node ever answers a copy message.*must not wait for n\d`,
			evidence: `n\d -> n\d  copy`,
		},
		{
			name: "peers reply without in_reply_to", options: twoRounds,
			node: func(n *sketch) {
				n.on["echo"] = func(m letter) { n.call(n.peers[0], "copy", nil, nil) }
				n.on["copy"] = func(m letter) { n.send(m.src, "copy_ok", nil) }
			},
			mendedNode: copying,
			rule:       "waitForReply", advice: `Set in_reply_to`, evidence: `copy_ok`,
		},
		{
			name:    "deadlock",
			options: twoRounds.With(Flags{NodeCount: 2, Rate: 1000, Latency: 100}),
			node: onEcho(func(n *sketch, m letter) {
				n.after(10*time.Millisecond, func() {
					n.call(n.peers[0], "ping", nil, func(letter) { echoBack(n, m) })
				})
				n.deaf = !n.mended
			}),
			rule: "waitForReply",
			advice: `deadlock: n\d and n\d wait for each other.*` +
				`must not block other messages, or hold a lock`,
			evidence: `n1 -> n0  ping(?s:.*)ping => no answer`,
		},
		{
			name: "waits on the thread that reads", options: twoRounds,
			node: onEcho(func(n *sketch, m letter) {
				n.call("lin-kv", "write", fields{"key": 1, "value": 1}, func(letter) {
					echoBack(n, m)
				})
				n.deaf = !n.mended
			}),
			rule: "waitForReply", advice: `It is blocked.*thread that reads stdin`,
			evidence: `write_ok`,
		},
		{
			name: "no reply after an error", options: twoRounds,
			node: onEcho(func(n *sketch, m letter) {
				n.call("lin-kv", "read", fields{"key": 1}, nil)
			}),
			mendedNode: echoing,
			evidence:   `=> error: code 20.*\n.*sent no reply`,
		},
		{
			name: "no reply after a success", options: twoRounds,
			node:       onEcho(func(n *sketch, m letter) { n.call(n.peers[0], "ping", nil, nil) }),
			mendedNode: echoing,
			evidence:   `ping_ok.*\n.*sent no reply`,
		},
		{
			name: "retries the same cas", options: twoRounds.With(Flags{Latency: 100}),
			node: onEcho(func(n *sketch, m letter) {
				var try func(letter)
				try = func(letter) {
					n.call("lin-kv", "cas", fields{"key": 1, "from": 0, "to": 1}, try)
				}
				try(m)
			}),
			mendedNode: echoing,
			evidence:   `cas.* => error: code 20.*\(\d\d times\)`,
		},
		{
			name:    "waits beyond a partition",
			options: cutOften.With(total).With(Flags{TimeLimit: 20, Rate: 5}),
			node: onEcho(func(n *sketch, m letter) {
				n.call(n.peers[0], "ping", nil, func(letter) { echoBack(n, m) })
			}),
			mendedNode: onEcho(func(n *sketch, m letter) {
				n.insist(n.peers[0], "ping", nil, func(letter) { echoBack(n, m) })
			}),
			rule: "waitForReply", advice: `that the network has dropped.*a timeout and retry it`,
			evidence: `\(dropped\)`,
		},
		{
			name: "retries beyond a partition",
			options: Flags{
				Nemesis:         "partition",
				NemesisInterval: 8,
				TimeLimit:       30,
				Rate:            5,
				Availability:    "total",
			},
			node: onEcho(func(n *sketch, m letter) {
				done := false
				var try func()
				try = func() {
					if !done {
						n.call(
							n.peers[0],
							"ping",
							nil,
							func(letter) { done = true; echoBack(n, m) },
						)
						n.after(500*time.Millisecond, try)
					}
				}
				try()
			}),
			mendedNode: echoing,
			evidence:   `ping.* \(dropped\) \(\d+ times\)(?s:.*)echo_ok.*\(after`,
		},
		{
			name: "late for no visible reason", options: twoRounds,
			node: onEcho(
				func(n *sketch, m letter) {
					n.after(5100*time.Millisecond, func() { echoBack(n, m) })
				},
			),
			mendedNode: echoing,
			evidence:   `echo_ok.*\(after 5.1`,
		},
		{
			name: "stops answering", options: twoRounds.With(total),
			node: func(n *sketch) {
				n.on["echo"] = func(m letter) { echoBack(n, m); n.deaf = m.int("msg_id") == 3 }
			},
			mendedNode: echoing,
			evidence:   `answered no client after this`,
		},
		{
			name: "discards requests while it waits", options: manyClients,
			node: func(n *sketch) {
				waiting := false
				n.on["echo"] = func(m letter) {
					if !waiting {
						waiting = true
						n.call(
							"lin-tso",
							"ts",
							nil,
							func(letter) { waiting = false; echoBack(n, m) },
						)
					}
				}
			},
			mendedNode: echoing,
			evidence:   `came while n\d awaited the reply`,
		},
		{
			name:    "waits for gossip on the thread that reads",
			options: Flags{Workload: "broadcast"},
			node: flooding(func(s *setNode) {
				s.acknowledge("gossip")
				s.on["broadcast"] = func(m letter) {
					s.add(m.int("message"), m.src)
					s.call(s.neighbors[0], "gossip", payloadOf(m), func(letter) { s.ok(m, nil) })
					s.deaf = !s.mended
				}
			}),
			rule: "waitForReply", advice: `must not (block|wait)`, evidence: `gossip`,
		},
	})
}

var (
	unsupported = mistake{
		name: "not supported",
		node: onEcho(func(n *sketch, m letter) { n.fail(m, 10) }), mendedNode: echoing,
		rule: "ownError", advice: `does not support echo: add a handler`, evidence: `code 10`,
	}
	unavailable = mistake{
		name: "unavailable",
		node: onEcho(func(n *sketch, m letter) { n.fail(m, 11) }), mendedNode: echoing,
		evidence: `code 11`,
	}
	missingKey = mistake{
		name: "missing key passed on",
		node: onEcho(func(n *sketch, m letter) {
			n.call("seq-kv", "read", fields{"key": 1}, func(letter) { n.fail(m, 20) })
		}),
		mendedNode: onEcho(func(n *sketch, m letter) {
			n.call("seq-kv", "read", fields{"key": 1}, func(letter) { echoBack(n, m) })
		}),
		rule: "errorPassedOn", advice: `after error 20 from seq-kv.*initial value`,
		evidence: `seq-kv  read: key 1 => error`,
	}
)

// echoViaPeer lets a peer store the text in seq-kv, and fails if a stale read lacks the key.
func echoViaPeer(n *sketch) {
	n.on["write"] = func(m letter) { n.relay(m, "seq-kv") }
	n.on["echo"] = func(m letter) {
		key := n.named(n.lastID)
		var read func(letter)
		read = func(letter) {
			n.call("seq-kv", "read", fields{"key": key}, func(got letter) {
				switch {
				case !got.failed():
					echoBack(n, m)
				case n.mended:
					read(got)
				default:
					n.fail(m, got.int("code"))
				}
			})
		}
		n.call(n.peers[0], "write", fields{"key": key, "value": 1}, read)
	}
}

// countingInLinKV returns a node of unique-ids that passes on the errors of its cas, unless it
// retries after error 22.
func countingInLinKV(creates, retries bool) func(*sketch) {
	return func(n *sketch) {
		n.on["generate"] = func(m letter) {
			n.call("lin-kv", "read", fields{"key": "last"}, func(got letter) {
				id := got.int("value")
				cas := fields{"key": "last", "from": id, "to": id + 1}
				cas["create_if_not_exists"] = creates
				n.call("lin-kv", "cas", cas, func(reply letter) {
					switch {
					case !reply.failed():
						n.ok(m, fields{"id": id})
					case retries && reply.int("code") == 22:
						n.on["generate"](m)
					default:
						n.fail(m, reply.int("code"))
					}
				})
			})
		}
	}
}

func TestAdviceOnErrors(t *testing.T) {
	testAdvice(t, "echo", []mistake{
		unsupported,
		unavailable,
		missingKey,
		{
			name: "peer does not support it",
			node: func(n *sketch) {
				n.on["echo"] = func(m letter) {
					n.call(n.peers[0], "copy", nil, func(letter) { n.fail(m, 10) })
				}
				n.on["copy"] = func(m letter) { n.fail(m, 10) }
			},
			mendedNode: copying,
			rule:       "errorPassedOn", advice: `Add a handler for copy messages from other nodes`,
			evidence: `copy => error`,
		},
		{
			name: "gives up beyond a partition", options: cutOften.With(total),
			node: onEcho(func(n *sketch, m letter) {
				done := false
				n.call(n.peers[0], "ping", nil, func(letter) { done = true; echoBack(n, m) })
				n.after(50*time.Millisecond, func() {
					if !done {
						n.fail(m, 13)
					}
				})
			}),
			mendedNode: echoing,
			evidence:   `\(dropped\).*\n.*code 13`,
		},
		{
			name: "no topology", options: Flags{Workload: "broadcast"},
			node:       func(n *sketch) { n.on["topology"] = func(m letter) { n.fail(m, 10) } },
			mendedNode: floodingOnce,
			rule:       "ownError", advice: `does not support topology.*add a handler`,
			evidence: `cannot begin`,
		},
		{
			name: "refusals miss --availability", options: total.With(Flags{Workload: "lin-kv"}),
			node: viaService("lin-kv"), mendedOptions: Flags{Availability: "0.1"},
			rule: "ownError", advice: `are correct answers.*Lower it`, evidence: `--availability`,
		},
		{
			name: "no cas", options: Flags{Workload: "lin-kv", NodeCount: 1},
			node: func(n *sketch) {
				if ownRegisters(n, func(fields) {}); !n.mended {
					n.on["cas"] = func(m letter) { n.fail(m, 10) }
				}
			},
			rule: "ownError", advice: `does not support cas: add a handler`, evidence: `code 10`,
		},
		{
			name: "key not seen yet", options: total.With(Flags{NodeCount: 2, Concurrency: "1"}),
			node: echoViaPeer,
			rule: "errorPassedOn", advice: `[Rr]ead it again until it appears`, evidence: `stale`,
		},
		{
			name:    "cas cannot create the key",
			options: Flags{Workload: "unique-ids", NodeCount: 1},
			node:    countingInLinKV(false, true), mendedNode: countingInLinKV(true, true),
			rule: "errorPassedOn", advice: `[Ss]et create_if_not_exists`, evidence: `code 20`,
		},
		{
			name: "failed cas passed on", options: total.With(Flags{Workload: "unique-ids"}),
			node: countingInLinKV(true, false), mendedNode: countingInLinKV(true, true),
			rule: "errorPassedOn", advice: `[Rr]ead it again, and retry the cas`,
			evidence: `code 22`,
		},
	})
}

// Slowness can make a node unavailable, but it cannot take away a handler. What only the advice
// shows changes no verdict, but the user still gets that advice.
func TestBusyMachineDowngradesOnlySlowness(t *testing.T) {
	t.Parallel()
	r, _ := unsupported.run(t, "echo", starveIn(loadPhase, finalPhase))
	if r.Verdict != checker.Invalid || r.Excused || summary.FirstFinding(r.Result).Advice == "" {
		t.Errorf("error 10: %s, %+v", r.Verdict, summary.FirstFinding(r.Result))
	}
	for _, m := range []mistake{missingKey, localSet, unavailable} {
		r, _ := m.run(t, "echo", starveIn(loadPhase, finalPhase))
		first := summary.FirstFinding(r.Result)
		isBusy := r.Verdict == checker.Unknown && first.Text == r.Busy && r.Reasons[0] == r.Busy
		isShown := strings.Contains(strings.Join(first.Evidence.Strings(), " "), r.Findings[1].Text)
		if !isBusy || !isShown || (first.Advice == "") != (m.advice == "") {
			t.Errorf("%s: %s, %+v", m.name, r.Verdict, first)
		}
	}
}

// The lack of a message proves nothing if the nodes had no time to send it, or without a journal.
func TestNoAdviceWithoutEvidence(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		mistake
		prepare func(*machine)
	}{
		"busy": {oneHop, starveIn(finalPhase)},
		"no journal": {localSet, func(m *machine) {
			m.Ended = func(e *judge.Evidence) {
				_ = os.Remove(filepath.Join(e.Dir, network.MessagesFile))
			}
		}},
	} {
		r, _ := c.run(t, "broadcast", c.prepare)
		for _, f := range r.Findings {
			if f.Advice != "" {
				t.Errorf("%s: %s", name, f.Advice)
			}
		}
		if r.Verdict == checker.Valid {
			t.Errorf("%s: valid", name)
		}
	}
}
