package systemtest

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"
)

// logNode is a correct kafka node for a cluster of one, with places for mistakes.
type logNode struct {
	*sketch
	logs      map[string][]int
	committed fields
	from      func(requested int) int
	pairs     func(all [][]int) // changes the pairs of a key before a poll returns them
	// encode returns the field msgs of a poll. It gets nil for a key without new messages.
	encode func(msgs map[string][][]int) any
}

func logging(change func(*logNode)) func(*sketch) {
	return func(n *sketch) {
		l := &logNode{
			sketch: n, logs: inMemory(n, "logs", map[string][]int{}),
			committed: inMemory(n, "commits", fields{}),
			from:      func(requested int) int { return requested }, pairs: func([][]int) {},
			encode: withoutEmptyKeys,
		}
		n.on["send"] = func(m letter) { n.ok(m, fields{"offset": l.store(m)}) }
		n.on["poll"] = l.poll
		n.on["commit_offsets"] = func(m letter) {
			for key, offset := range m.body.Get("offsets").Map() {
				l.committed[key] = offset.Int()
			}
			n.ok(m, nil)
		}
		n.on["list_committed_offsets"] = func(m letter) {
			listed := fields{}
			for _, key := range m.body.Get("keys").Array() {
				if offset, ok := l.committed[key.Str]; ok {
					listed[key.Str] = offset
				}
			}
			n.ok(m, fields{"offsets": listed})
		}
		change(l)
	}
}

func (l *logNode) store(m letter) (offset int) {
	key := m.body.Get("key").Str
	l.logs[key] = append(l.logs[key], m.int("msg"))
	return len(l.logs[key]) - 1
}

func (l *logNode) poll(m letter) {
	msgs := map[string][][]int{}
	for key, requested := range m.body.Get("offsets").Map() {
		var pairs [][]int
		for offset := max(l.from(int(requested.Int())), 0); offset < len(l.logs[key]); offset++ {
			pairs = append(pairs, []int{offset, l.logs[key][offset]})
		}
		l.pairs(pairs)
		msgs[key] = pairs
	}
	l.ok(m, fields{"msgs": l.encode(msgs)})
}

func withoutEmptyKeys(msgs map[string][][]int) any {
	maps.DeleteFunc(msgs, func(_ string, pairs [][]int) bool { return len(pairs) == 0 })
	return msgs
}

// atLeader makes n0 serve the given types of requests.
func (n *sketch) atLeader(kinds ...string) {
	for _, kind := range kinds {
		if n.id != "n0" {
			n.on[kind] = func(m letter) { n.relay(m, "n0") }
		}
	}
}

// logsAtLeader is correct for any number of nodes.
var logsAtLeader = logging(func(l *logNode) {
	l.atLeader("send", "poll", "commit_offsets", "list_committed_offsets")
})

// exclusivePolls omits the message at the requested offset.
var exclusivePolls = logging(func(l *logNode) { l.from = func(o int) int { return o + 1 } })

// localCommits shares its logs, but not its committed offsets.
var localCommits = logging(func(l *logNode) { l.atLeader("send", "poll") })

// copyingSends makes n0 accept all sends, and share each message once with its offset.
func copyingSends(l *logNode) {
	const firstPlace = 1000 // the bench would take a small number for a key or a message
	l.on["send"] = func(m letter) {
		if l.id != "n0" {
			l.fail(m, 11)
			return
		}
		copied := payloadOf(m)
		offset := l.store(m)
		copied["place"] = firstPlace + offset
		l.share(1, "copy", copied)
		l.ok(m, fields{"offset": offset})
	}
	l.on["copy"] = func(m letter) {
		next := firstPlace + len(l.logs[m.body.Get("key").Str])
		if m.int("place") == next {
			l.store(m)
		}
		if m.int("place") <= next {
			l.ok(m, nil)
		}
	}
	l.atLeader("commit_offsets", "list_committed_offsets")
}

