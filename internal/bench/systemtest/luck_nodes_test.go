package systemtest

import (
	"fmt"
	"time"

	"github.com/tidwall/gjson"
)

// This file has the nodes of TestLuck: a replica for each workload, and ways to send its updates.

// A sender returns the function with which a replica sends each update to its peers.
type sender func(n *sketch) (send func(update any))

// withRetries sends an update to each peer until it is acknowledged, or until there is no further
// delay before the k-th retry.
func withRetries(delay func(k int) (time.Duration, bool)) sender {
	return func(n *sketch) func(any) {
		var try func(peer string, update any, k int)
		try = func(peer string, update any, k int) {
			acknowledged := false
			n.call(peer, "copy", fields{"all": []any{update}}, func(letter) { acknowledged = true })
			if d, again := delay(k); again {
				n.after(d, func() {
					if !acknowledged {
						try(peer, update, k+1)
					}
				})
			}
		}
		return func(update any) {
			for _, peer := range n.peers {
				try(peer, update, 0)
			}
		}
	}
}

func retrying(times int) sender {
	return withRetries(func(k int) (time.Duration, bool) { return time.Second, k < times })
}

// backingOff doubles its delay from 250 ms up to a limit.
func backingOff(limit time.Duration) sender {
	return withRetries(func(k int) (time.Duration, bool) {
		return min(250*time.Millisecond<<min(k, 10), limit), true
	})
}

// gossiping sends each peer the updates that it has not acknowledged, every two seconds.
func gossiping(n *sketch) func(any) {
	var all []any
	known := map[string]int{}
	n.every(2*time.Second, func() {
		for _, peer := range n.peers {
			if sent := len(all); known[peer] < sent {
				n.call(peer, "copy", fields{"all": all[known[peer]:]},
					func(letter) { known[peer] = max(known[peer], sent) })
			}
		}
	})
	return func(update any) { all = append(all, update) }
}

// repeating sends all its updates with each new one, and at no other time.
func repeating(n *sketch) func(any) {
	var all []any
	return func(update any) {
		all = append(all, update)
		n.tellPeers("copy", fields{"all": all})
	}
}

// receiveCopies applies and acknowledges the updates of peers.
func receiveCopies(n *sketch, apply func(src string, update gjson.Result)) {
	n.on["copy"] = func(m letter) {
		for _, update := range m.body.Get("all").Array() {
			apply(m.src, update)
		}
		n.ok(m, nil)
	}
}

func broadcastReplica(s sender) func(*sketch) {
	return func(n *sketch) {
		send, has, list := s(n), map[int]bool{}, []int{}
		add := func(message int) {
			if !has[message] {
				has[message], list = true, append(list, message)
			}
		}
		receiveCopies(n, func(_ string, update gjson.Result) { add(int(update.Int())) })
		n.on["read"] = func(m letter) { n.ok(m, fields{"messages": list}) }
		n.on["broadcast"] = func(m letter) {
			add(m.int("message"))
			send(m.int("message"))
			n.ok(m, nil)
		}
	}
}

// counterReplica sends its own count after each add, so a later update replaces a lost one.
func counterReplica(s sender) func(*sketch) {
	return func(n *sketch) {
		send, counts := s(n), map[string]int{}
		receiveCopies(n, func(src string, count gjson.Result) {
			counts[src] = max(counts[src], int(count.Int()))
		})
		n.on["add"] = func(m letter) {
			counts[n.id] += m.int("delta")
			send(counts[n.id])
			n.ok(m, nil)
		}
		n.on["read"] = func(m letter) {
			sum := 0
			for _, count := range counts {
				sum += count
			}
			n.ok(m, fields{"value": sum})
		}
	}
}

// registersReplica orders transactions by a Lamport clock, and keeps the last write to each key.
func registersReplica(s sender) func(*sketch) {
	return func(n *sketch) {
		send, clock := s(n), 0
		values, stamps := map[int64]any{}, map[int64]string{}
		write := func(src string, time int, op gjson.Result) {
			key, stamp := op.Get("1").Int(), fmt.Sprintf("%09d %s", time, src)
			if op.Get("0").Str == "w" && stamp >= stamps[key] {
				values[key], stamps[key] = op.Get("2").Int(), stamp
			}
		}
		receiveCopies(n, func(src string, update gjson.Result) {
			time := int(update.Get("time").Int())
			clock = max(clock, time)
			for _, op := range update.Get("txn").Array() {
				write(src, time, op)
			}
		})
		n.on["txn"] = func(m letter) {
			clock++
			var done [][]any
			writes := false
			for _, op := range m.body.Get("txn").Array() {
				write(n.id, clock, op)
				f, key := op.Get("0").Str, op.Get("1").Int()
				done, writes = append(done, []any{f, key, values[key]}), writes || f == "w"
			}
			if writes {
				send(fields{"time": clock, "txn": done})
			}
			n.ok(m, fields{"txn": done})
		}
	}
}

// ownIDs needs no other node.
func ownIDs(n *sketch) {
	count := 0
	n.on["generate"] = func(m letter) {
		count++
		n.ok(m, fields{"id": fmt.Sprint(n.id, "-", count)})
	}
}

// centralIDs asks n0 once for each ID.
func centralIDs(n *sketch) {
	if ownIDs(n); n.id != "n0" {
		n.on["generate"] = func(m letter) { n.relay(m, "n0") }
	}
}
