package sim

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"maelraft/raft"
	"maelraft/raft/driver"
)

// Cluster is a simulated cluster. It is used by one goroutine.
type Cluster[C, R any] struct {
	IDs     []raft.NodeID
	Network Network
	// Sent counts the messages between nodes. OnSend, if set, is shown each.
	Sent   int
	OnSend func(raft.Message)
	// Loses, if set, says which messages get lost, besides those that Network loses.
	Loses func(raft.Message) bool
	// Trace, if set, is told in a line what happens: messages, faults, and what the nodes become.
	Trace func(line string)
	// Crashes is the probability that a node crashes at a step of its disk, SyncErrors the one that
	// a sync fails, which takes the node out of the cluster (raft.Node.Fail). Either way it is
	// started anew after RestartAfter.
	Crashes      float64
	SyncErrors   float64
	RestartAfter time.Duration
	// Digest, if set, is equal for equal states of the state machine: nodes that have applied as
	// much must agree in it.
	Digest func(driver.StateMachine[C, R]) uint64

	settings raft.Settings
	codec    driver.Codec[C]
	machine  func() driver.StateMachine[C, R]
	rng      *rand.Rand // of the network
	writing  *rand.Rand // of how long it takes to write a snapshot
	busy     *rand.Rand // of how long it takes to do anything else; nil: no time
	mixed    *mixer     // nil: all nodes have the same settings
	overlap  overlap
	now      time.Duration
	events   events
	nodes    map[raft.NodeID]*member[C, R]
	cuts     map[link]bool
	// stranded is the last node that was left alone with the leader.
	stranded raft.NodeID
	calm     bool // the weather is over
	atOnce   int  // events of this moment
	known    knowledge
	broken   *Violation
}

// member is one place in the cluster: a disk that stays, and a node that comes and goes.
type member[C, R any] struct {
	id      raft.NodeID
	seed    uint64 // the same in every life: no guarantee may rest on another one
	disk    Disk
	full    bool // its disk has no room
	clock   clock
	node    *raft.Node // nil while crashed
	replica *driver.Replica[C, R]
	life    int           // counts restarts
	wake    time.Duration // the earliest pending wake-up
	crashed bool          // in the middle of a batch
	paused  []func()      // inputs that wait, if not nil
	resumed time.Duration // when it last went on, or its clock did
	work    *work         // nil: everything has been carried out
	sends   int           // batches with messages, since the last input
	seen    seen
	recent  []raft.Message // the last that were sent to it, for redeliver
}

// mostSends is how many batches with messages may follow from one input.
const mostSends = 10_000

// Outcome is how a request has ended.
type Outcome[R any] struct {
	Result R
	Err    error
}

// New returns a cluster of nodes n1, n2, ... that share a configuration (ID and Seed are filled in,
// and Members if there are none: all nodes) and have state machines of their own. Without a codec
// commands travel as JSON.
func New[C, R any](
	seed uint64, nodes int, settings raft.Settings, machine func() driver.StateMachine[C, R], codec ...driver.Codec[C],
) *Cluster[C, R] {
	return NewOn(seed, nodes, settings, machine, func(_ raft.NodeID, h Hazards) Disk { return &disk{Hazards: h} }, codec...)
}

