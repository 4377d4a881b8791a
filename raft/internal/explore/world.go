package explore

import (
	"cmp"
	"fmt"
	"hash/maphash"
	"runtime/debug"
	"slices"
	"strings"
	"time"

	"maelraft/raft"
	"maelraft/raft/core"
	"maelraft/raft/internal/oracle"
)

const (
	// startTime is the initial reading of all clocks. It is not zero, because a node takes a zero
	// timestamp to mean "never".
	startTime = time.Hour
	// noDeadline is later than any clock reading in a search.
	noDeadline = 1000 * time.Hour
	// timeout is the election timeout, and the duration of a lease promise.
	timeout = 100 * time.Millisecond
	// reorderWait is the time after which a node stops waiting for a reordered message.
	reorderWait = 2 * time.Millisecond
	// tickLength is how far the fastest clock advances in a tick: slightly more than a heartbeat
	// interval.
	tickLength = timeout/2 + 2*reorderWait
)

// set is a bit set of write numbers. It is the state machine's state and the result of a read.
type set uint64

// incarnation is the part of a member that a step modifies.
type incarnation struct {
	node    *raft.Node
	disk    raft.Saved
	start   raft.Start
	state   set
	waiting []request
}

// request is a pending write or read.
type request struct {
	ticket raft.Ticket
	write  int // zero for a read
	must   set // the writes that a read must include
}

// member is one node in one state. States share their unchanged members.
type member struct {
	*incarnation
	view raft.View
	hash uint64
}

// envelope is a message in flight, with its fingerprint.
type envelope struct {
	raft.Message
	print string
}

// world is a state of the whole cluster. It is immutable once it has been visited.
type world struct {
	bounds  *Bounds
	members []*member
	network []envelope // sorted by fingerprint
	history *history
	used    used
}

// used counts the bounded steps taken so far.
type used struct{ writes, reads, crashes, wipes, heartbeats, ticks, transfers, changes int }

// kind is what a step does.
type kind int

const (
	deliver kind = iota
	timeOut
	heartbeat
	write
	read
	crash
	wipe
	tick
	transfer
	change
)

// step is a transition from one state to the next.
type step struct {
	kind    kind
	node    int
	to      int // of a transfer
	message envelope
}

func (s step) String() string {
	who := name(s.node)
	switch s.kind {
	case deliver:
		return describe(s.message.Message)
	case transfer:
		return fmt.Sprintf("%s is asked to have %s lead", who, name(s.to))
	case tick:
		return "time passes"
	}
	return fmt.Sprintf("%s %s", who, map[kind]string{
		timeOut: "times out and stands for election", heartbeat: "sends heartbeats",
		write: "is asked to write", read: "is asked to read", crash: "crashes and starts again",
		wipe: "loses its disk and starts again", change: "is asked for another membership",
	}[s.kind])
}

func describe(m raft.Message) string {
	_, kind, _ := strings.Cut(fmt.Sprintf("%T", m.Body), ".")
	text := fmt.Sprintf("%s -> %s: %s in term %d", m.From, m.To, kind, m.Term)
	if a, ok := m.Body.(core.AppendRequest); ok {
		text += fmt.Sprintf(", commit %d, after %d of term %d:", a.Commit, a.PrevIndex, a.PrevTerm)
		for _, e := range a.Entries {
			text += " " + entryText(e)
		}
		return text
	}
	return fmt.Sprintf("%s %+v", text, m.Body)
}

func entryText(e raft.Entry) string {
	text := fmt.Sprintf("%d of term %d", e.Index, e.Term)
	switch {
	case e.Config != nil:
		text += fmt.Sprintf(" %+v", *e.Config)
	case len(e.Command) > 0:
		text += fmt.Sprintf(" write %d", e.Command[0])
	}
	return "(" + text + ")"
}

func name(i int) raft.NodeID { return raft.NodeID(fmt.Sprintf("n%d", i+1)) }

func number(id raft.NodeID) int { return int(id[1] - '1') }

