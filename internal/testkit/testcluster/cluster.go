// Package testcluster runs Maelstrom nodes in the process of a test. A node is a function on its
// streams, so under testing/synctest the whole cluster runs in virtual time.
//
//	c := testcluster.New(testcluster.Config{Names: []string{"n1", "n2"}, Fail: t.Errorf})
//	defer c.Close()
//	n1 := c.Add("n1")
//	n1.Start(serve)
//	reply := <-n1.Ask("c1", 1, `"type":"init","node_id":"n1","node_ids":["n1","n2"]`)
//	c.Cut("n1", "n2", true)
//	n1.Kill()
//
// The bench's network carries the messages between nodes. The cluster checks each line that a node
// prints, and fails the test at a reply that no request awaits.
package testcluster

import (
	"context"
	"slices"
	"sync"
	"time"

	"maelraft/internal/base/jsonl"
	"maelraft/internal/bench/cluster/clock"
	"maelraft/internal/bench/cluster/network"
	"maelraft/internal/bench/cluster/protocol"
)

// Config configures a cluster. Only Names and Fail are required.
type Config struct {
	Names []string
	// Fail reports a line that breaks the protocol.
	Fail func(format string, args ...any)

	// Queued adds Maelstrom's delays: a message that is not due yet blocks all later ones to its
	// node, those of clients too. Seed draws them, and MaxBlock limits each wait unless it is zero.
	Queued   network.Delay
	Seed     uint64
	MaxBlock time.Duration

	// Watch sees each message between nodes when it is sent, also on a cut link. It may keep it.
	// Watch and Faults run under the cluster's lock, so they must not call the cluster.
	Watch func(m jsonl.Message, line []byte)
	// Faults gets the usual delay of a message on a link that is not cut, and returns the delay of
	// each copy that arrives.
	Faults func(from, to string, delay time.Duration) []time.Duration
}

// Cluster is a network and the nodes on it. It is safe for concurrent use.
type Cluster struct {
	cfg       Config
	net       *network.Network
	stopFeeds context.CancelFunc
	running   sync.WaitGroup // the nodes
	feeds     sync.WaitGroup

	mu      sync.Mutex
	nodes   []*Node // in the order of Add
	latency time.Duration
	slow    map[string]time.Duration
	cut     map[link]bool
	arrival map[link]time.Duration // of the last message, without Faults
}

type link struct{ from, to string }

// New returns a cluster without latency, in which no node runs yet.
func New(cfg Config) *Cluster {
	sleep := func(ctx context.Context, d time.Duration) bool {
		if cfg.MaxBlock > 0 {
			d = min(d, cfg.MaxBlock)
		}
		return clock.Sleep(ctx, d)
	}
	ctx, cancel := context.WithCancel(context.Background())
	c := &Cluster{
		cfg: cfg,
		net: network.New(network.Config{
			Clock: clock.New(), Sleep: sleep, Seed: cfg.Seed, Delay: cfg.Queued,
		}),
		stopFeeds: cancel,
		slow:      map[string]time.Duration{},
		cut:       map[link]bool{},
		arrival:   map[link]time.Duration{},
	}
	for _, name := range cfg.Names {
		inbox := c.net.AddNode(name)
		c.feeds.Go(func() { c.net.Feed(ctx, name, inbox, receiver{c, name}) })
	}
	return c
}

// Close ends the input of all nodes, waits until they have returned, and stops the network.
func (c *Cluster) Close() {
	c.mu.Lock()
	nodes := c.nodes
	c.mu.Unlock()
	for _, n := range nodes {
		n.CloseInput()
	}
	c.running.Wait()
	c.stopFeeds()
	c.feeds.Wait()
}

// Node returns the latest node with a name, or nil.
func (c *Cluster) Node(name string) *Node {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, n := range slices.Backward(c.nodes) {
		if n.Name == name {
			return n
		}
	}
	return nil
}

// Cut cuts one direction of a link, or heals it. Messages in flight still arrive.
func (c *Cluster) Cut(from, to string, isCut bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.cut[link{from, to}] = isCut
}

// SetLatency sets the delay of the messages between nodes. A link keeps their order, also when the
// latency falls.
func (c *Cluster) SetLatency(latency time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.latency = latency
}

// Latency returns what SetLatency has set.
func (c *Cluster) Latency() time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.latency
}

// Slow adds to the latency of a node's links. Zero ends that.
func (c *Cluster) Slow(name string, extra time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.slow[name] = extra
}

// transmit hands a message between nodes to the network.
func (c *Cluster) transmit(m jsonl.Message, line []byte) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.cfg.Watch != nil {
		c.cfg.Watch(m, line)
	}
	message := protocol.Message{Src: m.Src, Dest: m.Dest, Body: m.Body.Text()}
	for _, delay := range c.delays(link{m.Src, m.Dest}) {
		// The delay of a slow node is exact, and blocks no other message.
		c.net.SetWeather(network.Weather{SlowBy: map[string]time.Duration{m.Src: delay}})
		if fault := c.net.SendFromNode(m.Src, message); fault != nil {
			c.cfg.Fail("%v", fault.By(m.Src, line))
		}
	}
}

// delays returns the delay of each copy of a link's next message. The caller holds mu.
func (c *Cluster) delays(l link) []time.Duration {
	if c.cut[l] {
		return nil
	}
	now := c.net.Clock.Now()
	delay := max(c.latency+max(c.slow[l.from], c.slow[l.to]), c.arrival[l]-now)
	c.arrival[l] = now + delay
	if c.cfg.Faults != nil {
		return c.cfg.Faults(l.from, l.to, delay)
	}
	return []time.Duration{delay}
}

// receiver passes messages to the node that has a name when they arrive. Without one they are lost.
type receiver struct {
	cluster *Cluster
	name    string
}

func (r receiver) Write(lines []byte) (int, error) {
	if n := r.cluster.Node(r.name); n != nil {
		n.stdin.add(lines)
	}
	return len(lines), nil
}
