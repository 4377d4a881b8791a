package raft

import (
	"math"
	"slices"
	"strings"
	"time"

	"maelraft/raft/core"
)

// scenario is the environment of a scenario test: nodes, a network, and a clock that only commands
// advance. A message takes 5 ms.
type scenario struct {
	config  Settings
	paper   bool // the nodes have no extensions
	ids     []NodeID
	nodes   map[NodeID]*scenarioNode
	network []delivery
	lost    []loss
	now     time.Duration

	out   []string
	quiet bool
	began time.Duration // when the current command started

	events   []event // of the current moment; not yet in out
	eventsAt time.Duration

	said    map[string]string // the last AppendRequest on each link
	replied map[string]string // the last reply on each link
}

type scenarioNode struct {
	id       NodeID
	disk     disk
	node     actor // nil if it is down
	core     *core.Core
	seen     observed
	commands []string // that it has applied
	requests map[Ticket]string
}

// actor is a Node, or a plain core.Core.
type actor interface {
	Step(now time.Duration, m Message) error
	Take(now time.Duration) Batch
	Saved(b Batch)
}

type paperNode struct{ *core.Core }

func (p paperNode) Step(now time.Duration, m Message) error {
	p.Now = now
	p.Core.Step(m.Message)
	return nil
}

func (p paperNode) Take(now time.Duration) Batch {
	p.Now = now
	b := p.TakeBatch()
	batch := Batch{Committed: b.Committed}
	batch.HardState, batch.Entries = b.HardState, b.Entries
	for _, m := range b.Messages {
		batch.Messages = append(batch.Messages, Message{Message: m})
	}
	return batch
}

func (p paperNode) Saved(b Batch) { p.EntriesSaved(b.Entries) }

// start starts a node from its disk.
func (s *scenario) start(p *scenarioNode) error {
	saved := p.disk.saved
	p.commands, p.requests = nil, map[Ticket]string{}
	if s.paper {
		c := core.New(p.id, Configuration{Voters: s.config.Members}, saved.HardState, 1)
		c.Load(saved.Entries)
		p.node, p.core = paperNode{c}, c
	} else {
		config := s.config
		config.ID = p.id
		n, err := New(config, saved, s.now)
		if err != nil {
			return err
		}
		p.node, p.core = n, &n.r.Core
		p.restore(saved.Snapshot)
	}
	p.seen = observe(p.core)
	return nil
}

func (p *scenarioNode) restore(s Snapshot) { p.commands = strings.Fields(string(s.State)) }

// wait advances virtual time.
func (s *scenario) wait(d time.Duration) {
	for end := s.now + d; s.now < end; {
		s.now += time.Millisecond
		s.deliver()
		for _, id := range s.ids {
			s.processBatches(s.nodes[id])
		}
	}
}

// settle advances virtual time until no message has been in flight for a round trip.
func (s *scenario) settle() {
	for _, id := range s.ids {
		s.processBatches(s.nodes[id])
	}
	for still := s.now; s.now < still+2*delay; s.wait(time.Millisecond) {
		if len(s.network) > 0 {
			still = s.now
		}
	}
}

func (s *scenario) deliver() {
	for len(s.network) > 0 && s.network[0].at <= s.now {
		m := s.network[0].Message
		s.network = s.network[1:]
		if p := s.nodes[m.To]; p.node != nil {
			if err := p.node.Step(s.now, m); err != nil {
				s.say(p.id, "refuses: %v", err)
			}
			s.processBatches(p)
		}
	}
}

// processBatches processes a node's batches and records the events. Election timers expire only on
// a "timeout" command.
func (s *scenario) processBatches(p *scenarioNode) {
	if n, ok := p.node.(*Node); ok {
		n.r.ElectionAt = math.MaxInt64
		n.Tick(s.now)
	}
	for p.node != nil {
		b := p.node.Take(s.now)
		if n := len(b.Committed); n > 0 && p.core.Leading() != nil && len(b.Entries) > 0 {
			s.apply(p, b.Committed) // the new entries are a consequence, so record this first
			b.Committed = nil
		}
		s.recordChanges(p)
		if b.Empty() {
			return
		}
		p.disk.write(b.Update)
		p.node.Saved(b)
		if b.Restore != nil {
			p.restore(*b.Restore)
			s.say(p.id, "installs the snapshot up to %d: %s", b.Restore.Index, p.state())
		}
		s.apply(p, b.Committed)
		s.send(b.Messages)
		for _, o := range b.Outcomes {
			s.recordOutcome(p, o)
		}
		if b.Capture != nil {
			snapshot := *b.Capture
			snapshot.State = []byte(strings.Join(p.commands, " "))
			s.say(p.id, "takes a snapshot up to %d: %s", snapshot.Index, p.state())
			p.node.(*Node).Captured(s.now, snapshot)
		}
	}
}

func (s *scenario) apply(p *scenarioNode, entries []Entry) {
	for _, e := range entries {
		if len(e.Command) > 0 && !isOld(e) {
			p.commands = append(p.commands, string(e.Command))
		}
	}
	if len(entries) > 0 {
		s.say(p.id, "commits up to %d: %s", entries[len(entries)-1].Index, list(entries))
	}
}

// loss selects messages to drop: all on some links, or those whose description contains a text.
type loss struct {
	from, to []NodeID
	text     string
}

func (s *scenario) isLost(m Message) bool {
	return slices.ContainsFunc(s.lost, func(l loss) bool {
		return slices.Contains(l.from, m.From) && slices.Contains(l.to, m.To) &&
			strings.Contains(describe(m), l.text)
	})
}

// send puts messages on the network, and records those to live nodes.
func (s *scenario) send(messages []Message) {
	for _, m := range messages {
		text := describe(m)
		if s.isLost(m) {
			text += " (lost)"
		} else {
			s.network = append(s.network, delivery{s.now + delay, m})
		}
		if s.nodes[m.To].node != nil && s.isNews(m, text) {
			s.sayTo(m.From, m.To, text)
		}
	}
}
