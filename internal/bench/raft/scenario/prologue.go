package scenario

import (
	"sync"

	"maelraft/internal/bench/cluster/network"
)

// maxPrologueBytes limits the bodies that a Prologue keeps.
const maxPrologueBytes = 1 << 20

// Prologue keeps the messages that nodes send before Run, while others have yet to answer init. A
// node may hold its only election then. The zero value is ready.
type Prologue struct {
	mu      sync.Mutex
	packets []*network.Packet
	bytes   int
	next    network.Filter // the script's, once it runs
}

// Filter must be the network's filter from the start. It passes all messages until Run.
func (p *Prologue) Filter(packet *network.Packet) network.Action {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.next != nil {
		return p.next(packet)
	}
	if p.bytes < maxPrologueBytes {
		p.packets, p.bytes = append(p.packets, packet), p.bytes+len(packet.Body)
	}
	return network.Pass
}

// showTo shows the messages so far, and all later ones, to traffic without rules. p may be nil.
func (p *Prologue) showTo(t *traffic) {
	if p == nil {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, packet := range p.packets {
		t.filter(packet)
	}
	t.forgetTimes() // they were not sent now
	p.packets, p.next = nil, t.filter
}
