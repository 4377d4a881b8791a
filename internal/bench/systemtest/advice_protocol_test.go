package systemtest

import (
	"fmt"
	"io"
	"regexp"
	"testing"
	"time"
)

// rewriter replaces a pattern in each line that a node prints.
type rewriter struct {
	io.Writer
	pattern     *regexp.Regexp
	replacement string
}

func (w rewriter) Write(line []byte) (int, error) {
	_, err := w.Writer.Write(w.pattern.ReplaceAll(line, []byte(w.replacement)))
	return len(line), err
}

// garbling returns a node whose output has a replacement for a pattern, unless it is mended.
func garbling(node func(*sketch), pattern, replacement string) func(*sketch) {
	return func(n *sketch) {
		if node(n); !n.mended {
			n.stdout = rewriter{n.stdout, regexp.MustCompile(pattern), replacement}
		}
	}
}

// In virtual time the bench cannot see whether a node reads or flushes, so scripts/explain has the
// nodes that do not answer init.
func TestAdviceOnTheProtocol(t *testing.T) {
	one := Flags{NodeCount: 1}
	appends := one.With(Flags{Workload: "txn-list-append"})
	readAsAppend := garbling(inOwnMemory, `\["r",`, `["append",`)
	testAdvice(t, "echo", []mistake{
		{
			name: "no in_reply_to", options: one,
			node:     garbling(echoing, `"in_reply_to":\d+,`, ``),
			evidence: `in_reply_to`,
		},
		{
			name: "debug output", options: one,
			node: func(n *sketch) {
				echoing(n)
				fmt.Fprintln(ifMended(n, n.stderr, n.stdout), "received init")
			},
			advice: `Print it on stderr`, evidence: `not JSON(?s:.*)received init`,
		},
		{
			name: "src and dest not swapped", options: one,
			node:     garbling(echoing, `"dest":("\w+"),"src":("\w+")`, `"dest":$2,"src":$1`),
			evidence: `\bsrc\b`,
		},
		{
			name: "wrong type", options: one,
			node:     garbling(echoing, `echo_ok`, `echo`),
			evidence: `type(?s:.*)echo_ok`,
		},
		{
			name: "wrong field", options: Flags{Workload: "broadcast"},
			node:     garbling(floodingOnce, `"messages"`, `"message"`),
			evidence: `"messages"`,
		},
		{name: "read as append", options: appends, node: readAsAppend, evidence: `answers r `},
		{
			name: "read as append, as maelstrom", linked: true,
			options: Flags{Workload: "txn-list-append", Nodes: []string{"n1"}},
			node:    readAsAppend, evidence: `answers r `,
		},
	})
}

func TestAdviceOnClosedClients(t *testing.T) {
	// replier returns a set on one node, which answers its third add by reply.
	replier := func(reply func(*sketch, letter)) func(*sketch) {
		return func(n *sketch) {
			elements := []int{}
			n.on["read"] = func(m letter) { n.ok(m, fields{"value": elements}) }
			n.on["add"] = func(m letter) {
				if elements = append(elements, m.int("element")); len(elements) != 3 || n.mended {
					n.ok(m, nil)
					return
				}
				reply(n, m)
			}
		}
	}
	alone := Flags{
		NodeCount: 1, Concurrency: "1", TimeLimit: 13, Rate: 5, Availability: "total",
		MaelstromQuirks: true,
	}
	testAdvice(t, "g-set", []mistake{
		{
			name: "late reply", options: alone,
			node: replier(func(n *sketch, m letter) {
				n.after(6*time.Second, func() { n.ok(m, nil) })
			}),
			evidence: `its reply to c\d+ is late`,
		},
		{
			name: "reply after an error", options: alone,
			node: replier(func(n *sketch, m letter) {
				n.fail(m, 13)
				n.after(time.Second, func() { n.ok(m, nil) })
			}),
			evidence: `a second time, and that client is closed`,
		},
		{
			name: "wrong client", options: alone,
			node:     replier(func(n *sketch, m letter) { n.ok(letter{"c99", m.body}, nil) }),
			evidence: `its dest "c99" is unknown`,
		},
	})
}
