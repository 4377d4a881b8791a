package raft

import (
	"fmt"
	"slices"
	"sort"
	"testing"
	"time"

	"maelraft/raft/core"
)

// The tests of this package run a few nodes in virtual time. Messages take 5 ms, none is lost
// unless a test says so, and commands are strings. Package sim does the same with random faults.

const delay = 5 * time.Millisecond

type cluster struct {
	*testing.T
	now      time.Duration
	ids      []NodeID
	config   Settings
	nodes    map[NodeID]*Node
	disks    map[NodeID]*disk
	machine  map[NodeID][]string // the commands that each node has applied, or restored
	network  []delivery
	cut      map[[2]NodeID]bool
	extra    map[NodeID]time.Duration // added to the delay of each message to or from a node
	outcomes map[core.RequestID]Outcome
	sent     map[string]int // counts messages by type
	watch    func(Message)  // called with each message that is sent
	slow     bool           // snapshots never finish
	state    int            // the size of each snapshot
}

// disk keeps what must survive a restart.
type disk struct{ saved Saved }

func (d *disk) write(u Update) { d.saved = d.saved.With(u) }

type delivery struct {
	at time.Duration
	Message
}

// newCluster returns nodes n1, n2, ... of which the first few are members, with n1 as the leader.
func newCluster(t *testing.T, size, members int, config Settings) *cluster {
	c := &cluster{
		T: t, config: config, state: 1000, nodes: map[NodeID]*Node{}, disks: map[NodeID]*disk{},
		machine: map[NodeID][]string{}, cut: map[[2]NodeID]bool{}, outcomes: map[core.RequestID]Outcome{}, sent: map[string]int{},
	}
	c.extra = map[NodeID]time.Duration{}
	for i := range size {
		c.ids = append(c.ids, NodeID(fmt.Sprint("n", i+1)))
	}
	c.config.Members, c.config.Start = c.ids[:members], FirstStart
	for _, id := range c.ids {
		c.disks[id] = &disk{}
		c.start(id)
	}
	c.run(time.Second)
	if c.nodes["n1"].Status().Role != Leader {
		t.Fatal("n1 does not lead")
	}
	return c
}

// start starts a node, or restarts it if it is running.
func (c *cluster) start(id NodeID) {
	c.Helper()
	c.startWithSeed(id, uint64(len(c.outcomes))+uint64(id[1]))
}

func (c *cluster) startWithSeed(id NodeID, seed uint64) {
	c.Helper()
	settings := c.config
	settings.ID, settings.Seed = id, seed
	saved := c.disks[id].saved
	node, err := New(settings, saved, c.now)
	if err != nil {
		c.Fatal(err)
	}
	c.nodes[id], c.machine[id] = node, nil
	if len(saved.Snapshot.State) > 0 {
		c.restore(id, saved.Snapshot)
	}
}

// restore sets a node's state machine from a snapshot, which holds only the number of commands.
func (c *cluster) restore(id NodeID, s Snapshot) {
	var n int
	if _, err := fmt.Sscan(string(s.State), &n); err != nil {
		c.Errorf("%s restores %.20q", id, s.State)
	}
	c.machine[id] = slices.Repeat([]string{"?"}, n)
}

// do gives a node an input, and processes the resulting batches.
func (c *cluster) do(id NodeID, what func(*Node)) {
	n := c.nodes[id]
	what(n)
	for {
		b := n.Take(c.now)
		if b.Empty() {
			return
		}
		if base := n.r.Log.Base; base > c.disks[id].saved.Snapshot.Index && b.Restore == nil {
			c.Errorf("%s compacted the log up to %d before its snapshot was durable", id, base)
		}
		c.disks[id].write(b.Update)
		n.Saved(b)
		for _, m := range b.Messages {
			c.send(m)
		}
		if b.Restore != nil && len(b.Restore.State) > 0 { // a witness has none
			c.restore(id, *b.Restore)
		}
		for _, e := range b.Committed {
			if e.Request.Node != "" && e.Config == nil {
				c.machine[id] = append(c.machine[id], string(e.Command))
			}
		}
		for _, o := range b.Outcomes {
			request := core.RequestID{Node: id, Seq: uint64(o.Ticket)}
			if _, twice := c.outcomes[request]; twice {
				c.Errorf("%v is answered twice", request)
			}
			c.outcomes[request] = o
		}
		if b.Capture != nil && !c.slow {
			s := *b.Capture
			s.State = fmt.Appendf(nil, "%-*d", c.state, len(c.machine[id]))
			n.Captured(c.now, s)
		}
	}
}

func (c *cluster) send(m Message) {
	c.sent[fmt.Sprintf("%T", m.Body)]++
	if c.watch != nil {
		c.watch(m)
	}
	if !c.cut[[2]NodeID{m.From, m.To}] {
		at := c.now + delay + c.extra[m.From] + c.extra[m.To]
		i := sort.Search(len(c.network), func(i int) bool { return c.network[i].at > at })
		c.network = slices.Insert(c.network, i, delivery{at, m})
	}
}

