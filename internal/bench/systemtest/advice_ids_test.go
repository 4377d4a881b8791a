package systemtest

import (
	"fmt"
	"testing"
	"time"
)

// generating returns a node of unique-ids whose nth ID is id(n, request, nth).
func generating(id func(n *sketch, m letter, count int) any) func(*sketch) {
	return func(n *sketch) {
		count := 0
		n.on["generate"] = func(m letter) { count++; n.ok(m, fields{"id": id(n, m, count)}) }
	}
}

// named returns an ID of the node's name and a value.
func (n *sketch) named(value any) string { return fmt.Sprint(n.id, "-", value) }

// counting is a node whose IDs lack its name.
var counting = generating(func(n *sketch, _ letter, count int) any {
	return ifMended[any](n, n.named(count), count)
})

// tellingTime is a node whose IDs have the time in seconds.
var tellingTime = generating(func(n *sketch, _ letter, count int) any {
	return n.named(ifMended[any](n, count, time.Now().Unix()))
})

func TestAdviceOnIDs(t *testing.T) {
	crowded := Flags{NodeCount: 1, Concurrency: "4"}
	testAdvice(t, "unique-ids", []mistake{
		{
			name: "counter", node: counting,
			rule: "idRepeated", advice: `Put the node's name`, evidence: `returned 1`,
		},
		{
			name: "counter, as maelstrom", linked: true, node: counting,
			rule: "idRepeated", advice: `Put the node's name`, evidence: `returned 1`,
		},
		{
			name: "clock",
			node: tellingTime,
			rule: "idRepeated", advice: `from the clock.*Beside the node's name, use a counter`,
			evidence: `returned`,
		},
		{
			name: "msg_id",
			node: generating(func(n *sketch, m letter, count int) any {
				return n.named(ifMended(n, count, m.int("msg_id")))
			}),
			rule: "idRepeated", advice: `request's msg_id.*node's name, use a counter`,
			evidence: `returned`,
		},
		{
			name: "no separator", options: Flags{NodeCount: 12, Rate: 300},
			node: generating(func(n *sketch, _ letter, count int) any {
				return fmt.Sprint(n.id, ifMended(n, "-", ""), count)
			}),
			evidence: `returned`,
		},
		{
			name: "all names",
			node: generating(func(n *sketch, _ letter, count int) any {
				return fmt.Sprint(ifMended(n, n.id, "[n0 n1 n2]"), "-", count)
			}),
			evidence: `returned`,
		},
		{
			name: "wraps around",
			node: generating(func(n *sketch, _ letter, count int) any {
				return n.named(ifMended(n, count, count%7))
			}),
			evidence: `returned`,
		},
		{
			name: "start time and a counter that wraps",
			node: func(n *sketch) {
				start := time.Now().Unix()
				generating(func(n *sketch, _ letter, count int) any {
					return n.named(fmt.Sprint(start, "-", ifMended(n, count, count%7)))
				})(n)
			},
			evidence: `returned`,
		},
		{
			name: "rounded",
			node: generating(func(n *sketch, _ letter, count int) any {
				id := 1<<60 | int64(n.id[1])<<30 | int64(count)
				return ifMended[any](n, fmt.Sprint(id), float64(id))
			}),
			rule: "idRounded", advice: `above 2\^53.*as a string that includes a counter\.`,
			evidence: `generate_ok: id 1152`,
		},
		{
			// A string alone would not make it unique.
			name: "scaled clock", options: Flags{NodeCount: 1},
			node: generating(func(n *sketch, _ letter, count int) any {
				id := time.Now().Unix()*1e9 + 1e6
				return ifMended[any](n, fmt.Sprint(id, "-", count), id)
			}),
			rule: "idRounded", advice: `as a string that includes a counter`,
		},
		{
			name: "large, without low bits",
			node: generating(func(n *sketch, _ letter, count int) any {
				return ifMended[any](n, n.named(count), 1<<60|int64(count/2)<<22)
			}),
			evidence: `lowest bits are all 0`,
		},
		{
			name: "large, but exact",
			node: generating(func(n *sketch, _ letter, count int) any {
				return 1<<60 | int64(n.id[1])<<30 | int64(ifMended(n, count, count%7))
			}),
			evidence: `generate_ok: id 1152`,
		},
		{
			name: "constant", options: crowded,
			node: func(n *sketch) {
				count := 0
				n.on["generate"] = func(m letter) {
					n.after(100*time.Millisecond, func() {
						count++
						n.ok(m, fields{"id": ifMended(n, count, 0)})
					})
				}
			},
			evidence: `generate_ok: id 0`,
		},
		{
			name: "no lock", options: crowded,
			node: func(n *sketch) {
				count := 0
				n.on["generate"] = func(m letter) {
					early := count
					n.after(20*time.Millisecond, func() {
						n.ok(m, fields{"id": ifMended(n, count, early)})
						count++
					})
				}
			},
			rule: "idRepeated", advice: `in one step, under a lock`, evidence: `returned`,
		},
		{
			name: "restart", options: killedOften,
			node:     startingOver,
			rule:     "idRepeated",
			advice:   `after a restart.*new random number at each start`,
			evidence: `had been killed`,
		},
		{
			name:    "wraps around between kills",
			options: killedOften.With(Flags{NodeCount: 1, Rate: 50}),
			node: func(n *sketch) {
				afterRestarts(func(count int) int {
					return ifMended(n, count, min(count-1, 10+(count-1)%5))
				})(n)
			},
			advice: `^$|does not survive a restart`, evidence: `had been killed`,
		},
	})
}

// afterRestarts returns a node whose count starts over. Mended, it adds a number for each start.
func afterRestarts(id func(count int) int) func(*sketch) {
	return func(n *sketch) {
		start := ifMended(n, fmt.Sprint(time.Now().UnixNano(), "-"), "")
		generating(func(n *sketch, _ letter, count int) any {
			return n.named(fmt.Sprint(start, id(count)))
		})(n)
	}
}

// startingOver is a node whose IDs are unique until it is killed.
var startingOver = afterRestarts(func(count int) int { return count })