func TestAdviceOnLogs(t *testing.T) {
	one := Flags{NodeCount: 1, KeyCount: 2, Rate: 200}
	two := one.With(Flags{NodeCount: 2})
	testAdvice(t, "kafka", []mistake{
		{
			name: "exclusive poll", options: one,
			node:       exclusivePolls,
			mendedNode: logsAtLeader,
			rule:       "pollExcludesOffset", advice: `Include that offset`,
			evidence: `offset 0\n.*poll: offsets {"\d":0.*\n.*\[\[1,2\]`,
		},
		{
			name: "early poll", options: one,
			node:       logging(func(l *logNode) { l.from = func(o int) int { return o - 1 } }),
			mendedNode: logsAtLeader,
			evidence:   `instead of \d+(?s:.*)poll: offsets.*\n.*poll_ok`,
		},
		{
			name: "poll from the start", options: one,
			node:       logging(func(l *logNode) { l.from = func(int) int { return 0 } }),
			mendedNode: logsAtLeader,
			evidence:   `poll: offsets {"\d":[1-9].*\n.*\[\[0,1\]`,
		},
		{
			name: "send counts from 1", options: one,
			node: logging(func(l *logNode) {
				l.on["send"] = func(m letter) { l.ok(m, fields{"offset": l.store(m) + 1}) }
			}),
			mendedNode: logsAtLeader,
			evidence:   `msg 1\n.*offset 1\n.*\n.*\[\[0,1\]`,
		},
		{
			name: "positions as offsets", options: one,
			node: logging(func(l *logNode) {
				l.pairs = func(all [][]int) {
					for i := range all {
						all[i][0] = i
					}
				}
			}),
			mendedNode: logsAtLeader,
			evidence:   `poll: offsets {"\d":[1-9].*\n.*\[\[0,`,
		},
		{
			name: "swapped pairs", options: one,
			node: logging(func(l *logNode) {
				l.pairs = func(all [][]int) {
					for _, pair := range all {
						slices.Reverse(pair)
					}
				}
			}),
			mendedNode: logsAtLeader,
			rule:       "pairsSwapped", advice: `as \[offset, message\]`,
			evidence: `send_ok.*\n.*\n.*\[\[1,0\]`,
		},
		{
			name: "unsorted", options: one,
			node: logging(func(l *logNode) { l.pairs = slices.Reverse }), mendedNode: logsAtLeader,
			evidence: `\[1,2\],\[0,1\]`,
		},
		{
			name: "sorted as text", options: one,
			node: logging(func(l *logNode) {
				l.pairs = func(all [][]int) {
					slices.SortFunc(all, func(a, b []int) int {
						return strings.Compare(fmt.Sprint(a[0]), fmt.Sprint(b[0]))
					})
				}
			}),
			mendedNode: logsAtLeader,
			evidence:   `\[10,11\].*\[9,10\]`,
		},
		{
			name: "no lock", options: one.With(Flags{Concurrency: "4"}),
			node: logging(func(l *logNode) {
				l.on["send"] = func(m letter) {
					offset := len(l.logs[m.body.Get("key").Str])
					l.after(
						5*time.Millisecond,
						func() { l.store(m); l.ok(m, fields{"offset": offset}) },
					)
				}
			}),
			mendedNode: logsAtLeader,
			evidence:   `send_ok`,
		},
		{
			name: "failed cas ignored", options: two.With(Flags{Concurrency: "2"}),
			node: logging(func(l *logNode) {
				l.on["send"] = func(m letter) {
					key := m.body.Get("key").Str
					l.call("lin-kv", "read", fields{"key": key}, func(got letter) {
						next := got.int("value")
						cas := fields{
							"key":                  key,
							"from":                 next,
							"to":                   next + 1,
							"create_if_not_exists": true,
						}
						l.call("lin-kv", "cas", cas, func(letter) {
							l.call(
								"lin-kv",
								"write",
								fields{"key": key + "/last", "value": 0},
								func(letter) {
									l.ok(m, fields{"offset": next})
								},
							)
						})
					})
				}
			}),
			mendedNode: keptInLinKV,
			rule:       "failedCASAcknowledged", advice: `although its cas failed`,
			evidence: `code 22(?s:.*)send_ok`,
		},
		{
			name: "own offsets", options: two,
			node: logging(func(l *logNode) {
				l.on["copy"] = func(m letter) { l.store(m) }
				send := l.on["send"]
				l.on["send"] = func(m letter) { send(m); l.tellPeers("copy", payloadOf(m)) }
				l.atLeader("commit_offsets", "list_committed_offsets")
			}),
			mendedNode: logsAtLeader,
			evidence:   `send_ok`,
		},
		{
			name: "local commits", options: two,
			node: localCommits,
			mendedNode: logging(func(l *logNode) {
				l.atLeader("send", "poll")
				l.keepInKey("lin-kv", storeWithCas, "commit_offsets", "list_committed_offsets")
			}),
			rule:     "commitKeptLocally",
			advice:   `committed offsets to itself.*[Ss]tore them in lin-kv`,
			evidence: `commit_offsets_ok`,
		},
		{
			name: "lists 0", options: one,
			node: logging(func(l *logNode) {
				for key := range 10 {
					l.committed[fmt.Sprint(key)] = 0
				}
				l.on["poll"] = func(m letter) {
					if m.int("msg_id") > 100 {
						m.body = m.body.Get(`{msg_id,type}`)
					}
					l.poll(m)
				}
			}),
			mendedNode: logsAtLeader,
			rule:       "zeroForNoCommit", advice: `Omit such keys`,
			evidence: `list_committed_offsets_ok: offsets {"\d":0`,
		},
		{
			name: "copies sent once", options: two.With(cutOften),
			node: logging(func(l *logNode) {
				l.on["copy"] = func(m letter) { l.store(m) }
				send := l.on["send"]
				l.on["send"] = func(m letter) { send(m); l.tellPeers("copy", payloadOf(m)) }
				l.atLeader("commit_offsets", "list_committed_offsets")
				if l.id != "n0" {
					l.on["send"] = func(m letter) { l.fail(m, 11) }
					l.on["commit_offsets"] = func(m letter) { l.ok(m, nil) }
					l.on["list_committed_offsets"] = func(m letter) {
						l.ok(m, fields{"offsets": fields{}})
					}
				}
			}),
			mendedNode: logsAtLeader,
			advice:     `^$|Resend each update`, evidence: `copy: key.*\(dropped\)(?s:.*)poll_ok`,
		},
		{
			name: "local", options: two,
			node: logging(func(*logNode) {}), mendedNode: logsAtLeader,
			rule: "keptLocally", advice: reachOthers, evidence: `offset`,
		},
		{
			name: "commits not sent", options: two,
			node: logging(func(l *logNode) {
				l.atLeader("send", "poll")
				if !l.mended {
					return
				}
				commit := l.on["commit_offsets"]
				l.on["committed"] = commit
				l.on["commit_offsets"] = func(m letter) {
					l.call(l.peers[0], "committed", payloadOf(m), func(letter) { commit(m) })
				}
			}),
			rule: "commitKeptLocally", advice: `send them to the other nodes`,
		},
		{
			name: "numbered copies sent once", options: cutOften.With(Flags{NodeCount: 2}),
			node: logging(copyingSends),
			rule: "sendNotSpread", advice: `Resend each update until`, evidence: `dropped`,
		},
	})
}