// inject delivers a message to a node at once, with early commit enabled.
func (c *cluster) inject(from, to NodeID, term Term, body any) {
	c.Helper()
	c.do(to, func(n *Node) {
		m := Message{From: from, To: to, Term: term, Body: body, EarlyCommit: true}
		if err := n.Step(c.now, m); err != nil {
			c.Error(err)
		}
	})
}

// last returns the last undelivered message of a type from a node.
func last[T any](c *cluster, from NodeID) (body T) {
	for _, m := range c.network {
		if b, ok := m.Body.(T); ok && m.From == from {
			body = b
		}
	}
	return body
}

// run advances virtual time.
func (c *cluster) run(d time.Duration) {
	for end := c.now + d; c.now < end; {
		c.now += time.Millisecond
		for len(c.network) > 0 && c.network[0].at <= c.now {
			m := c.network[0].Message
			c.network = c.network[1:]
			c.do(m.To, func(n *Node) {
				if err := n.Step(c.now, m); err != nil {
					c.Error(err)
				}
			})
		}
		for _, id := range c.ids {
			c.do(id, func(n *Node) { n.Tick(c.now) })
		}
	}
}

// until runs the cluster until a condition holds, and returns the time that took.
func (c *cluster) until(what string, is func() bool) time.Duration {
	c.Helper()
	begun := c.now
	for !is() {
		if c.run(time.Millisecond); c.now > begun+20*time.Second {
			c.Fatalf("timed out waiting until: %s", what)
		}
	}
	return c.now - begun
}

// partition cuts all links between some nodes and the others, and heals all other links. Without
// arguments it heals the whole network.
func (c *cluster) partition(some ...NodeID) {
	for _, a := range c.ids {
		for _, b := range c.ids {
			c.cut[[2]NodeID{a, b}] = slices.Contains(some, a) != slices.Contains(some, b)
		}
	}
}

// leads reports whether a node leads.
func (c *cluster) leads(id NodeID) bool { return c.nodes[id].Status().Role == Leader }

// leader returns the leader with the highest term, ignoring the given nodes.
func (c *cluster) leader(but ...NodeID) (leader NodeID) {
	var term Term
	for _, id := range c.ids {
		if s := c.nodes[id].Status(); s.Role == Leader && s.Term > term && !slices.Contains(but, id) {
			leader, term = id, s.Term
		}
	}
	return leader
}

// propose submits a command, and returns a function that returns its outcome, if it has one yet.
func (c *cluster) propose(id NodeID, command string, timeout time.Duration) func() (Outcome, bool) {
	return c.submit(id, func(n *Node) Ticket { return n.Propose(c.now, []byte(command), c.now+timeout) })
}

func (c *cluster) read(id NodeID, timeout time.Duration) func() (Outcome, bool) {
	return c.submit(id, func(n *Node) Ticket { return n.Read(c.now, 0, c.now+timeout) })
}

func (c *cluster) change(id NodeID, timeout time.Duration, kind ChangeKind, nodes ...NodeID) func() (Outcome, bool) {
	return c.submit(id, func(n *Node) Ticket { return n.Change(c.now, Change{Kind: kind, Nodes: nodes}, c.now+timeout) })
}

// request submits any change.
func (c *cluster) request(id NodeID, ch Change) func() (Outcome, bool) {
	return c.submit(id, func(n *Node) Ticket { return n.Change(c.now, ch, c.now+5*time.Second) })
}

// changeAlone makes n1 append the first configuration of a change, and then partitions n1 and the
// given nodes from the rest, before any other node receives that entry.
func (c *cluster) changeAlone(with []NodeID, kind ChangeKind, node NodeID) {
	c.Helper()
	index := func() Index { return c.nodes["n1"].Status().Configuration.Index }
	before := index()
	c.change("n1", time.Second, kind, node)
	c.until("it is in the log", func() bool { return index() > before })
	c.network = nil
	c.partition(append(with, "n1")...)
}

func (c *cluster) submit(id NodeID, what func(*Node) Ticket) func() (Outcome, bool) {
	request := core.RequestID{Node: id}
	c.do(id, func(n *Node) { request.Seq = uint64(what(n)) })
	return func() (Outcome, bool) { o, ended := c.outcomes[request]; return o, ended }
}

// result waits for a request to finish, and returns its duration and its error.
func (c *cluster) result(end func() (Outcome, bool)) (took time.Duration, err error) {
	c.Helper()
	took = c.until("the request ends", func() bool { _, ended := end(); return ended })
	o, _ := end()
	return took, o.Err
}

// want waits for a request to finish, and checks its error.
func (c *cluster) want(what string, want error, end func() (Outcome, bool)) time.Duration {
	c.Helper()
	took, err := c.result(end)
	if err != want {
		c.Errorf("%s: got %v, want %v", what, err, want)
	}
	return took
}
