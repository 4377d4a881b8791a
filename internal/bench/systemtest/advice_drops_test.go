package systemtest

import (
	"fmt"
	"maps"
	"testing"
	"time"
)

// eagerCounter is a counter that sends something to its peers after each add, and never otherwise.
// The mended node sends its counts periodically instead.
type eagerCounter struct {
	*sketch
	up, down map[string]int // the increments and the decrements, by node
	deltas   int            // the sum of the peers' deltas
	adds     int
}

func sentAfterAdds(send func(c *eagerCounter, delta int)) func(*sketch) {
	return func(n *sketch) {
		c := &eagerCounter{sketch: n, up: map[string]int{}, down: map[string]int{}}
		n.on["add"] = func(m letter) {
			delta := m.int("delta")
			c.up[n.id], c.down[n.id] = c.up[n.id]+max(delta, 0), c.down[n.id]+max(-delta, 0)
			if c.adds++; !n.mended {
				send(c, delta)
			}
			n.ok(m, nil)
		}
		n.on["read"] = func(m letter) {
			sum := c.deltas
			for node := range c.up {
				sum += c.up[node] - c.down[node]
			}
			n.ok(m, fields{"value": sum})
		}
		n.on["counts"] = func(m letter) {
			for node, up := range m.body.Get("up").Map() {
				c.up[node] = max(c.up[node], int(up.Int()))
				c.down[node] = max(c.down[node], m.int("down."+node))
			}
		}
		seen := map[string]bool{}
		n.on["delta"] = func(m letter) {
			if id := m.body.Get("id"); !id.Exists() || !seen[id.Str] {
				seen[id.Str], c.deltas = true, c.deltas+m.int("delta")
			}
		}
		if n.mended {
			n.every(time.Second, func() { c.sendOwn(0) })
		}
	}
}

func (c *eagerCounter) sendOwn(int) {
	up, down := fields{c.id: c.up[c.id]}, fields{c.id: c.down[c.id]}
	c.tellPeers("counts", fields{"up": up, "down": down})
}

func (c *eagerCounter) sendAll(int) { c.tellPeers("counts", fields{"up": c.up, "down": c.down}) }

func (c *eagerCounter) sendDelta(delta int) { c.tellPeers("delta", fields{"delta": delta}) }

func (c *eagerCounter) sendDeltaThrice(delta int) {
	body := fields{"delta": delta, "id": fmt.Sprint(c.id, "-", c.adds)}
	for i := range time.Duration(3) {
		c.after(i*100*time.Millisecond, func() { c.tellPeers("delta", body) })
	}
}

func TestAdviceOnDroppedCounts(t *testing.T) {
	const (
		resendCounts = `Resend each node's whole count periodically`
		sendCounts   = `send counts instead, and resend them periodically`
	)
	// With this seed, a partition lasts to the end of the load.
	cut := Flags{Nemesis: "partition", NemesisInterval: 2, TimeLimit: 7, Rate: 20, Seed: 5}
	ring := cut.With(Flags{NodeCount: 5, Seed: 3, TimeLimit: 3})
	signed := cut.With(Flags{Workload: "pn-counter"})
	testAdvice(t, "g-counter", []mistake{
		{
			name: "own count", options: cut.With(Flags{Seed: 2}),
			node:   sentAfterAdds((*eagerCounter).sendOwn),
			advice: resendCounts, rule: "lastGossip",
			evidence: `\(dropped\)\n.*never sent its count`,
		},
		{
			name: "all counts", options: ring.With(Flags{Workload: "pn-counter"}),
			node:   sentAfterAdds((*eagerCounter).sendAll),
			advice: resendCounts, rule: "lastGossip", evidence: `never sent its count`,
		},
		{
			name: "signed delta", options: signed,
			node:   sentAfterAdds((*eagerCounter).sendDelta),
			advice: sendCounts + `.*two separate counts`, rule: "lastGossip",
			evidence: `\(dropped\)\n.*only the deltas that have reached it`,
		},
		{
			name: "delta three times", options: cut,
			node:   sentAfterAdds((*eagerCounter).sendDeltaThrice),
			advice: sendCounts, rule: "lastGossip", evidence: `only the deltas`,
		},
		{
			name: "wrong delta", options: cut,
			node:     sentAfterAdds(func(c *eagerCounter, _ int) { c.sendDelta(1) }),
			evidence: `too low`,
		},
		{
			name: "count without decrements", options: signed,
			node: sentAfterAdds(func(c *eagerCounter, _ int) {
				c.tellPeers("counts", fields{"up": fields{c.id: c.up[c.id]}})
			}),
			evidence: `too high`,
		},
		{
			name: "count for one peer", options: cut,
			node: sentAfterAdds(func(c *eagerCounter, _ int) {
				c.send(c.peers[0], "counts", fields{"up": fields{c.id: c.up[c.id]}})
			}),
			evidence: `too low`,
		},
		{
			name: "periodic but old count", options: cut,
			node: sentAfterAdds(func(c *eagerCounter, _ int) {
				if old := maps.Clone(c.up); c.adds == 1 {
					c.every(time.Second, func() { c.tellPeers("counts", fields{"up": old}) })
				}
			}),
			evidence: `too low`,
		},
	})
}
