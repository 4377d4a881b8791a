package systemtest

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"maelraft/internal/bench/result"
)

var oneClient = Flags{NodeCount: 1, Concurrency: "1"}

// countingUp writes to lin-kv 20 times for each echo, and then fails.
var countingUp = mistake{
	name: "similar calls", options: oneClient,
	node: onEcho(func(n *sketch, m letter) {
		var write func(value int)
		write = func(value int) {
			if value == 20 {
				n.fail(m, 13)
				return
			}
			n.call("lin-kv", "write", fields{"key": 1, "value": value}, func(letter) {
				write(value + 1)
			})
		}
		write(0)
	}),
	mendedNode: echoing,
	evidence: `-> n0  echo.*\n  \| .*value 0 => write_ok\n` +
		`.*19 => write_ok \(and 19 like it\)\n.*code 13$`,
}

// askThenFail makes one call for each echo.
var askThenFail = onEcho(func(n *sketch, m letter) {
	n.call("lin-tso", "ts", nil, func(letter) { n.fail(m, 13) })
})

func TestEvidenceHasTheOperationsMessages(t *testing.T) {
	testAdvice(t, "echo", []mistake{
		countingUp,
		{
			name: "setup", options: Flags{Workload: "broadcast"},
			node: func(n *sketch) {
				delete(n.on, "topology")
			},
			mendedNode: floodingOnce,
			rule:       "noReply", advice: `handler is missing`,
			evidence: `-> n\d  topology.*\n.*sent no reply`,
		},
		{
			name: "malformed reply", options: oneClient,
			node: onEcho(func(n *sketch, m letter) {
				n.answer(m, "echoed", nil)
			}),
			mendedNode: echoing,
			evidence:   `-> n0  echo.*\n.*-> c\d+  echoed`,
		},
		{
			name: "does not wait", options: oneClient,
			node: onEcho(func(n *sketch, m letter) {
				n.call("lin-tso", "ts", nil, func(letter) {})
				n.fail(m, 13)
			}),
			mendedNode: echoing,
			evidence:   `code 13 \(before any answer\)$`,
		},
		{
			name: "sole request", options: oneClient,
			node: askThenFail, mendedNode: echoing,
			evidence: `\| n0 -> lin-tso  ts => ts_ok.*\n.*code 13$`,
		},
		{
			name:    "overlapping requests",
			options: oneClient.With(Flags{Concurrency: "2", Latency: 100}),
			node:    askThenFail, mendedNode: echoing,
			evidence: `\? n0 -> lin-tso  ts => ts_ok: ts 1(?s:.*)another request`,
		},
		{
			name: "timer", options: oneClient,
			node: func(n *sketch) {
				askThenFail(n)
				n.every(7*time.Millisecond, func() {
					n.call("lin-kv", "read", fields{"key": 1}, nil)
				})
			},
			mendedNode: echoing,
			evidence:   `\| n0 -> lin-tso.*\n  \? n0 -> lin-kv`,
		},
		{
			name:    "requests for other elements",
			options: Flags{Workload: "broadcast", NodeCount: 1, Concurrency: "8", Latency: 200},
			node: flooding(func(s *setNode) {
				s.on["broadcast"] = func(m letter) {
					write := fields{"key": m.int("message"), "value": 1}
					s.call("lin-kv", "write", write, func(letter) { s.fail(m, 13) })
				}
			}),
			mendedNode: floodingOnce,
			evidence:   `broadcast: message 0\n.*key 0, value 1 => write_ok\n.*code 13`,
		},
		{
			name: "calls after the reply", options: Flags{Workload: "broadcast"},
			node: flooding(func(s *setNode) {
				s.on["gossip"] = func(letter) {}
				s.spread = func(message int, _ string) {
					s.after(time.Second, func() { s.gossip(message, s.peers...) })
				}
			}),
			mendedNode: floodingOnce,
			evidence:   `broadcast_ok\n  \? n\d -> n\d and n\d  gossip: message 0\n`,
		},
	})
}

func TestEvidenceHasTheReadThatLacksAnUpdate(t *testing.T) {
	testAdvice(t, "kafka", []mistake{
		{
			name: "poll", options: oneClient,
			node: logging(func(l *logNode) {
				l.on["poll"] = func(m letter) { l.ok(m, fields{"msgs": fields{}}) }
			}),
			mendedNode: logsAtLeader,
			evidence: `send: key "\d+".*\n.*offset 0\n` +
				`.*poll: offsets {"\d+":0,...}\n.*poll_ok: msgs {}`,
		},
		{
			name: "read", options: oneClient.With(Flags{Workload: "broadcast"}),
			node: flooding(func(s *setNode) {
				s.on["broadcast"] = func(m letter) { s.ok(m, nil) }
			}),
			mendedNode: floodingOnce,
			evidence:   `broadcast: message 0\n.*\n1\d.\d+ s .* read\n.*messages \[\]`,
		},
		{
			name: "transaction",
			options: oneClient.With(Flags{
				Workload: "txn-rw-register", ConsistencyModels: "read-uncommitted", MaxTxnLength: 10,
			}),
			node:       statelessTxns(true),
			mendedNode: keptInLinKV,
			evidence: `no node has it(?s:.*)\n1\d.\d+ s .* txn.*\n` +
				`.*txn_ok: txn \[\["r",\d+,null\]`,
		},
	})
}