// NewOn is New with disks of the caller's.
func NewOn[C, R any](
	seed uint64, nodes int, settings raft.Settings, machine func() driver.StateMachine[C, R], disks func(raft.NodeID, Hazards) Disk,
	codec ...driver.Codec[C],
) *Cluster[C, R] {
	c := &Cluster[C, R]{
		RestartAfter: time.Second,
		settings:     settings,
		machine:      machine,
		rng:          rand.New(rand.NewPCG(seed, streamNetwork)),
		writing:      rand.New(rand.NewPCG(seed, streamCaptures)),
		nodes:        map[raft.NodeID]*member[C, R]{},
		cuts:         map[link]bool{},
		known:        newKnowledge(),
	}
	for i := range nodes {
		c.IDs = append(c.IDs, raft.NodeID(fmt.Sprintf("n%d", i+1)))
	}
	if len(codec) > 0 {
		c.codec = codec[0]
	}
	if len(c.settings.Members) == 0 {
		c.settings.Members = c.IDs
	}
	rng := rand.New(rand.NewPCG(seed, streamDisks))
	for _, id := range c.IDs {
		m := &member[C, R]{id: id, seed: c.rng.Uint64(), clock: clock{rate: 1}}
		m.disk = disks(id, Hazards{
			Rand: rng,
			Crash: func() bool {
				m.crashed = m.crashed || rng.Float64() < c.Crashes
				return m.crashed
			},
			SyncFails: func() bool { return rng.Float64() < c.SyncErrors },
			Kill:      func() { m.crashed = true },
		})
		c.nodes[id] = m
		c.Restart(id)
	}
	return c
}

// Now returns the virtual time since the start.
func (c *Cluster[C, R]) Now() time.Duration { return c.now }

// Node returns a node, or nil while it is crashed.
func (c *Cluster[C, R]) Node(id raft.NodeID) *raft.Node { return c.nodes[id].node }

// Machine returns the state machine of a node's present life.
func (c *Cluster[C, R]) Machine(id raft.NodeID) driver.StateMachine[C, R] {
	return c.nodes[id].replica.Machine
}

// Leader returns the leader of the highest term that has not failed, or the empty id.
func (c *Cluster[C, R]) Leader() (leader raft.NodeID) {
	var term raft.Term
	for _, id := range c.IDs {
		if n := c.Node(id); n != nil {
			if s := n.Status(); s.Role == raft.Leader && s.Term > term && !s.Failed {
				leader, term = id, s.Term
			}
		}
	}
	return leader
}

// Propose hands a command to a node. done gets the outcome, unless the node crashes first.
func (c *Cluster[C, R]) Propose(id raft.NodeID, command C, limit time.Duration, done func(Outcome[R])) {
	c.request(id, limit, done, func(r *driver.Replica[C, R], now, deadline time.Duration, done func(R, error)) {
		r.Propose(now, command, deadline, done)
	})
}

// Read hands a query to a node, like Propose.
func (c *Cluster[C, R]) Read(id raft.NodeID, query C, limit time.Duration, done func(Outcome[R])) {
	ask := func(r *driver.Replica[C, R], now, deadline time.Duration, done func(R, error)) {
		r.Read(now, query, deadline, done)
	}
	c.request(id, limit, c.fresh(id, done), ask)
}

// fresh checks besides that the state which answers a request is new enough.
func (c *Cluster[C, R]) fresh(id raft.NodeID, done func(Outcome[R])) func(Outcome[R]) {
	applied := c.known.applied
	return func(o Outcome[R]) {
		c.readFreshness(id, applied, o)
		done(o)
	}
}

// Transfer asks a node for another one to lead; for any if none is named.
func (c *Cluster[C, R]) Transfer(id, to raft.NodeID, limit time.Duration, done func(Outcome[R])) {
	what := raft.Change{Kind: raft.Lead}
	if to != "" {
		what.Nodes = []raft.NodeID{to}
	}
	c.Change(id, what, limit, done)
}

// Lost tells a node that the process of another one has ended.
func (c *Cluster[C, R]) Lost(id, other raft.NodeID) {
	c.note("%s hears that %s has ended", id, other)
	m := c.nodes[id]
	c.input(m, func(now time.Duration) { m.node.Lost(now, other) })
}

// Hears tells a node that a message of another one is on its way.
func (c *Cluster[C, R]) Hears(id, other raft.NodeID) {
	m := c.nodes[id]
	c.input(m, func(now time.Duration) { m.node.Hears(now, other) })
}

