package scenario

import (
	"slices"
	"sync"

	"maelraft/internal/bench/cluster/network"
)

// Network is the part of the bench's network that scenarios use.
type Network interface {
	SetFilter(network.Filter)
	Deliver(*network.Packet)
	Discard(*network.Packet)
}

// traffic records the messages between nodes, and decides their fate by the script's rules. Of the
// rules that match a message, the newest decides. A message that matches none passes.
type traffic struct {
	*view
	net     Network
	changed chan struct{} // holds one token if something has happened
	wasLate bool          // Deliver has delivered a message of Maelraft; only the script uses it

	mu      sync.Mutex // the network holds its own lock when it takes this one
	reader  *reader
	rules   []*Rule
	cuts    cuts
	pause   pause
	seen    []*Message // in this attempt
	last    Mark
	stopped map[string]bool // nodes that are down, or have not answered init yet
}

// Rule passes, drops or holds the messages that match it, from now until it is lifted.
type Rule struct {
	traffic *traffic
	match   Match
	action  network.Action
	held    []*Message // guarded by traffic.mu
	lifted  bool
}

// filter is the network.Filter.
func (t *traffic) filter(p *network.Packet) network.Action {
	t.mu.Lock()
	defer t.mu.Unlock()
	m := &Message{Message: t.reader.read(p, t.now()), packet: p}
	if m.From != p.Src || m.To != p.Dest {
		// Without detours, each message has one path and a script decides its fate once.
		return network.Drop
	}
	if m.Native && m.Type == "timeout_now" {
		// A script chooses the candidates, so a leader that steps down must not name its own.
		return network.Drop
	}
	defer t.notify()
	t.last++
	m.Seq = t.last
	t.sent(m)
	t.seen = append(t.seen, m)
	action := t.pause.apply(m, t.decide(m))
	if action == network.Pass {
		t.delivered(m)
	}
	return action
}

// decide applies the rules to a message. The caller holds mu.
func (t *traffic) decide(m *Message) network.Action {
	action := network.Pass
	for _, r := range slices.Backward(t.rules) {
		if !r.lifted && r.match(m) {
			if action = r.action; action == network.Hold {
				r.held = append(r.held, m)
			}
			break
		}
	}
	if action == network.Pass && t.stopped[m.To] {
		return network.Drop // a node need not handle messages that precede init
	}
	return action
}

// notify wakes the script.
func (t *traffic) notify() {
	select {
	case t.changed <- struct{}{}:
	default:
	}
}

func (t *traffic) setStopped(id string, stopped bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.stopped[id] = stopped
}

func (t *traffic) add(action network.Action, matches []Match) *Rule {
	t.mu.Lock()
	defer t.mu.Unlock()
	r := &Rule{traffic: t, match: All(matches...), action: action}
	t.rules = append(t.rules, r)
	t.cuts.update(t.rules, t.now())
	return r
}

// Drop adds a rule that drops messages. Without a match, it drops all.
func (t *traffic) Drop(matches ...Match) *Rule { return t.add(network.Drop, matches) }

// Hold adds a rule that holds messages until Rule.Release or Deliver.
func (t *traffic) Hold(matches ...Match) *Rule { return t.add(network.Hold, matches) }

// Pass adds a rule that exempts messages from the older rules.
func (t *traffic) Pass(matches ...Match) *Rule { return t.add(network.Pass, matches) }

// Isolate adds a rule that drops all messages between the given nodes and the others.
func (t *traffic) Isolate(nodes ...string) *Rule {
	return t.Drop(func(m *Message) bool { return From(nodes...)(m) != To(nodes...)(m) })
}

// Lift ends the rule. The messages that it holds stay held.
func (r *Rule) Lift() {
	r.traffic.mu.Lock()
	defer r.traffic.mu.Unlock()
	r.lifted = true
	r.traffic.cuts.update(r.traffic.rules, r.traffic.now())
}

// Release delivers those of the rule's held messages that match, oldest first, and returns them.
// The rule goes on holding new messages.
func (r *Rule) Release(matches ...Match) []*Message {
	r.traffic.mu.Lock()
	released := filter(r.held, All(matches...))
	r.held = filter(r.held, Not(All(matches...)))
	r.traffic.mu.Unlock()
	r.traffic.Deliver(released...)
	return released
}

// Deliver releases messages that are held, and repeats those that are not. No rule applies.
func (t *traffic) Deliver(messages ...*Message) {
	for _, m := range messages {
		t.wasLate = t.wasLate || m.Native
		t.delivered(m)
		t.net.Deliver(m.packet)
	}
}

// Mark returns the current position in the sequence of messages, for After.
func (t *traffic) Mark() Mark {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.last
}

// Seen returns the messages of this attempt that match, whatever their fate.
func (t *traffic) Seen(matches ...Match) []*Message { return filter(t.log(), All(matches...)) }

// log returns the messages of this attempt. The caller must not modify the result.
func (t *traffic) log() []*Message {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.seen
}

// forget starts the messages of a new attempt.
func (t *traffic) forget() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.seen = nil
}

// clear removes all rules, and drops the messages that are still held.
func (t *traffic) clear() {
	t.mu.Lock()
	rules := t.rules
	t.rules = nil
	t.cuts.update(nil, t.now())
	t.mu.Unlock()
	for _, r := range rules {
		for _, m := range r.held {
			t.net.Discard(m.packet)
		}
	}
}

func filter(messages []*Message, match Match) (matching []*Message) {
	for _, m := range messages {
		if match(m) {
			matching = append(matching, m)
		}
	}
	return matching
}
