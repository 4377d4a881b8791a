package sim

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"maelraft/raft"
	"maelraft/raft/driver"
)

// Cluster is a simulated cluster. It is not safe for concurrent use.
//
// A callback, such as OnSend or the done of a request, may inject faults and submit requests, but
// must not call Run or RunUntil. The node that has caused the callback is in the middle of a batch.
// It gets such a fault or request when the batch has ended, at the same virtual time. Only a crash
// interrupts the batch: the node then writes, sends and answers nothing more.
type Cluster[C, R any] struct {
	IDs     []raft.NodeID // all nodes, members or not; Reincarnate adds to them
	Network Network
	// Sent counts the messages between nodes. OnSend, if set, is called with each of them.
	Sent   int
	OnSend func(raft.Message)
	// Loses, if set, selects messages to drop in addition to those that Network loses.
	Loses func(raft.Message) bool
	// Trace, if set, receives one line per message, fault and change of a node's state.
	Trace func(line string)
	// Crashes is the probability that a node crashes during a disk operation. SyncErrors is the
	// probability that a sync fails, which stops the node (raft.Node.Fail). In both cases the node
	// is restarted after RestartAfter.
	Crashes      float64
	SyncErrors   float64
	RestartAfter time.Duration
	// Digest, if set, hashes a state machine. Nodes with the same applied index must have the same
	// digest.
	Digest func(driver.StateMachine[C, R]) uint64

	settings    raft.Settings
	codec       driver.Codec[C]
	machine     func() driver.StateMachine[C, R]
	newDisk     func(raft.NodeID, Hazards) Disk
	rng         *rand.Rand // draws network faults and delays
	snapshotRNG *rand.Rand // draws how long a snapshot takes to write
	diskRNG     *rand.Rand // draws disk faults
	addressRNG  *rand.Rand // draws addresses; nil if changes have none
	busy        *rand.Rand // draws the delays of the Busy fault; nil if it is off
	mixed       *mixer     // nil if all nodes have the same settings
	overlap     overlap
	stalls      stalls
	load        load
	now         time.Duration
	events      events
	nodes       map[raft.NodeID]*member[C, R]
	namesakes   map[raft.NodeID][]raft.NodeID // the other nodes with a node's name
	cuts        map[link]bool
	wires       map[link]*wire
	onRead      func(raft.NodeID) // see rejoinNextReader
	// stranded is the node that the Strandings fault has partitioned off with the leader, if any.
	stranded raft.NodeID
	// skipsRecovery is set by the test that shows what wipes do without the recovery.
	skipsRecovery bool

	calm      bool // fault injection has stopped
	eventsNow int  // events run at the current virtual time
	turns     int  // the nodes that are in the middle of their turns
	known     observations
	claims    claims
	violation *Violation
}

// member is a simulated machine. Its disk and clock outlive each incarnation of its node.
type member[C, R any] struct {
	id          raft.NodeID
	seed        uint64     // the same until a wipe: safety must not rely on a fresh seed
	start       raft.Start // FirstStart until the node is wiped
	disk        Disk
	debts       debts
	lostDisks   []raft.Saved // what the node had when it was wiped
	full        bool         // the disk is full
	clock       clock
	node        *raft.Node // nil while crashed
	replica     *driver.Replica[C, R]
	incarnation int           // incremented by each crash
	wake        time.Duration // the earliest pending wake-up
	crashed     bool          // crashed in the middle of a batch
	paused      []func()      // queued inputs; non-nil while paused
	resumed     time.Duration // when the node was last resumed or unblocked, or its rate changed
	work        *work         // nil unless the node is suspended in a batch
	executing   bool          // the next step of the state machine is scheduled
	sends       int           // batches with messages since the last input
	seen        seen
	recent      []raft.Message // the latest messages sent to the node, for redeliver

	slow  Slowness
	inbox []func(now time.Duration) // inputs that wait for a slow disk

	stalled  bool // by the Stalls fault
	retiring bool // by the Maintenance fault
	// If holds is set, the Rejoins fault keeps the messages that it selects in held.
	holds func(raft.Message) bool
	held  []raft.Message

	// See callbacks.go.
	inTurn    bool
	killed    bool // a callback has crashed the node in this turn
	postponed []func()
}

// maxSendsPerInput limits the batches with messages that one input may cause, to detect livelock.
const maxSendsPerInput = 10_000