// Change asks a node for another membership, or another leader.
func (c *Cluster[C, R]) Change(id raft.NodeID, what raft.Change, limit time.Duration, done func(Outcome[R])) {
	c.note("%s is asked to %s %v", id, what.Kind, what.Nodes)
	c.request(id, limit, c.cameTrue(id, what, done), func(r *driver.Replica[C, R], now, deadline time.Duration, done func(R, error)) {
		r.Change(now, what, deadline, func(err error) { done(*new(R), err) })
	})
}

func (c *Cluster[C, R]) request(
	id raft.NodeID, limit time.Duration, done func(Outcome[R]),
	ask func(r *driver.Replica[C, R], now, deadline time.Duration, done func(R, error)),
) {
	m := c.nodes[id]
	if m.node == nil {
		done(Outcome[R]{Err: raft.ErrUnavailable})
		return
	}
	deadline := m.clock.shows(c.now) + limit
	answered := false
	c.expectAnswer(m, &answered, deadline, limit)
	once := func(result R, err error) {
		switch {
		case m.crashed:
		case answered:
			c.Violate("one outcome", "node %s answers twice", id)
		default:
			answered = true
			done(Outcome[R]{result, err})
		}
	}
	c.input(m, func(now time.Duration) { ask(m.replica, now, deadline, once) })
}

// patience is how much longer than until its deadline a request may wait: a busy node answers a
// little later.
const patience = 20 * longestWork

// expectAnswer checks that a request has its outcome by its deadline, if its node lives and runs.
func (c *Cluster[C, R]) expectAnswer(m *member[C, R], answered *bool, deadline, after time.Duration) {
	life := m.life
	c.After(after+patience, func() {
		switch {
		case m.life != life || *answered:
		case m.paused != nil || c.now < m.resumed+patience || m.clock.shows(c.now) < deadline+patience:
			c.expectAnswer(m, answered, deadline, patience)
		default:
			c.Violate("an answer by every deadline", "node %s has none", m.id)
		}
	})
}

// Crash stops a node at once. What it had not synced may be lost, and the last of what is not may
// be torn.
func (c *Cluster[C, R]) Crash(id raft.NodeID) {
	m := c.nodes[id]
	if m.node == nil {
		return
	}
	m.drop()
	if err := m.disk.Lose(); err != nil {
		c.Violate("what is synced survives", "%s: %v", id, err)
	}
	c.note("%s is down", id)
	m.node, m.replica, m.crashed, m.paused = nil, nil, false, nil
	m.life++
	c.quorumKeeps()
}

// Restart starts a crashed node from its disk.
func (c *Cluster[C, R]) Restart(id raft.NodeID) {
	m := c.nodes[id]
	if m.node != nil {
		return
	}
	settings := c.settings
	settings.ID, settings.Seed = id, m.seed
	if c.mixed != nil {
		c.mix(m, &settings)
	}
	replica, err := driver.NewReplica(settings, busyDisk[C, R]{m.disk, m}, c.machine(), c.codec, m.clock.shows(c.now))
	if err != nil {
		c.Violate("a disk is always good enough to start from", "%s: %v", id, err)
		return
	}
	replica.Send = func(messages []raft.Message) {
		if m.crashed {
			return
		}
		if m.sends++; m.sends > mostSends {
			panic("the node sends without end")
		}
		m.took()
		c.checkNode(m)
		c.checkPromises(m, messages)
		c.send(messages)
		_ = m.stand() // before it applies anything
	}
	replica.Capture = func(at raft.Snapshot, write func() []byte) {
		c.checkNode(m) // busy and alone, it may drop what it has committed before it sends anything
		c.capture(m, at, write)
	}
	s := replica.Node.Status()
	c.note("%s starts with term %d, %d entries", id, s.Term, s.Last)
	m.node, m.replica, m.wake, m.seen = replica.Node, replica, forever, seen{}
	c.input(m, func(time.Duration) {})
	c.redeliver(m)
}

