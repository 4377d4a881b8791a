package virtual

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"maelraft/internal/bench/raft/raftmsg"
)

// Cluster is one run of some nodes. It executes one action at a time. Its times are those of one
// clock, from which the nodes' clocks differ only by a Drift.
type Cluster struct {
	driver *Driver
	seed   uint64
	nodes  []string
	// planned is the drift of the schedule. In drift, a calm phase has ended it.
	planned, drift Drift

	now     int64            // in microseconds
	timers  map[string]int64 // the latest wake of each node that has a timer, on its own clock
	spins   map[string]int   // see maxSpins
	actions []Action
	times   []int64 // the clock after each action
	wasDue  []bool  // for each action, whether its node's timer was due
	ids     map[int]bool
	highest int // of the ids
	skipped int
	crash   *Finding
	calm    *calmRun // nil until Settle

	watchesReactions bool

	messages []*Message
	byName   map[Name]*Message
	alike    map[Name]int // how many messages differ from a name only in Nth
	reader   raftmsg.Reader
	clients  map[string]bool
	output   []printed
}

func newCluster(d *Driver, seed uint64, nodes []string) *Cluster {
	return &Cluster{
		driver: d, seed: seed, nodes: nodes, timers: map[string]int64{}, ids: map[int]bool{},
		byName: map[Name]*Message{}, alike: map[Name]int{}, clients: map[string]bool{},
		spins: map[string]int{}, reader: raftmsg.Reader{Names: d.config.Names},
	}
}

// Nodes returns the names of the nodes.
func (c *Cluster) Nodes() []string { return c.nodes }

// HasDisks reports whether the nodes can be restarted.
func (c *Cluster) HasDisks() bool { return c.driver.hasDisks() }

// Now returns the time on the cluster's clock, in microseconds.
func (c *Cluster) Now() int64 { return c.now }

// Timer returns the time at which a node wants to be woken, which may have passed.
func (c *Cluster) Timer(node string) (at int64, ok bool) {
	local, ok := c.timers[node]
	return c.drift.reaches(node, local), ok
}

// advance moves the cluster's clock to a time, unless that has passed.
func (c *Cluster) advance(to int64) {
	c.now = max(c.now, c.drift.rounded(to))
}

// localNow returns the time on a node's own clock.
func (c *Cluster) localNow(node string) int64 { return c.drift.Local(node, c.now) }

// Drift returns the drift with which the Actions repeat the run, also those of a calm phase.
func (c *Cluster) Drift() Drift { return c.drift }

// Messages returns all messages in the order of sending. Later actions only append to the list.
func (c *Cluster) Messages() []*Message { return slices.Clip(c.messages) }

// Message returns the message of a name, or nil.
func (c *Cluster) Message(name Name) *Message { return c.byName[name] }

// Actions returns the actions that have been executed, with those of a calm phase.
func (c *Cluster) Actions() []Action { return slices.Clip(c.actions) }

// Times returns the time on the cluster's clock after each of the Actions.
func (c *Cluster) Times() []int64 { return slices.Clip(c.times) }

// Skipped returns the number of actions that were not possible.
func (c *Cluster) Skipped() int { return c.skipped }

// Crashed reports whether a node has exited. No action is possible after that.
func (c *Cluster) Crashed() bool { return c.crash != nil }

// Schedule returns the schedule that repeats the run so far. Its Rule is empty.
func (c *Cluster) Schedule() Schedule {
	s := Schedule{
		Seed: c.seed, Nodes: len(c.nodes), Disks: c.HasDisks(), Drift: c.planned,
		Actions: slices.Clone(c.actions),
	}
	if c.calm != nil {
		s.Actions, s.Calm = s.Actions[:c.calm.from], &c.calm.plan
	}
	return s
}

// Do executes an action and reports whether it was possible. An action without an ID gets the next
// one. An error ends the cluster; the exit of a node is no error, but a finding of Check.
func (c *Cluster) Do(a Action) (bool, error) {
	if c.driver.current != c {
		return false, errors.New("the cluster has ended")
	}
	a.ID = cmp.Or(a.ID, c.highest+1)
	if c.ids[a.ID] {
		return false, fmt.Errorf("action %d: an earlier action has that id", a.ID)
	}
	if a.Do == Deliver {
		a.Node = a.Message.Dest
	}
	if err := a.validate(0, c.nodes); err != nil {
		return false, fmt.Errorf("action %d: %w", a.ID, err)
	}
	if !c.isPossible(a) {
		c.skipped++
		return false, nil
	}
	c.actions = append(c.actions, a)
	c.advance(a.At)
	c.ids[a.ID], c.highest = true, max(c.highest, a.ID)
	timer, hasTimer := c.Timer(a.Node)
	c.wasDue = append(c.wasDue, hasTimer && timer <= c.now)
	err := c.execute(a)
	c.times = append(c.times, c.now)
	if e, ok := errors.AsType[*NodeError](err); ok && e.Problem == Exited {
		c.crash = &Finding{
			Rule: RuleCrash, Text: e.Node + " " + e.Text, After: len(c.actions),
			Proof: e.Stderr.Strings(), Quoted: e.Stderr,
		}
		c.driver.stop(a.Node)
		return true, nil
	}
	if err != nil {
		c.driver.stopAll() // a process may be in the middle of a turn
	}
	return true, err
}

func (c *Cluster) isPossible(a Action) bool {
	if c.Crashed() {
		return false
	}
	switch a.Do {
	case Deliver:
		m := c.byName[a.Message]
		return m != nil && (!m.Delivered() || m.MayRepeat())
	case Wake:
		_, ok := c.timers[a.Node]
		return ok
	case Restart:
		return c.HasDisks()
	}
	return true
}

func (c *Cluster) execute(a Action) error {
	switch a.Do {
	case Deliver:
		return c.deliver(a, c.byName[a.Message])
	case Wake:
		return c.wake(a)
	case Restart:
		if c.driver.config.RealRestarts {
			c.driver.stop(a.Node)
		}
		if err := c.driver.launch(a.Node); err != nil {
			return err
		}
		return c.initialize(a, 1)
	}
	return c.request(a, string(a.Do), requestBody(a))
}

// closest returns name if such a message exists. Otherwise it prefers the name of the newest
// undelivered message of the same link and type.
func (c *Cluster) closest(name Name) Name {
	if c.byName[name] != nil {
		return name
	}
	for _, m := range slices.Backward(c.messages) {
		if !m.Delivered() && m.Src == name.Src && m.Dest == name.Dest && m.Type == name.Type {
			return m.Name
		}
	}
	return name
}

// post records a new message.
func (c *Cluster) post(name Name, body []byte) *Message {
	m := &Message{Name: name, ID: len(c.messages), Body: body, SentAt: len(c.actions), Time: c.now}
	m.Nth = c.alike[name]
	c.alike[name]++
	if !c.clients[m.Src] && !c.clients[m.Dest] {
		if content, ok := c.reader.Read(m.Src, m.Dest, body); ok {
			m.Raft = content
		}
	}
	c.messages, c.byName[m.Name] = append(c.messages, m), m
	return m
}