// Outcome is the result or error of a request.
type Outcome[R any] struct {
	Result R
	Err    error
}

// New returns a cluster of nodes n1, n2, ..., each with its own state machine. The nodes share the
// settings, except that New fills in ID, Seed and Start. If Members is empty, all nodes are
// voters. Without a codec, commands are encoded as JSON.
func New[C, R any](
	seed uint64, nodes int, settings raft.Settings, machine func() driver.StateMachine[C, R], codec ...driver.Codec[C],
) *Cluster[C, R] {
	return NewOn(seed, nodes, settings, machine, func(_ raft.NodeID, h Hazards) Disk { return &disk{Hazards: h} }, codec...)
}

// NewOn is like New, but uses the caller's Disk implementation. The disks must start empty.
func NewOn[C, R any](
	seed uint64, nodes int, settings raft.Settings, machine func() driver.StateMachine[C, R], disks func(raft.NodeID, Hazards) Disk,
	codec ...driver.Codec[C],
) *Cluster[C, R] {
	c := &Cluster[C, R]{
		RestartAfter: time.Second,
		settings:     settings,
		machine:      machine,
		rng:          rand.New(rand.NewPCG(seed, streamNetwork)),
		snapshotRNG:  rand.New(rand.NewPCG(seed, streamCaptures)),
		diskRNG:      rand.New(rand.NewPCG(seed, streamDisks)),
		newDisk:      disks,
		namesakes:    map[raft.NodeID][]raft.NodeID{},
		nodes:        map[raft.NodeID]*member[C, R]{},
		cuts:         map[link]bool{},
		wires:        map[link]*wire{},
		known:        newObservations(),
		claims:       newClaims(),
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
	for _, id := range c.IDs {
		c.addNode(id)
	}
	return c
}

// addNode starts a node on a new disk.
func (c *Cluster[C, R]) addNode(id raft.NodeID) {
	m := &member[C, R]{id: id, seed: c.rng.Uint64(), start: raft.FirstStart, clock: clock{rate: 1}}
	c.replaceDisk(m)
	c.nodes[id] = m
	c.Restart(id)
}

// replaceDisk gives a node an empty disk.
func (c *Cluster[C, R]) replaceDisk(m *member[C, R]) {
	m.disk = c.newDisk(m.id, Hazards{
		Rand: c.diskRNG,
		Crash: func() bool {
			m.crashed = m.crashed || c.diskRNG.Float64() < c.Crashes
			return m.crashed
		},
		SyncFails: func() bool { return c.diskRNG.Float64() < c.SyncErrors },
		Kill:      func() { m.crashed = true },
	})
}

// member returns the node that the user has named. It panics if there is none.
func (c *Cluster[C, R]) member(id raft.NodeID) *member[C, R] {
	m := c.nodes[id]
	if m == nil {
		c.misused(fmt.Sprintf("unknown node %q; the cluster has %v", id, c.IDs))
	}
	return m
}

// misused panics. It names an earlier violation too, such as a refused machine, because the caller
// may not have checked for one.
func (c *Cluster[C, R]) misused(what string) {
	if err := c.Err(); err != nil {
		what += fmt.Sprintf(". The run has already failed: %v", err)
	}
	panic("sim: " + what)
}

// Now returns the virtual time since the start.
func (c *Cluster[C, R]) Now() time.Duration { return c.now }

// Node returns a node, or nil while it is crashed.
func (c *Cluster[C, R]) Node(id raft.NodeID) *raft.Node {
	if m := c.member(id); !m.killed {
		return m.node
	}
	return nil
}

// Machine returns the state machine of a node's current incarnation.
func (c *Cluster[C, R]) Machine(id raft.NodeID) driver.StateMachine[C, R] {
	m := c.member(id)
	if m.replica == nil {
		c.misused(fmt.Sprintf("the node %s is not running", id))
	}
	return m.replica.Machine
}

// Leader returns the leader with the highest term, ignoring failed nodes, or "" if there is none.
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

// Propose submits a command to a node, with limit as its timeout. It calls done with the outcome,
// unless the node crashes first.
func (c *Cluster[C, R]) Propose(id raft.NodeID, command C, limit time.Duration, done func(Outcome[R])) {
	c.request(id, limit, done, func(r *driver.Replica[C, R], now, deadline time.Duration, done func(R, error)) {
		r.Propose(now, command, deadline, done)
	})
}

// Read submits a query to a node, like Propose.
func (c *Cluster[C, R]) Read(id raft.NodeID, query C, limit time.Duration, done func(Outcome[R])) {
	submit := func(r *driver.Replica[C, R], now, deadline time.Duration, done func(R, error)) {
		r.Read(now, query, deadline, done)
	}
	c.request(id, limit, c.withFreshnessCheck(id, c.withQuorumCheck(id, done)), submit)
	if c.onRead != nil {
		c.onRead(id)
	}
}

// withFreshnessCheck wraps done with a check that the read was served from a recent enough state.
func (c *Cluster[C, R]) withFreshnessCheck(id raft.NodeID, done func(Outcome[R])) func(Outcome[R]) {
	applied := c.known.applied
	return func(o Outcome[R]) {
		c.readFreshness(id, applied, o)
		c.readerHasState(id, o)
		done(o)
	}
}

// Transfer asks node id to transfer leadership to node to. If to is empty, the leader chooses.
func (c *Cluster[C, R]) Transfer(id, to raft.NodeID, limit time.Duration, done func(Outcome[R])) {
	change := raft.Change{Kind: raft.Lead}
	if to != "" {
		change.Nodes = []raft.NodeID{to}
	}
	c.Change(id, change, limit, done)
}

// Lost notifies node id that the process of node other has exited (raft.Node.Lost).
func (c *Cluster[C, R]) Lost(id, other raft.NodeID) {
	c.note("%s is notified that %s has exited", id, other)
	m := c.member(id)
	c.input(m, func(now time.Duration) { m.node.Lost(now, other) })
}

// Hears notifies node id that a message from node other is being received (raft.Node.Hears).
func (c *Cluster[C, R]) Hears(id, other raft.NodeID) {
	m := c.member(id)
	c.input(m, func(now time.Duration) { m.node.Hears(now, other) })
}

// Change submits a membership change or leadership transfer to a node.
func (c *Cluster[C, R]) Change(id raft.NodeID, change raft.Change, limit time.Duration, done func(Outcome[R])) {
	c.note("%s receives admin request %s %v", id, change.Kind, change.Nodes)
	for _, of := range slices.Sorted(maps.Keys(change.Addresses)) {
		c.note("it has the address %s for %s", change.Addresses[of], of)
		c.known.requested[address{of, change.Addresses[of]}] = true
	}
	c.request(id, limit, c.withChangeCheck(id, change, done), func(r *driver.Replica[C, R], now, deadline time.Duration, done func(R, error)) {
		r.Change(now, change, deadline, func(err error) { done(*new(R), err) })
	})
}

func (c *Cluster[C, R]) request(
	id raft.NodeID, limit time.Duration, done func(Outcome[R]),
	submit func(r *driver.Replica[C, R], now, deadline time.Duration, done func(R, error)),
) {
	m := c.member(id)
	if m.postpones(func() { c.request(id, limit, done, submit) }) {
		return
	}
	if m.node == nil {
		done(Outcome[R]{Err: raft.ErrUnavailable})
		return
	}
	c.allowForRequest()
	deadline := m.clock.localTime(c.now) + limit
	answered := false
	c.expectAnswer(m, &answered, deadline, limit)
	once := func(result R, err error) {
		switch {
		case m.crashed:
		case answered:
			c.Violate("one outcome", "node %s replied twice", id)
		default:
			answered = true
			done(Outcome[R]{result, err})
		}
	}
	c.input(m, func(now time.Duration) {
		submit(m.replica, now, deadline, c.withRefusalCheck(m, once))
	})
}

// deadlineGrace is how long after its deadline a request may complete. Busy nodes reply late.
const deadlineGrace = 20 * maxWorkTime

// expectAnswer checks that a request completes by its deadline, unless its node crashes. The check
// is postponed while the node is paused, waits for its disk or its state machine, or its clock has
// not reached the deadline.
func (c *Cluster[C, R]) expectAnswer(m *member[C, R], answered *bool, deadline, after time.Duration) {
	incarnation := m.incarnation
	c.After(after+deadlineGrace, func() {
		switch {
		case m.incarnation != incarnation || *answered:
		case m.isBlocked() || m.stalled:
			c.expectAnswer(m, answered, deadline, deadlineGrace)
		case m.paused != nil || c.now < m.resumed+deadlineGrace || m.clock.localTime(c.now) < deadline+deadlineGrace:
			c.expectAnswer(m, answered, deadline, deadlineGrace)
		default:
			c.Violate("an answer by every deadline", "node %s has not replied", m.id)
		}
	})
}

// Crash stops a node immediately. Unsynced writes may be lost, and the last surviving one may be
// torn.
func (c *Cluster[C, R]) Crash(id raft.NodeID) {
	m := c.member(id)
	switch {
	case !m.inTurn:
		c.crash(m)
	case m.killed: // a postponed Restart may precede this call
		m.postponed = append(m.postponed, func() { c.Crash(id) })
	default: // the crash ends a pause and all requests, so the calls before it need not run
		m.crashed, m.killed, m.postponed = true, true, nil
	}
}

func (c *Cluster[C, R]) crash(m *member[C, R]) {
	id := m.id
	if m.node == nil {
		m.crashed, m.killed = false, false
		return
	}
	m.abortWork()
	if err := m.disk.Lose(); err != nil {
		c.Violate("what is synced survives", "%s: %v", id, err)
	}
	m.node, m.replica, m.crashed, m.paused = nil, nil, false, nil
	m.inbox, m.killed, m.stalled, m.retiring = nil, false, false, false
	c.disconnect(id)
	m.incarnation++
	c.note("%s is down", id)
	c.checkQuorumDurability()
}

// Restart starts a crashed node from its disk.
func (c *Cluster[C, R]) Restart(id raft.NodeID) {
	m := c.member(id)
	if m.postpones(func() { c.Restart(id) }) || m.node != nil {
		return
	}
	incarnation := m.incarnation
	c.asTurn(m, func() { c.start(m) })
	if m.node != nil && m.incarnation == incarnation {
		c.input(m, func(time.Duration) {})
		c.redeliver(m)
	}
}

// start builds a node from its disk. That calls the state machine, so it is a turn of the node.
func (c *Cluster[C, R]) start(m *member[C, R]) {
	id, settings := m.id, c.settings
	settings.ID, settings.Seed, settings.Start = id, m.seed, m.start
	if settings.Log != nil {
		settings.Log = settings.Log.With("node", id) // as package driver does
	}
	if c.mixed != nil {
		c.mix(m, &settings)
	}
	storage := c.storage(m)
	if _, spools := storage.(driver.Spooler); !spools {
		settings.StreamSnapshots = false
	}
	replica, err := driver.NewReplica(settings, storage, c.machine(), c.codec, m.clock.localTime(c.now))
	if err != nil {
		c.Violate("a node starts from its machine and its disk", "%s: %v", id, err)
		return
	}
	replica.Send = func(messages []raft.Message) {
		if m.crashed {
			return
		}
		if m.sends++; m.sends > maxSendsPerInput {
			panic("livelock: the node keeps sending without new input")
		}
		m.recordBatchView()
		c.checkNode(m)
		c.checkClaims(m, messages)
		c.send(messages)
		_ = m.suspend() // delay before committed entries are applied
	}
	replica.Capture = func(at raft.Snapshot, write func() []byte) { c.capture(m, at, write) }
	replica.Background = func(work func() func(time.Duration)) { c.background(m, work) }
	m.node, m.replica, m.wake, m.seen = replica.Node, replica, forever, seen{}
	m.executing = false
	s := replica.Node.Status()
	c.note("%s starts with term %d, %d entries", id, s.Term, s.Last)
}

// Pause stops a node as SIGSTOP does. Its inputs are queued until Resume.
func (c *Cluster[C, R]) Pause(id raft.NodeID) {
	if m := c.member(id); !m.postpones(func() { c.Pause(id) }) && m.paused == nil {
		m.paused = []func(){}
		c.note("%s is paused", id)
	}
}

// Resume continues a paused node and delivers its queued inputs.
func (c *Cluster[C, R]) Resume(id raft.NodeID) {
	m := c.member(id)
	if m.postpones(func() { c.Resume(id) }) {
		return
	}
	inputs := m.paused
	m.paused, m.resumed = nil, c.now
	if inputs != nil {
		c.note("%s is resumed", id)
	}
	for _, input := range inputs {
		input()
	}
}

// Err returns the first violation of a rule, a *Violation, or nil.
func (c *Cluster[C, R]) Err() error {
	if c.violation == nil {
		return nil
	}
	return c.violation
}

// input calls do on a node and then processes the resulting batches, as package driver would. A
// node that is paused or waits for a slow disk queues the input.
func (c *Cluster[C, R]) input(m *member[C, R], do func(now time.Duration)) {
	c.turn(m, func(now time.Duration) {
		if m.isBlocked() {
			m.inbox = append(m.inbox, do)
			return
		}
		do(now)
	})
}

// turn is like input, but calls do even while the node waits for a slow disk.
func (c *Cluster[C, R]) turn(m *member[C, R], do func(now time.Duration)) {
	if m.postpones(func() { c.turn(m, do) }) {
		return
	}
	incarnation := m.incarnation
	run := func() {
		if m.incarnation == incarnation && m.node != nil {
			c.asTurn(m, func() {
				m.replica.Deferred = c.isBusy() || m.stalled
				do(m.clock.localTime(c.now))
				c.process(m)
				c.scheduleExecution(m)
			})
		}
	}
	if m.paused != nil {
		m.paused = append(m.paused, run)
		return
	}
	run()
}

// process ticks a node, drains its batches, checks the invariants and schedules the next wake-up.
func (c *Cluster[C, R]) process(m *member[C, R]) {
	now := func() time.Duration { return m.clock.localTime(c.now) }
	var err error
	wasBlocked := m.isBlocked()
	if !m.crashed { // it may have crashed while staging a snapshot
		if !wasBlocked {
			m.node.Tick(now())
		}
		m.sends = 0
		err = c.drain(m, now)
	}
	switch {
	case errors.Is(err, errBusy):
		return // drain has scheduled the continuation
	case m.killed:
		return // asTurn completes the crash, and no restart follows
	case m.crashed:
		c.crash(m)
		incarnation := m.incarnation
		c.After(c.RestartAfter, func() {
			if m.incarnation == incarnation {
				c.Restart(m.id)
			}
		})
		return
	case err != nil:
		c.scheduleRestart(m, err)
	default:
		c.checkNode(m)
		c.checkMachine(m)
	}
	if wasBlocked {
		c.takeInbox(m)
		return
	}
	c.wakeAt(m, m.clock.virtualTime(m.node.Tick(now())))
}

// maxSnapshotWriteTime is the longest that writing a snapshot takes. The node runs meanwhile.
const maxSnapshotWriteTime = 300 * time.Millisecond

// capture completes a snapshot after a random delay, unless the node crashes first. A disk that
// implements driver.Stager stages the snapshot after half of the delay.
func (c *Cluster[C, R]) capture(m *member[C, R], at raft.Snapshot, write func() []byte) {
	delay := time.Duration(c.snapshotRNG.Int64N(int64(maxSnapshotWriteTime)))
	written := sync.OnceValue(func() raft.Snapshot { at.State = write(); return at })
	if stager, ok := m.disk.(driver.Stager); ok {
		// If staging fails, Write stores the whole snapshot later.
		c.inputLater(m, delay/2, func(time.Duration) { _ = stager.Stage(written()) })
	}
	c.inputLater(m, delay, func(now time.Duration) { m.node.Captured(now, written()) })
}

// inputLater calls input after a delay, unless the node crashes first.
func (c *Cluster[C, R]) inputLater(m *member[C, R], delay time.Duration, do func(now time.Duration)) {
	incarnation := m.incarnation
	c.After(delay, func() {
		if m.incarnation == incarnation && m.node != nil {
			c.input(m, do)
		}
	})
}

// scheduleRestart acts as the operator of a node whose disk has failed: it leaves the node running
// for RestartAfter and then restarts it.
func (c *Cluster[C, R]) scheduleRestart(m *member[C, R], err error) {
	c.note("%s has failed: %v", m.id, err)
	incarnation := m.incarnation
	c.After(c.RestartAfter, func() {
		if m.incarnation == incarnation {
			c.Crash(m.id)
			c.Restart(m.id)
		}
	})
}

// wakeAt schedules a tick at the given time, unless an earlier one is pending.
func (c *Cluster[C, R]) wakeAt(m *member[C, R], at time.Duration) {
	if at >= m.wake && m.wake > c.now {
		return
	}
	at = max(at, c.now+1) // otherwise a node that always wants an immediate tick would stop time
	m.wake = at
	incarnation := m.incarnation
	c.at(at, func() {
		if m.incarnation == incarnation && m.wake == at {
			m.wake = forever
			c.allowForTimer()
			c.input(m, func(time.Duration) {})
		}
	})
}