// Pause stops a node as SIGSTOP does: nothing is lost, but nothing happens either.
func (c *Cluster[C, R]) Pause(id raft.NodeID) {
	if m := c.nodes[id]; m.paused == nil {
		m.paused = []func(){}
		c.note("%s is paused", id)
	}
}

// Resume lets a paused node go on, with everything that has arrived meanwhile.
func (c *Cluster[C, R]) Resume(id raft.NodeID) {
	m := c.nodes[id]
	inputs := m.paused
	m.paused, m.resumed = nil, c.now
	if inputs != nil {
		c.note("%s goes on", id)
	}
	for _, input := range inputs {
		input()
	}
}

// Err returns the first violation of a rule, a *Violation, or nil.
func (c *Cluster[C, R]) Err() error {
	if c.broken == nil {
		return nil
	}
	return c.broken
}

// input gives a node something to do and carries out what follows from it, as package driver would.
func (c *Cluster[C, R]) input(m *member[C, R], do func(now time.Duration)) {
	life := m.life
	run := func() {
		if m.life == life && m.node != nil {
			c.guard(func() {
				do(m.clock.shows(c.now))
				c.turn(m)
			})
		}
	}
	if m.paused != nil {
		m.paused = append(m.paused, run)
		return
	}
	run()
}

func (c *Cluster[C, R]) turn(m *member[C, R]) {
	now := func() time.Duration { return m.clock.shows(c.now) }
	var err error
	if !m.crashed { // as it may have while a snapshot was staged
		m.node.Tick(now())
		m.sends = 0
		err = c.drain(m, now)
	}
	switch {
	case errors.Is(err, errBusy):
		return // it will come back here
	case m.crashed:
		c.Crash(m.id)
		life := m.life
		c.After(c.RestartAfter, func() {
			if m.life == life {
				c.Restart(m.id)
			}
		})
		return
	case err != nil:
		c.failed(m, err)
	default:
		c.checkNode(m)
		c.checkMachine(m)
	}
	c.wakeAt(m, m.clock.when(m.node.Tick(now())))
}

// longestWriting bounds how long it takes to write a snapshot, while its node goes on.
const longestWriting = 300 * time.Millisecond

// capture lets a captured state be written after a while, if the node still lives then. A disk that
// can take it beforehand has it half-way there.
func (c *Cluster[C, R]) capture(m *member[C, R], at raft.Snapshot, write func() []byte) {
	delay := time.Duration(c.writing.Int64N(int64(longestWriting)))
	written := sync.OnceValue(func() raft.Snapshot { at.State = write(); return at })
	if stager, ok := m.disk.(driver.Stager); ok {
		c.inputLater(m, delay/2, func(time.Duration) { _ = stager.Stage(written()) }) // if it fails, Write does it all
	}
	c.inputLater(m, delay, func(now time.Duration) { m.node.Captured(now, written()) })
}

// inputLater gives a node something to do after a while, if it still lives then.
func (c *Cluster[C, R]) inputLater(m *member[C, R], delay time.Duration, do func(now time.Duration)) {
	life := m.life
	c.After(delay, func() {
		if m.life == life && m.node != nil {
			c.input(m, do)
		}
	})
}

// failed is what an operator does with a node whose disk has failed: it still runs, and is started
// anew after a while.
func (c *Cluster[C, R]) failed(m *member[C, R], err error) {
	c.note("%s takes no further part: %v", m.id, err)
	life := m.life
	c.After(c.RestartAfter, func() {
		if m.life == life {
			c.Crash(m.id)
			c.Restart(m.id)
		}
	})
}

// wakeAt makes sure that a node is called when it wants to be.
func (c *Cluster[C, R]) wakeAt(m *member[C, R], at time.Duration) {
	if at >= m.wake && m.wake > c.now {
		return
	}
	at = max(at, c.now+1) // a node that wants to be called at once would stop time
	m.wake = at
	life := m.life
	c.at(at, func() {
		if m.life == life && m.wake == at {
			m.wake = forever
			c.input(m, func(time.Duration) {})
		}
	})
}
