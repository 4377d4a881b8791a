package systemtest

import (
	"maps"
	"testing"
	"time"
)

// These nodes lose an update that a read has returned, although they have not acknowledged it.

// confirmedByAll answers a broadcast once all peers have confirmed it, and sends it only once.
func confirmedByAll(n *sketch) {
	s := newSetNode(n)
	s.acknowledge("gossip")
	send := ifMended(n, n.insist, n.call)
	n.on["broadcast"] = func(m letter) {
		s.add(m.int("message"), m.src)
		missing := len(n.peers)
		for _, peer := range n.peers {
			send(peer, "gossip", payloadOf(m), func(letter) {
				if missing--; missing == 0 {
					n.ok(m, nil)
				}
			})
		}
	}
}

// undoesAnAdd is a counter that does not answer its first add, and takes it back later.
func undoesAnAdd(n *sketch) {
	sum, first := 0, true
	n.on["read"] = func(m letter) { n.ok(m, fields{"value": sum}) }
	n.on["add"] = func(m letter) {
		delta := m.int("delta")
		if sum += delta; !first || delta == 0 {
			n.ok(m, nil)
			return
		}
		if first = false; !n.mended {
			n.after(replyTimeout, func() { sum -= delta })
		}
	}
}

// undoesLateSends is a log that answers late sends with error 13, and drops them after the load.
func undoesLateSends(l *logNode) {
	late, kept := false, map[string][]int{}
	l.after(time.Second, func() {
		late = true
		maps.Copy(kept, l.logs)
	})
	if !l.mended {
		l.after(settle, func() { l.logs = kept })
	}
	l.on["send"] = func(m letter) {
		if offset := l.store(m); !late {
			l.ok(m, fields{"offset": offset})
		} else {
			l.fail(m, 13)
		}
	}
}

// forgetsPending is a set that keeps on disk only what it has acknowledged: the even messages.
func forgetsPending(n *sketch) {
	stored := onDisk(n, "messages", &[]int{})
	has := append([]int{}, *stored...)
	n.on["read"] = func(m letter) { n.ok(m, fields{"messages": has}) }
	n.on["broadcast"] = func(m letter) {
		message := m.int("message")
		if has = append(has, message); message%2 == 0 || n.mended {
			*stored = append(*stored, message)
		}
		if message%2 == 0 {
			n.ok(m, nil)
		}
	}
}

func TestAdviceOnUnacknowledgedUpdates(t *testing.T) {
	many := Flags{NodeCount: 1, Concurrency: "20"}
	testAdvice(t, "broadcast", []mistake{
		{
			name: "confirmed by all, but sent once", options: cutOften, node: confirmedByAll,
			rule: "elementNotSpread", advice: `Resend each update`,
			evidence: `did not acknowledge it, but n\d returned it`,
		},
		{
			name: "forgotten in a kill", options: killedOften.With(many), node: forgetsPending,
			advice:   `^n0 did not get message \d+ back after a restart`,
			evidence: `did not acknowledge it(?s:.*)was killed`,
		},
		{
			name: "add taken back", options: many.With(Flags{Workload: "pn-counter", Seed: 3}),
			node:     undoesAnAdd,
			evidence: `from unacknowledged adds(?s:.*)read_ok: value(?s:.*)read_ok: value`,
		},
		{
			name: "send taken back", options: Flags{Workload: "kafka", NodeCount: 1, Rate: 200},
			node:     logging(undoesLateSends),
			evidence: `final polls of n0 lack it(?s:.*)send: key`,
		},
	})
}