// If only one transcript fits the screen, that is the last.
func TestStaleTransactionHasTheLastTranscript(t *testing.T) {
	t.Parallel()
	r, _ := mistake{node: statelessTxns(false), options: oneClient}.run(t, "txn-list-append")
	request := regexp.MustCompile(`(?m)^ *(\d+\.\d+) s .* txn: `)
	var stale int
	for _, f := range r.Findings {
		if !strings.HasSuffix(f.Name, "-realtime") {
			continue
		}
		stale++
		times := request.FindAllStringSubmatch(strings.Join(f.Evidence.Strings(), "\n"), -1)
		if len(times) != 2 || times[0][1] >= times[1][1] {
			t.Errorf("%s has the evidence %q", f.Name, f.Evidence)
		}
	}
	if stale == 0 {
		t.Errorf("the reasons are %q", r.Reasons)
	}
}

func TestFailedTransactionsPrecedeTheEmptyGraph(t *testing.T) {
	t.Parallel()
	failing := func(n *sketch) { n.on["txn"] = func(m letter) { n.fail(m, 13) } }
	r, text := mistake{node: failing, options: Flags{MaelstromQuirks: true}}.
		run(t, "txn-rw-register")
	wantInAnswer(t, text, "no txn operation succeeded", "error: code 13")
	if r.Checked.Official.Counts["empty-transaction-graph"] == 0 {
		t.Errorf("the reasons are %q", r.Reasons)
	}
}

func TestReportAndAnswerHaveTheMessages(t *testing.T) {
	t.Parallel()
	m := countingUp
	m.page = true
	r, output := m.run(t, "echo")
	page := readFile(t, r.Store, result.PageFile)
	const want = "write_ok (and 19 like it)"
	if !strings.Contains(page, want) || !strings.Contains(output, want) {
		t.Errorf("the report or the output lacks %q", want)
	}
}

// Each node has a mistake that a rule knows, and another that causes the finding.
func TestAdviceAccountsForTheOperation(t *testing.T) {
	testAdvice(t, "g-counter", []mistake{
		{
			name: "overwrites, but too high",
			node: inService("lin-kv", func(c *storedCounter) {
				c.write = func(m letter, from int) { c.writePlainly(m, from+10) }
			}),
			mendedNode: counterInLinKV,
			evidence:   `too high`,
		},
		{
			name: "overwrites, but returns 0",
			node: inService("lin-kv", func(c *storedCounter) {
				c.write = c.writePlainly
				c.on["read"] = func(m letter) { c.read(func(int) { c.ok(m, fields{"value": 0}) }) }
			}),
			mendedNode: counterInLinKV,
			evidence:   `=> read_ok: value [1-9].*\n.*read_ok: value 0`,
		},
		{
			name: "ignores a failed cas, but too high",
			node: inService("lin-kv", func(c *storedCounter) {
				c.write = func(m letter, from int) { c.cas(m, from, func(letter) { c.ok(m, nil) }) }
				c.on["read"] = func(m letter) { c.ok(m, fields{"value": 1000}) }
			}),
			mendedNode: counterInLinKV,
			evidence:   `too high`,
		},
		{
			name:    "undelivered, but only late",
			options: Flags{Workload: "broadcast", Latency: 1000},
			node: func(n *sketch) {
				s := newSetNode(n)
				n.after(11500*time.Millisecond, func() {
					n.tellPeers("state", fields{"all": s.has})
				})
			},
			mendedNode: floodingOnce,
			evidence:   `came too late`,
		},
		{
			name: "sends nothing, but too high",
			node: summing(1000), mendedNode: counterInLinKV,
			evidence: `too high`,
		},
		{
			name:    "handles an error, and fails later",
			options: oneClient.With(Flags{Workload: "echo"}),
			node: onEcho(func(n *sketch, m letter) {
				n.call("lin-kv", "read", fields{"key": 1}, func(letter) {
					n.call("lin-tso", "ts", nil, func(letter) { n.fail(m, 13) })
				})
			}),
			mendedNode: echoing,
			evidence:   `code 20.*\n.*ts_ok.*\n.*code 13`,
		},
	})
}
