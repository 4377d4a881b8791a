package mesh

import (
	"bytes"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"
)

// Fault is what happens to the lines in one direction of a link. The connections stay up.
type Fault struct {
	Loss  float64 // the share that is dropped
	Delay time.Duration
}

// SetFaults replaces the faults of all links. The maps are by peer.
func (m *Mesh) SetFaults(in, out map[string]Fault) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.faultsIn, m.faultsOut = in, out // for a link that is closed and opened again
	for peer, l := range m.allLinks() {
		l.setFaults(in[peer], out[peer])
	}
}

func (l *link) setFaults(in, out Fault) {
	l.in.current.Store(&in)
	l.out.current.Store(&out)
}

func (l *link) hasFault() bool { return l.in.fault() != Fault{} || l.out.fault() != Fault{} }

// direction applies a Fault to the lines in one direction of a link, and keeps them in order.
type direction struct {
	deliver  func(line []byte) bool
	overflow func() // is called for a line that does not fit among the delayed ones
	current  atomic.Pointer[Fault]

	mu           sync.Mutex
	delayed      [][]byte
	delayedBytes int
	released     int // the number of lines that have left delayed
}

func (d *direction) fault() Fault {
	if f := d.current.Load(); f != nil {
		return *f
	}
	return Fault{}
}

// pass delivers a line, unless the fault drops or delays it. It returns false only if deliver does:
// a fault simulates the network, whose losses the sender cannot see.
func (d *direction) pass(line []byte) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	switch f := d.fault(); {
	case f.Loss > 0 && rand.Float64() < f.Loss:
	case f.Delay == 0 && len(d.delayed) == 0:
		return d.deliver(line)
	case d.delayedBytes+len(line) < MaxQueue:
		d.delayed = append(d.delayed, bytes.Clone(line))
		d.delayedBytes += len(line)
		count := d.released + len(d.delayed)
		time.AfterFunc(f.Delay, func() { d.release(count) })
	default:
		d.overflow()
	}
	return true
}

// release delivers delayed lines until count have been released. This includes earlier lines that
// were sent when the delay was longer.
func (d *direction) release(count int) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for ; d.released < count; d.released++ {
		line := d.delayed[0]
		d.delayed[0], d.delayed = nil, d.delayed[1:]
		d.delayedBytes -= len(line)
		d.deliver(line)
	}
}
