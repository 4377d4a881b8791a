package sim

import (
	"math"
	"math/rand/v2"
	"time"

	"maelraft/raft"
)

// Distribution is the probability distribution of one-way delays, as in Maelstrom.
type Distribution int

// The distributions of Maelstrom's --latency-dist.
const (
	Constant    Distribution = iota
	Uniform                  // between zero and twice the mean
	Exponential              // many short, few very long
)

// Network describes message delays and faults. The zero value delivers every message instantly.
type Network struct {
	Latency      time.Duration // mean, one way
	Distribution Distribution
	Loss         float64       // probability that a message is lost
	Duplicate    float64       // probability that a message arrives twice
	Spikes       float64       // probability of a latency spike
	Spike        time.Duration // maximum extra latency of a spike
	Replays      float64       // probability that a message is delivered again much later
}

// maxReplayDelay is the longest delay of a replayed message.
const maxReplayDelay = 30 * time.Second

func (n Network) delay(rng *rand.Rand) time.Duration {
	if chance, size := rng.Float64(), rng.Float64(); chance < n.Spikes {
		n.Latency += time.Duration(size * float64(n.Spike))
	}
	switch n.Distribution {
	case Uniform:
		return time.Duration(rng.Float64() * 2 * float64(n.Latency))
	case Exponential:
		return time.Duration(-math.Log(1-rng.Float64()) * float64(n.Latency))
	}
	return n.Latency
}

// send schedules the delivery of messages. As in Maelstrom, partitions take effect at delivery
// time.
func (c *Cluster[C, R]) send(messages []raft.Message) {
	for _, m := range messages {
		if c.nodes[m.From].killed {
			return
		}
		c.Sent++
		if c.OnSend != nil {
			c.OnSend(m)
		}
		c.traceMessage("send", m)
		c.remember(m)
		w := c.wire(link{m.From, m.To})
		w.sent += sizeOf(m)
		copies := 1
		if c.rng.Float64() < c.Network.Duplicate {
			copies = 2
		}
		if p := c.replays(m); p > 0 && c.rng.Float64() < p {
			c.at(c.now+upTo(maxReplayDelay, c.rng), func() {
				if !c.calm { // in phase two, a replay could make a dead leader appear alive
					c.deliver(m)
				}
			})
		}
		for range copies {
			delay := c.Network.delay(c.rng)
			if c.rng.Float64() < c.Network.Loss || (c.Loses != nil && c.Loses(m)) {
				c.traceMessage("lost", m)
				continue
			}
			c.transmit(w, m, delay)
		}
	}
}

// replays returns the probability that a message is delivered again much later.
func (c *Cluster[C, R]) replays(m raft.Message) float64 {
	if m.From == c.stranded || m.To == c.stranded {
		return 0.2
	}
	return c.Network.Replays
}

// maxRedelivered is how many old messages a node may receive when it restarts.
const maxRedelivered = 32

// remember keeps the last messages to each node, if the network replays messages.
func (c *Cluster[C, R]) remember(m raft.Message) {
	if c.Network.Replays == 0 {
		return
	}
	to := c.nodes[m.To]
	if to == nil {
		return
	}
	if len(to.recent) == maxRedelivered {
		to.recent = to.recent[1:]
	}
	to.recent = append(to.recent, m)
}

// redeliver, with probability 1/2, gives a restarted node the last messages sent to its earlier
// incarnations, in order. Maelstrom does the same with messages that were still queued.
func (c *Cluster[C, R]) redeliver(to *member[C, R]) {
	if c.Network.Replays == 0 || c.rng.IntN(2) == 0 {
		return
	}
	for _, m := range to.recent {
		c.later(0, func() { c.deliver(m) })
	}
}

func (c *Cluster[C, R]) deliver(m raft.Message) {
	n := c.nodes[m.To]
	if n.holds != nil && n.holds(m) {
		n.held = append(n.held, m)
		return
	}
	c.misdeliver(m)
	if c.cuts[link{m.From, m.To}] || n.node == nil {
		c.traceMessage("lost", m)
		return
	}
	c.stallRestore(m)
	c.input(n, func(now time.Duration) {
		c.traceMessage("recv", m)
		before := n.node.View()
		if err := n.node.Step(now, m); err != nil {
			c.Violate("nothing that a correct node says is refused", "node %s: %v", m.To, err)
		}
		after := n.node.Status()
		c.checkReceiver(m, &before, &after)
	})
}

// traceMessage logs a message event. It skips the costly formatting if tracing is off.
func (c *Cluster[C, R]) traceMessage(action string, m raft.Message) {
	if c.Trace != nil {
		c.note("%s %s", action, describe(m))
	}
}
