package network

import (
	"time"

	"maelraft/internal/bench/cluster/protocol"
)

// Action is what a Filter does with a message.
type Action int

// The actions of a Filter.
const (
	Pass Action = iota // the message travels as usual
	Drop               // it never arrives
	Hold               // it waits for Deliver or Discard
)

// Filter sees each message between two nodes when it is sent, and decides its fate. It runs under
// the network's lock, so it must not block or call the network. It may keep the Packet.
type Filter func(*Packet) Action

// Packet is a message that a Filter has seen.
type Packet struct {
	protocol.Message
	id   int
	sent time.Duration
	held bool // guarded by the network's lock
}

// SetFilter replaces the filter. nil passes all messages. The caller must deliver or discard every
// message that its filter holds; otherwise the journal lacks that message.
func (rt *Network) SetFilter(f Filter) {
	rt.mu.Lock()
	defer rt.mu.Unlock()
	rt.filter = f
}

// intercept shows a message to the filter, and reports whether the filter has dropped or held it.
// The caller holds mu.
func (rt *Network) intercept(id int, m protocol.Message) bool {
	if rt.filter == nil || rt.isService(m.Src) || rt.isService(m.Dest) {
		return false
	}
	p := &Packet{Message: m, id: id, sent: rt.Clock.Now()}
	action := rt.filter(p)
	p.held = action == Hold
	if action == Drop {
		rt.drop(p)
	}
	return action != Pass
}

// Deliver releases a held message, or repeats one that is not held. It arrives without further
// delay, unless its receiver is down. The journal keeps its ID and the time at which it was sent.
func (rt *Network) Deliver(p *Packet) {
	rt.mu.Lock()
	defer rt.mu.Unlock()
	if !p.held {
		rt.stats.Duplicated++
	}
	p.held = false
	e := &envelope{id: p.id, message: p.Message, server: true, sent: p.sent, deadline: rt.Clock.Now()}
	if rt.weather.Down[p.Dest] {
		rt.stats.Lost++
		rt.Journal.add(e.lostEntry(e.deadline, LostToKill))
		return
	}
	rt.nodes[p.Dest].push(e)
}

// Discard drops a message if it is still held.
func (rt *Network) Discard(p *Packet) {
	rt.mu.Lock()
	defer rt.mu.Unlock()
	if p.held {
		p.held = false
		rt.drop(p)
	}
}

// drop records a message as dropped. The caller holds mu.
func (rt *Network) drop(p *Packet) {
	rt.stats.Dropped++
	rt.Journal.add(journalEntry{
		id: p.id, message: p.Message, sent: p.sent, at: rt.Clock.Now(), fate: FateDropped,
	})
}