// hidesLastMessage is a log on one node whose polls omit the last message of each key. It forgets
// its commits, which Maelstrom allows.
func hidesLastMessage(n *sketch) {
	logs := map[string][]any{}
	n.on["send"] = func(m letter) {
		key := m.body.Get("key").Str
		logs[key] = append(logs[key], []int{len(logs[key]), m.int("msg")})
		n.ok(m, fields{"offset": len(logs[key]) - 1})
	}
	n.on["poll"] = func(m letter) {
		all := fields{}
		for key, from := range m.body.Get("offsets").Map() {
			if log := logs[key]; len(log) > 0 {
				end := len(log) - ifMended(n, 0, 1)
				all[key] = log[min(int(from.Int()), end):end]
			}
		}
		n.ok(m, fields{"msgs": all})
	}
	n.on["commit_offsets"] = func(m letter) { n.ok(m, nil) }
	n.on["list_committed_offsets"] = func(m letter) { n.ok(m, fields{"offsets": fields{}}) }
}

func TestAdviceOnEmptyPolls(t *testing.T) {
	testAdvice(t, "kafka", []mistake{{
		name: "only message hidden", node: hidesLastMessage,
		options:  Flags{NodeCount: 1, Rate: 5, MaelstromQuirks: true, Seed: 1},
		evidence: `n0 acknowledged \d+ at offset 0 of key \d+, but every successful poll`,
	}})
}
