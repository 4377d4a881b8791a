package systemtest

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"maelraft/internal/bench/result"
)

// raise prints a trace of Python. Each name has its own place.
func (n *sketch) raise(name string) {
	fmt.Fprintf(n.stderr, "Traceback (most recent call last):\n  File \"%s.py\", line 1, in f\n"+
		"%[1]sError: %d\n", name, time.Now().UnixNano())
}

// afterEach makes a node raise an exception after it has handled a message of a type.
func (n *sketch) afterEach(kind, name string) {
	handle := n.on[kind]
	n.on[kind] = func(m letter) {
		if handle != nil {
			handle(m)
		}
		n.raise(name)
	}
}

// withStray returns a node that also raises a harmless exception when it starts.
func withStray(node func(*sketch)) func(*sketch) {
	return func(n *sketch) {
		fmt.Fprintln(n.stderr, "Traceback (most recent call last):\nStrayError: no settings")
		node(n)
	}
}

// ignoringStore is a node of txn-list-append that ignores what it reads from lin-kv. It raises an
// exception for each transaction that fails, or with retries for each cas that does.
func ignoringStore(retries bool) func(*sketch) {
	return func(n *sketch) {
		n.on["txn"] = func(m letter) {
			n.call("lin-kv", "read", fields{"key": "db"}, func(old letter) {
				cas := fields{"key": "db", "from": old.int("value"), "to": old.int("value") + 1}
				cas["create_if_not_exists"] = true
				n.call("lin-kv", "cas", cas, func(reply letter) {
					if !reply.failed() {
						l := lists{}
						n.ok(m, fields{"txn": l.execute(m.body.Get("txn").Array(), l, false)})
					} else if n.raise("Stray"); retries {
						n.on["txn"](m)
					} else {
						n.fail(m, 30)
					}
				})
			})
		}
	}
}

var citedName = regexp.MustCompile(`printed on stderr: .*?(\w+)Error`)

// cites returns a check that a finding cites the exception of a name and no other, or none for "".
func cites(name string) func(*testing.T, result.Finding) {
	return func(t *testing.T, f result.Finding) {
		if cited, namesLog := exceptionsIn(f); cited != name || namesLog {
			t.Errorf("want the exception %q and no log, got %q", name, f.Evidence)
		}
	}
}

// namesALog checks that a finding points to a log, and cites no exception.
func namesALog(t *testing.T, f result.Finding) {
	if cited, namesLog := exceptionsIn(f); cited != "" || !namesLog {
		t.Errorf("want a log and no exception, got %q", f.Evidence)
	}
}

func exceptionsIn(f result.Finding) (cited string, namesLog bool) {
	evidence := strings.Join(f.Evidence.Strings(), "\n")
	for _, match := range citedName.FindAllStringSubmatch(evidence, -1) {
		cited += match[1]
	}
	return cited, strings.Contains(evidence, ".log")
}

func TestExceptionsOfFailedOperations(t *testing.T) {
	const endsEarly = "ends with this exception"
	raising := onEcho(func(n *sketch, _ letter) { n.raise("Handler") })
	allServed := twoRounds.With(total)
	echo := func(n *sketch, m letter) { n.ok(m, payloadOf(m)) }
	testAdvice(t, "echo", []mistake{
		{
			name: "second", options: twoRounds,
			node: withStray(raising), mendedNode: withStray(echoing),
			rule: "handlerFailed", advice: endsEarly, check: cites("Handler"),
		},
		{
			name: "of two kinds", options: twoRounds,
			node: func(n *sketch) {
				names := []string{"Handler", "Other"}
				n.on["echo"] = func(letter) { n.raise(names[n.lastID%2]); n.lastID++ }
			},
			mendedNode: echoing,
			rule:       "handlerFailed", advice: endsEarly, check: cites("Handler"),
		},
		{
			name: "beside handled ones", options: twoRounds,
			node: func(n *sketch) {
				n.on["echo"] = func(m letter) {
					if n.lastID++; n.lastID < 4 {
						n.raise("Stray")
						n.fail(m, 11)
					}
				}
			},
			mendedNode: echoing,
			check:      cites(""),
		},
		{
			name: "of a timer", options: twoRounds.With(Flags{Workload: "broadcast"}),
			node: func(n *sketch) {
				if floodingOnce(n); !n.mended {
					delete(n.on, "broadcast")
				}
				n.every(100*time.Millisecond, func() { n.raise("Stray") })
			},
			rule: "noReply", advice: "handler is missing", check: cites(""),
		},
		{
			name: "that others survive", options: allServed,
			node: withStray(onEcho(func(n *sketch, m letter) {
				if n.id != "n1" {
					echo(n, m)
				}
			})),
			mendedNode: withStray(echoing),
			check:      namesALog,
		},
		{
			name: "that ends the worker", options: twoRounds,
			node: onEcho(func(n *sketch, _ letter) {
				n.raise("Worker")
				n.deaf = true
			}),
			mendedNode: echoing,
			check:      cites("Worker"),
		},
		{
			name: "at a peer", options: twoRounds,
			node: func(n *sketch) {
				n.on["echo"] = func(letter) { n.call(n.peers[0], "copy", nil, nil) }
				n.afterEach("copy", "Peer")
			},
			mendedNode: copying,
			rule:       "waitForReply", advice: "a copy message", check: cites("Peer"),
		},
		{
			name: "behind an error",
			node: withStray(onEcho(func(n *sketch, m letter) {
				n.raise("Handler")
				n.fail(m, 14)
			})),
			mendedNode: withStray(echoing),
			check:      cites("Handler"),
		},
		{
			name: "beside an error",
			node: withStray(onEcho(func(n *sketch, m letter) {
				n.fail(m, 14)
			})),
			mendedNode: withStray(echoing),
			check:      namesALog,
		},
		{
			name: "beside a wrong reply",
			node: withStray(onEcho(func(n *sketch, m letter) {
				n.ok(m, fields{"echo": "other"})
			})),
			mendedNode: withStray(echoing),
			check:      cites(""),
		},
	})
}