// newWorld returns the initial state of a cluster.
func newWorld(b *Bounds) (*world, error) {
	w := &world{bounds: b, history: &history{leaders: map[raft.Term]raft.NodeID{}}}
	start := raft.FirstStart
	if b.UnknownStart {
		start = raft.UnknownStart
	}
	for i := range b.Nodes {
		w.members = append(w.members, &member{})
		if err := w.start(i, raft.Saved{}, start); err != nil {
			return nil, err
		}
		w.members[i].refresh(startTime, 0)
	}
	for i := range w.members {
		if err := w.settle(i); err != nil {
			return nil, err
		}
	}
	return w, nil
}

// start starts a new incarnation of a member.
func (w *world) start(i int, saved raft.Saved, start raft.Start) error {
	b := w.bounds
	settings := raft.Settings{
		ID: name(i), MinElectionTimeout: timeout, MaxElectionTimeout: timeout, Heartbeat: timeout / 2,
		Leases: b.Leases, NoEarlyCommit: !b.EarlyCommit, NoThrift: true,
		Start: start, Seed: uint64(w.used.wipes),
	}
	for j := range b.Nodes {
		settings.Members = append(settings.Members, name(j))
	}
	n, err := raft.New(settings, saved, w.clock(i))
	if err != nil {
		return err
	}
	w.members[i].incarnation = &incarnation{node: n, disk: saved, start: start}
	return nil
}

// refresh updates a member's view and hash after a step. It clears the election deadline, because
// that timer fires only when the search chooses.
func (m *member) refresh(now, past time.Duration) {
	c := coreOf(m.node)
	c.Now, c.ElectionAt = now, 0
	m.view = m.node.View()
	m.hash = maphash.Bytes(seed, fingerprintOf(m.incarnation, past))
}

// after returns the state that a step leads to, and any violation in it.
func (w *world) after(s step) (_ *world, violation error) {
	defer func() {
		if p := recover(); p != nil {
			violation = fmt.Errorf("panic: %v\n%s", p, debug.Stack())
		}
	}()
	next := *w
	if s.kind == tick {
		next.used.ticks++
		return &next, nil
	}
	next.members, next.network = slices.Clone(w.members), slices.Clone(w.network)
	next.history = clone(w.history)
	m := *w.members[s.node]
	m.incarnation = clone(m.incarnation)
	next.members[s.node] = &m
	if err := next.take(&m, s); err != nil {
		return &next, err
	}
	return &next, next.settle(s.node)
}

// take performs a step on a member.
func (w *world) take(m *member, s step) error {
	now, used := w.clock(s.node), &w.used
	switch s.kind {
	case deliver:
		isDelivered := func(p envelope) bool { return p.print == s.message.print }
		w.network = slices.DeleteFunc(w.network, isDelivered)
		if _, ok := s.message.Body.(core.VoteRequest); ok && s.message.Term > m.view.Term {
			forgetLeader(m.node, now)
		}
		message := s.message.Message
		message.Stamp = raft.Stamp{SentAt: now, Echo: now} // the network takes no time
		if err := m.node.Step(now, message); err != nil {
			return fmt.Errorf("a correct message was refused: %w", err)
		}
	case timeOut:
		campaign(m.node, now)
	case heartbeat:
		used.heartbeats++
		c := coreOf(m.node)
		for _, p := range c.Leading().Peers {
			c.SendSoon(p)
		}
	case write:
		used.writes++
		ticket := m.node.Propose(now, w.bounds.command(used.writes), noDeadline)
		m.waiting = append(m.waiting, request{ticket: ticket, write: used.writes})
	case read:
		used.reads++
		ticket := m.node.Read(now, 0, noDeadline)
		m.waiting = append(m.waiting, request{ticket: ticket, must: w.history.known})
	case transfer:
		used.transfers++
		return w.submitChange(s.node, raft.Change{Kind: raft.Lead, Nodes: []raft.NodeID{name(s.to)}})
	case change:
		used.changes++
		skipPoll(m.node, now)
		return w.submitChange(s.node, w.bounds.Changes[used.changes-1])
	case crash:
		used.crashes++
		return w.start(s.node, m.disk, m.start)
	case wipe:
		used.wipes++
		return w.wipe(s.node)
	}
	return nil
}

