package systemtest

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"maelraft/internal/bench/check"
	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/cluster/clock"
	"maelraft/internal/bench/store"
	"maelraft/internal/bench/summary"
	"maelraft/internal/testkit/short"
)

// slowly returns a node that takes in its input at once, and spends a time on each message.
func slowly(cost time.Duration, node func(*sketch)) func(*sketch) {
	return withBacklog(cost, func(int) int { return 0 }, node)
}

// inThreads is like slowly for a node whose threads get a lock in any order.
func inThreads(cost time.Duration, node func(*sketch)) func(*sketch) {
	return func(n *sketch) { withBacklog(cost, clock.Stream(1, "threads", n.id).IntN, node)(n) }
}

// withBacklog returns a slow node. pick selects the next of the messages that wait.
func withBacklog(cost time.Duration, pick func(int) int, node func(*sketch)) func(*sketch) {
	return func(n *sketch) {
		node(n)
		var backlog []func()
		var work func()
		work = func() {
			i := pick(len(backlog))
			backlog[i]()
			backlog[i] = backlog[0]
			if backlog = backlog[1:]; len(backlog) > 0 {
				n.after(cost, work)
			}
		}
		for kind, handle := range n.on {
			n.on[kind] = func(m letter) {
				if backlog = append(backlog, func() { handle(m) }); len(backlog) == 1 {
					n.after(cost, work)
				}
			}
		}
	}
}

// forwardsAll returns a node that forwards each copy of a message to the peers that to selects.
func forwardsAll(to func(s *setNode, from string) []string) func(*sketch) {
	return func(n *sketch) {
		s := newSetNode(n)
		for _, kind := range []string{"broadcast", "gossip"} {
			store := s.on[kind]
			s.on[kind] = func(m letter) { s.gossip(m.int("message"), to(s, m.src)...); store(m) }
		}
	}
}

func toNeighbors(s *setNode, _ string) []string { return s.neighbors }

func toOtherNeighbors(s *setNode, from string) []string {
	return slices.DeleteFunc(slices.Clone(s.neighbors), func(id string) bool { return id == from })
}

// successor returns the next node on a ring of all nodes.
func (n *sketch) successor() string {
	i, _ := slices.BinarySearch(n.peers, n.id)
	return n.peers[i%len(n.peers)]
}

var fiveOnGrid = Flags{NodeCount: 5, Rate: 10, Topology: "grid"}

func TestSlowForwardingLoopIsDetected(t *testing.T) {
	t.Parallel()
	const cost = 100 * time.Millisecond
	const alsoFloods = "the nodes also flood each other with messages" // beside a lost message
	for _, m := range []mistake{
		{name: "growing backlog", node: slowly(cost, forwardsAll(toNeighbors))},
		{name: "threads", node: inThreads(cost, forwardsAll(toNeighbors))},
		{name: "steady backlog", node: slowly(cost/4, forwardsAll(toOtherNeighbors))},
		{name: "replies first", options: Flags{NodeCount: 3}, node: slowly(cost, ring(true))},
	} {
		t.Run(m.name, func(t *testing.T) {
			t.Parallel()
			m.options = fiveOnGrid.With(m.options)
			r, _ := m.run(t, "broadcast")
			f := summary.FirstFinding(r.Result)
			isNamed := strings.Contains(f.Advice, "already seen") ||
				slices.Contains(f.Evidence.Strings(), alsoFloods)
			if r.Strict != checker.Invalid || !isNamed {
				t.Errorf("%s: %+v", r.Strict, f)
			}
			h, _, err := check.Read(filepath.Join(r.Store, store.HistoryFile))
			if err != nil || h.Notes[len(h.Notes)-1].F != checker.Flood {
				t.Errorf("the stored history has no flood; error: %v", err)
			}
		})
	}
}

// periodic returns a node that sends each of its messages to some peers again and again.
func periodic(period time.Duration, to func(*setNode) []string) func(*sketch) {
	return func(n *sketch) {
		s := newSetNode(n)
		s.every(period, func() {
			for _, message := range s.has {
				s.gossip(message, to(s)...)
			}
		})
	}
}

// alternating is one of two periodic nodes whose ticks alternate. Each sends as many copies as it
// receives, and each copy seems to prompt the next.
func alternating(n *sketch) {
	s := newSetNode(n)
	s.after(map[string]time.Duration{"n1": 100 * time.Millisecond}[s.id], func() {
		s.every(200*time.Millisecond, func() {
			for _, message := range s.has {
				s.gossip(message, s.peers...)
			}
		})
	})
}