func TestExceptionsOfOperationsThatSucceeded(t *testing.T) {
	line, appends := Flags{Topology: "line"}, Flags{Workload: "txn-list-append", Latency: 2}
	local := func(change func(*sketch)) func(*sketch) {
		return func(n *sketch) { newSetNode(n); change(n) }
	}
	testAdvice(t, "broadcast", []mistake{
		{
			name: "of failed ones", options: appends,
			node: ignoringStore(false), mendedNode: keptInLinKV,
			evidence: "-> lin-kv", check: cites(""),
		},
		{
			name: "of retries", options: appends,
			node: ignoringStore(true), mendedNode: keptInLinKV,
			evidence: "-> lin-kv", check: cites(""),
		},
		{
			name: "at the start", options: line,
			node: withStray(oneHop.node), mendedNode: withStray(floodingOnce),
			rule: "elementNotSpread", advice: oneHop.advice, check: cites(""),
		},
		{
			name: "of reads",
			node: local(func(n *sketch) {
				n.afterEach("read", "Stray")
			}),
			mendedNode: floodingOnce,
			rule:       "keptLocally", advice: localSet.advice, check: cites(""),
		},
		{
			name: "at one node",
			node: local(func(n *sketch) {
				if n.id != "n2" {
					n.raise("Stray")
				}
			}),
			mendedNode: floodingOnce,
			rule:       "keptLocally", advice: localSet.advice, check: cites(""),
		},
		{
			name: "that ends a timer",
			node: local(func(n *sketch) {
				n.after(time.Second, func() { n.raise("Timer") })
			}),
			mendedNode: floodingOnce,
			evidence:   "sent no message", check: cites("Timer"),
		},
		{
			name: "after the reply",
			node: withStray(local(func(n *sketch) {
				n.afterEach("broadcast", "Spread")
			})),
			mendedNode: withStray(floodingOnce),
			check:      cites("Spread"),
		},
		{
			name: "before forwarding", options: line,
			node: withStray(func(n *sketch) {
				oneHop.node(n)
				n.afterEach("gossip", "Forward")
			}),
			mendedNode: withStray(floodingOnce),
			check:      cites("Forward"),
		},
		{
			name: "of other messages", options: line,
			node: func(n *sketch) {
				oneHop.node(n)
				n.every(time.Second, func() { n.send(n.neighbors[0], "ping", nil) })
				n.afterEach("ping", "Stray")
			},
			mendedNode: floodingOnce,
			rule:       "elementNotSpread", advice: oneHop.advice, check: cites(""),
		},
		{
			name: "that may end the retries", options: line.With(cutOften),
			node: flooding(func(s *setNode) {
				s.after(time.Second, func() { s.raise("Retry") })
			}),
			mendedNode: floodingUntilAcknowledged,
			rule:       "elementNotSpread", advice: "Resend each update", check: namesALog,
		},
	})
}

func TestAdviceOnChainedExceptions(t *testing.T) {
	const trace = `Traceback (most recent call last):
  File "/app/node.py", line 7, in handle
KeyError: 'c2'

During handling of the above exception, another exception occurred:

Traceback (most recent call last):
  File "/app/node.py", line 9, in handle
TypeError: 'NoneType' object is not subscriptable`
	testAdvice(t, "echo", []mistake{{
		name: "bug in an except block", options: Flags{NodeCount: 1, TimeLimit: 7, Rate: 10},
		node: func(n *sketch) {
			n.on["echo"] = func(m letter) {
				if n.mended {
					n.ok(m, payloadOf(m))
				} else {
					fmt.Fprintln(n.stderr, trace)
				}
			}
		},
		advice: `ends with this exception`, rule: "handlerFailed",
		evidence: `node.py:9: TypeError.*\n.*reported 4 exceptions, and left 4 requests`,
	}})
}