// wipe restarts a member on an empty disk, and lets it ask the other voters.
func (w *world) wipe(i int) error {
	m := w.members[i]
	w.history.lost = append(w.history.lost, lostLog{name(i), m.view.Log})
	if err := w.start(i, raft.Saved{}, raft.UnknownStart); err != nil {
		return err
	}
	m.view = m.node.View() // its term may go back
	campaign(m.node, w.clock(i))
	return nil
}

// mayWipe reports whether no other member is recovering from a wipe.
func (w *world) mayWipe(i int) bool {
	return !slices.ContainsFunc(w.history.lost, func(l lostLog) bool {
		return l.of != name(i) && raft.IsRecovering(w.members[number(l.of)].view.VotedFor)
	})
}

// submitChange sends an admin request to a leader as if another node had forwarded it. The sequence
// number is too large to collide with that node's own.
func (w *world) submitChange(leader int, what raft.Change) error {
	m, from := w.members[leader], name((leader+1)%len(w.members))
	number := 1<<60 + uint64(w.used.transfers+w.used.changes)
	return m.node.Step(w.clock(leader), raft.Message{
		From: from, To: name(leader), Term: m.view.Term,
		Body: raft.ProposeRequest{Commands: []raft.Command{{Seq: number, Change: &what}}},
	})
}

// skipPoll lets a leader start a membership change as if its responsive peers had just replied. The
// poll protects availability only, and would use up the depth of the search.
func skipPoll(n *raft.Node, now time.Duration) {
	c := coreOf(n)
	for _, p := range c.Peers() {
		if !c.IsSilent(p) {
			p.HeardAt = now + reorderWait
		}
	}
}

// forgetLeader makes a node willing to vote, as if it had not heard from its leader for an election
// timeout. A leader steps down, as if it had lost contact with its followers.
func forgetLeader(n *raft.Node, now time.Duration) {
	c := coreOf(n)
	if c.Leading() != nil {
		c.StepDown()
	}
	if f := c.Following(); f != nil {
		f.HeardAt = now - c.ElectionTimeout
	}
}

// campaign fires a node's election timer, and grants its pre-vote requests until it starts the
// election.
func campaign(n *raft.Node, now time.Duration) {
	forgetLeader(n, now)
	c := coreOf(n)
	c.ElectionAt = 1
	n.Tick(now)
	sent := c.Outbox
	c.Outbox = nil
	for _, m := range sent {
		preVote, ok := m.Body.(raft.PreVoteRequest)
		switch {
		case !ok:
			c.Outbox = append(c.Outbox, m)
		case m.Term == c.Term:
			m.From, m.To = m.To, m.From
			m.Body = raft.PreVoteReply{BegunAt: preVote.BegunAt, Granted: true}
			_ = n.Step(now, raft.Message{Message: m})
		}
	}
}

// settle processes a node's batches and checks the resulting state. When the node is idle, it is
// ticked once more reorderWait later. Its clock is then set back.
func (w *world) settle(i int) error {
	m := w.members[i]
	before, now := m.view, w.clock(i)
	for empty := 0; empty < 2; empty++ {
		later := now + time.Duration(empty)*reorderWait
		coreOf(m.node).ElectionAt = later + timeout
		m.node.Tick(later)
		batch := m.node.Take(later)
		if !batch.Empty() {
			empty = -1
		}
		m.disk.Entries = slices.Clone(m.disk.Entries) // other states share the slice
		m.disk = m.disk.With(batch.Update)
		m.node.Saved(batch)
		for _, message := range batch.Messages {
			w.post(message)
		}
		if err := m.apply(batch.Committed); err != nil {
			return err
		}
		for _, o := range batch.Outcomes {
			if err := w.recordOutcome(m, o); err != nil {
				return err
			}
		}
	}
	m.refresh(now, w.past(i))
	w.network = slices.DeleteFunc(w.network, func(p envelope) bool { return w.lost(p) })
	if err := oracle.Invariants(&m.view); err != nil {
		return err
	}
	return w.check(i, before)
}

