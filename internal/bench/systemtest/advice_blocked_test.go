package systemtest

import (
	"fmt"
	"testing"
)

// These nodes stop serving after a reply that is an error. Only some wait for it on the thread that
// reads stdin.

func replyWithID(n *sketch, m letter) {
	n.ok(m, fields{"id": fmt.Sprint(m.src, "-", m.int("msg_id"))})
}

// blockedAt returns a node that calls dest for each request, unless it is dest, and blocks in the
// first call. The mended node goes on after the reply, whatever that is.
func blockedAt(dest, kind string, body fields) func(*sketch) {
	return func(n *sketch) {
		n.on["generate"] = func(m letter) {
			if dest == n.id {
				replyWithID(n, m)
				return
			}
			n.call(dest, kind, body, func(letter) { replyWithID(n, m) })
			n.deaf = !n.mended
		}
		n.on["reserve"] = func(m letter) { n.fail(m, 11) }
	}
}

// failsOnMissingKey returns a node that stops serving if the key "limit-<its ID>" is missing.
func failsOnMissingKey(start, failed func(*sketch)) func(*sketch) {
	return func(n *sketch) {
		start(n)
		n.on["generate"] = func(m letter) {
			n.call("lin-kv", "read", fields{"key": "limit-" + n.id}, func(reply letter) {
				if n.deaf = reply.failed() && !n.mended; n.deaf {
					failed(n)
					return
				}
				replyWithID(n, m)
			})
		}
	}
}

func TestAdviceOnWaitsForErrors(t *testing.T) {
	const blocked = `It is blocked.*thread that reads stdin`
	long := Flags{TimeLimit: 7, Rate: 10, Concurrency: "1n", Availability: "total"}
	testAdvice(t, "unique-ids", []mistake{
		{
			name: "missing key", options: long,
			node:   blockedAt("seq-kv", "read", fields{"key": "next"}),
			advice: blocked, rule: "waitForReply", evidence: `=> error: code 20`,
		},
		{
			name: "error of a peer", options: long,
			node:   blockedAt("n0", "reserve", nil),
			advice: blocked, rule: "waitForReply", evidence: `reserve => error: code 11`,
		},
		{
			name: "exception under a lock", options: long,
			node: failsOnMissingKey(func(*sketch) {}, func(n *sketch) {
				fmt.Fprintln(n.stderr, "Traceback (most recent call last):\nKeyError: 'value'")
			}),
			evidence: `KeyError: 'value'`,
		},
		{
			name: "lock kept after an error", options: long,
			node: failsOnMissingKey(func(n *sketch) {
				if n.id != "n0" {
					n.call("lin-kv", "write", fields{"key": "limit-" + n.id, "value": 1}, nil)
				}
			}, func(*sketch) {}),
			evidence: `=> error: code 20`,
		},
	})
}
