package sim

import (
	"cmp"
	"time"

	"maelraft/raft"
	"maelraft/raft/core"
)

// A link with a limited bandwidth behaves like a TCP connection: it transmits one message at a
// time, in order, and drops none, so small messages wait behind large ones. The latency is added
// after the transmission. A crash of either node ends the connection and discards its queue.

const (
	// MessageBytes is the size of a message without its entries, commands or snapshot data.
	MessageBytes = 100
	// EntryBytes is the size of an entry or a forwarded command, without the command itself.
	EntryBytes = 32
	// segmentBytes is how much of a message arrives at a time.
	segmentBytes = 1448
	// hearsInterval is the least time between two reports that a message is still arriving
	// (raft.Node.Hears). The transport of maelraft serve has the same.
	hearsInterval = 100 * time.Millisecond
)

// wire is the state of a link.
type wire struct {
	sent  int // bytes, including those still in the queue
	queue []*packet
	// nextReport is the time from which an incomplete message is reported again.
	nextReport time.Duration
}

// packet is a message in the queue of a link.
type packet struct {
	raft.Message
	left    int // bytes to transmit
	latency time.Duration
}

// BytesSent returns the size of all messages that one node has sent to another.
func (c *Cluster[C, R]) BytesSent(from, to raft.NodeID) int { return c.wire(link{from, to}).sent }

func (c *Cluster[C, R]) wire(l link) *wire {
	w := c.wires[l]
	if w == nil {
		w = &wire{}
		c.wires[l] = w
	}
	return w
}

// sizeOf approximates the size of a message in a binary encoding.
func sizeOf(m raft.Message) int {
	size := MessageBytes
	switch b := m.Body.(type) {
	case core.AppendRequest:
		for i := range b.Entries {
			size += EntryBytes + len(b.Entries[i].Command)
		}
	case raft.ProposeRequest:
		for _, command := range b.Commands {
			size += EntryBytes + len(command.Command)
		}
	case raft.InstallSnapshot:
		size += len(b.Data)
	}
	return size
}

// slownessOf returns the extra delay and the bandwidth of a link. Both of its ends contribute.
func (c *Cluster[C, R]) slownessOf(l link) (delay time.Duration, bandwidth int) {
	a, b := c.nodes[l.from].slow, c.nodes[l.to].slow
	bandwidth = min(cmp.Or(a.Bandwidth, b.Bandwidth), cmp.Or(b.Bandwidth, a.Bandwidth))
	return a.Delay + b.Delay, bandwidth
}

// transmit delivers a message after its time on the link and the given latency.
func (c *Cluster[C, R]) transmit(w *wire, m raft.Message, latency time.Duration) {
	c.countInFlight(m)
	l := link{m.From, m.To}
	delay, bandwidth := c.slownessOf(l)
	if bandwidth == 0 && len(w.queue) == 0 {
		c.After(latency+delay, func() { c.arrive(m) })
		return
	}
	w.queue = append(w.queue, &packet{m, sizeOf(m), latency})
	if len(w.queue) == 1 {
		c.pump(l, w)
	}
}

// pump transmits the first message of a queue to its end or to the next report, and continues.
func (c *Cluster[C, R]) pump(l link, w *wire) {
	p := w.queue[0]
	bytes, takes := p.left, time.Duration(0)
	if _, bandwidth := c.slownessOf(l); bandwidth > 0 {
		untilReport := int((w.nextReport - c.now).Seconds() * float64(bandwidth))
		bytes = min(bytes, max(untilReport, 0)+segmentBytes)
		takes = time.Duration(bytes) * time.Second / time.Duration(bandwidth)
	}
	c.After(takes, func() {
		if len(w.queue) == 0 || w.queue[0] != p {
			return // the connection has ended
		}
		delay, _ := c.slownessOf(l)
		if p.left -= bytes; p.left > 0 {
			w.nextReport = c.now + hearsInterval
			c.After(p.latency+delay, func() { c.reportProgress(l) })
		} else {
			c.After(p.latency+delay, func() { c.arrive(p.Message) })
			w.queue = w.queue[1:]
		}
		if len(w.queue) > 0 {
			c.pump(l, w)
		}
	})
}

// reportProgress tells the receiver of a link that a part of a message has arrived.
func (c *Cluster[C, R]) reportProgress(l link) {
	if !c.cuts[l] {
		c.Hears(l.to, l.from)
	}
}

// disconnect discards the queues of all links to and from a node.
func (c *Cluster[C, R]) disconnect(id raft.NodeID) {
	for l, w := range c.wires {
		if l.from == id || l.to == id {
			c.load.inFlight -= len(w.queue)
			w.queue = nil
		}
	}
}