// apply executes commands. Each is the number of a write.
func (m *member) apply(committed []raft.Entry) error {
	for _, e := range committed {
		if len(e.Command) == 0 || e.Config != nil {
			continue
		}
		bit := set(1) << e.Command[0]
		if m.state&bit != 0 {
			return fmt.Errorf("write %d is executed twice", e.Command[0])
		}
		m.state |= bit
	}
	return nil
}

// post adds a message to the network, without its timestamps.
func (w *world) post(m raft.Message) {
	m.Stamp = raft.Stamp{}
	p := envelope{m, string(fingerprintOf(&m, 0))}
	order := func(a, b envelope) int { return cmp.Compare(a.print, b.print) }
	at, found := slices.BinarySearchFunc(w.network, p, order)
	if !found {
		w.network = slices.Insert(w.network, at, p)
	}
}

// lost reports whether a message can no longer have an effect. See the package comment.
func (w *world) lost(p envelope) bool {
	v := &w.members[number(p.To)].view
	switch body := p.Body.(type) {
	case core.VoteReply:
		return p.Term < v.Term || (p.Term == v.Term && !body.Granted)
	case core.StaleReply:
		return p.Term <= v.Term
	case raft.NotMember:
		return true
	case raft.RecoveryRequest:
		return false // it is answered in any term
	case raft.RecoveryReply:
		return !raft.IsRecovering(v.VotedFor)
	}
	return p.Term < v.Term
}

// clock returns a node's local time. The clock of n1 runs at the slowest permitted rate.
func (w *world) clock(node int) time.Duration {
	passed := time.Duration(w.used.ticks) * tickLength
	if node == 0 {
		passed = time.Duration(float64(passed) / raft.MaxDrift)
	}
	return startTime + passed
}

// past returns the time up to which a node's timestamps are equivalent. With leases, none are.
func (w *world) past(node int) time.Duration {
	if w.bounds.Leases {
		return 0
	}
	return w.clock(node) + reorderWait
}

// steps returns the steps that are possible within the bounds.
func (w *world) steps() []step {
	b, used := w.bounds, &w.used
	var steps []step
	for _, p := range w.network {
		steps = append(steps, step{kind: deliver, node: number(p.To), message: p})
	}
	if used.ticks < b.Ticks {
		steps = append(steps, step{kind: tick})
	}
	for i, m := range w.members {
		may := func(k kind, condition bool) {
			if condition {
				steps = append(steps, step{kind: k, node: i})
			}
		}
		leads := m.view.Role == raft.Leader
		may(timeOut, m.view.Term < b.Terms)
		may(write, used.writes < b.Writes)
		may(read, used.reads < b.Reads)
		may(crash, used.crashes < b.Crashes)
		may(wipe, used.wipes < b.Wipes && w.mayWipe(i))
		may(heartbeat, leads && used.heartbeats < b.Heartbeats)
		may(change, leads && used.changes < len(b.Changes))
		for to := range w.members {
			if leads && used.transfers < b.Transfers && m.view.Term < b.Terms && to != i {
				steps = append(steps, step{kind: transfer, node: i, to: to})
			}
		}
	}
	return steps
}

var seed = maphash.MakeSeed()

// digest returns a hash of the state. States with equal digests are treated as equal.
func (w *world) digest() uint64 {
	var hash maphash.Hash
	hash.SetSeed(seed)
	hash.Write(fingerprintOf(w.history, 0))
	hash.Write(fingerprintOf(&w.used, 0))
	for _, m := range w.members {
		maphash.WriteComparable(&hash, m.hash)
	}
	for _, p := range w.network {
		hash.WriteString(p.print)
	}
	return hash.Sum64()
}