// retransmitting is a node that resends each message until it has handled the acknowledgement.
var retransmitting = flooding(func(s *setNode) {
	pending := map[[2]any]bool{}
	var send func(message int, peer string)
	send = func(message int, peer string) {
		if pending[[2]any{message, peer}] {
			s.gossip(message, peer)
			s.after(time.Second, func() { send(message, peer) })
		}
	}
	s.spread = func(message int, _ string) {
		for _, peer := range s.neighbors {
			pending[[2]any{message, peer}] = true
			send(message, peer)
		}
	}
	store := s.on["gossip"]
	s.on["gossip"] = func(m letter) { store(m); s.send(m.src, "got", payloadOf(m)) }
	s.on["got"] = func(m letter) { delete(pending, [2]any{m.int("message"), m.src}) }
})

// heartbeating is a node that repeats its first message often, and the others rarely.
var heartbeating = flooding(func(s *setNode) {
	counts := map[time.Duration]int{200 * time.Millisecond: 1, 4 * time.Second: 99}
	for period, count := range counts {
		s.every(period, func() {
			for _, message := range s.has[:min(len(s.has), count)] {
				s.gossip(message, s.neighbors...)
			}
		})
	}
})

// batching is a node that sends its whole set periodically.
func batching(n *sketch) {
	s := newSetNode(n)
	s.every(400*time.Millisecond, func() { s.tellPeers("state", fields{"all": s.has}) })
	s.on["state"] = func(m letter) {
		for _, message := range m.ints("all") {
			s.add(message, m.src)
		}
	}
}

// passingToken is a node that passes one token around a ring, with all the messages so far.
func passingToken(n *sketch) {
	s := newSetNode(n)
	pass := func() { s.send(s.successor(), "token", fields{"all": s.has}) }
	s.on["token"] = func(m letter) {
		for _, message := range m.ints("all") {
			s.add(message, m.src)
		}
		s.after(10*time.Millisecond, pass)
	}
	if s.id == "n0" {
		s.after(time.Second, pass)
	}
}

// Each of these nodes still sends when the test ends, at some of the speeds. Their backlog may make
// them miss timeouts, but they have no loop.
func TestCorrectNodesHaveNoForwardingLoop(t *testing.T) {
	short.Skip(t, "the nodes of each row exchange thousands of messages")
	t.Parallel()
	next := func(s *setNode) []string { return []string{s.successor()} }
	two, complete := Flags{NodeCount: 2}, Flags{NodeCount: 6, Topology: "total", Rate: 20}
	for _, m := range []mistake{
		{name: "periodic", node: periodic(time.Second, viaTopology)},
		{name: "periodic on a ring", node: periodic(400*time.Millisecond, next)},
		{name: "periodic in a pair", options: two, node: alternating},
		{name: "retransmission", node: retransmitting},
		{name: "heartbeat", options: Flags{NodeCount: 3, Topology: "total"}, node: heartbeating},
		{name: "batches", node: batching},
		{name: "token", node: passingToken},
		{name: "duplicates suppressed", options: complete, node: flooding(func(*setNode) {})},
		{name: "no duplicates suppressed, but no cycle", options: complete, node: forwardsAll(
			func(s *setNode, from string) []string {
				if from[0] == 'c' {
					return s.peers
				}
				i, _ := slices.BinarySearch(s.peers, s.id)
				return s.peers[i:]
			})},
	} {
		for speed, node := range map[string]func(*sketch){
			"brisk":   slowly(5*time.Millisecond, m.node),
			"slow":    slowly(150*time.Millisecond, m.node),
			"threads": inThreads(150*time.Millisecond, m.node),
		} {
			t.Run(m.name+"/"+speed, func(t *testing.T) {
				t.Parallel()
				slow := mistake{name: m.name, options: fiveOnGrid.With(m.options), node: node}
				r, _ := slow.run(t, "broadcast")
				if r.Checked.Strict.Counts[checker.Flood] > 0 || r.Verdict == "" {
					t.Errorf("%s: %+v", r.Verdict, r.Checked.Strict.Anomalies)
				}
			})
		}
	}
}

// The deltas of a counter repeat, so equal messages need not be copies of one.
func TestEqualAddsAreNoForwardingLoop(t *testing.T) {
	t.Parallel()
	relaying := func(n *sketch) {
		sum, isFirst := 0, true
		n.on["add"] = func(m letter) {
			sum += m.int("delta")
			n.tellPeers("relay", fields{"delta": m.int("delta")})
			if !isFirst { // the first request times out, as it may under a fault
				n.ok(m, nil)
			}
			isFirst = false
		}
		n.on["relay"] = func(m letter) { sum += m.int("delta") }
		n.on["read"] = func(m letter) { n.ok(m, fields{"value": sum}) }
		n.on["beat"] = func(letter) {}
		n.every(100*time.Millisecond, func() { n.tellPeers("beat", nil) })
	}
	for _, seed := range []uint64{47, 53, 99} { // with these, one delta is rare at first
		o := Flags{NodeCount: 2, Concurrency: "4n", Rate: 200, Seed: seed}
		r, _ := mistake{node: relaying, options: o}.run(t, "pn-counter")
		if r.Strict != checker.Valid {
			t.Errorf("seed %d: %q", seed, r.Reasons)
		}
	}
}
