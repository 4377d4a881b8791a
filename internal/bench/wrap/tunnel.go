package wrap

import (
	"context"
	"io"
	"net/netip"
	"slices"
	"sync"
	"time"

	"maelraft/internal/bench/cluster/clock"
)

const (
	// repeatPeriod is the interval at which an idle connection repeats its last packet.
	repeatPeriod = 250 * time.Millisecond
	// maxConnections limits the connections whose last packet is kept. Others work without it.
	maxConnections = 1024
)

// tunnel carries the frames of a link to the peers, and theirs to the link. It queues none.
//
// A killed node loses its kernel with its namespace, so nothing tells its peers that their
// connections are gone. The tunnel therefore repeats the last packet of each idle connection. A
// peer that has the connection ignores the duplicate, and one that has restarted answers with a
// reset. The repeat also spares a connection most of TCP's backoff after a partition.
type tunnel struct {
	link io.ReadWriter
	send func(p packet, frame []byte) // must not keep the frame

	mu   sync.Mutex
	last map[connection]*sentFrame
}

type connection struct{ local, remote netip.AddrPort }

type sentFrame struct {
	packet
	frame  []byte
	isIdle bool // it was already the last one a period ago
}

func newTunnel(link io.ReadWriter, send func(packet, []byte)) *tunnel {
	return &tunnel{link: link, send: send, last: map[connection]*sentFrame{}}
}

// forward sends the frames of the link, until it cannot read one.
func (t *tunnel) forward() error {
	buffer := make([]byte, maxFrame)
	for {
		n, err := t.link.Read(buffer)
		if err != nil {
			return err
		}
		if p, ok := parsePacket(buffer[:n]); ok {
			t.remember(p, buffer[:n])
			t.send(p, buffer[:n])
		}
	}
}

// remember keeps an outgoing frame. It does not keep a connection's first SYN, which has no ACK,
// because the kernel retransmits that for as long as the server waits.
func (t *tunnel) remember(p packet, frame []byte) {
	t.mu.Lock()
	defer t.mu.Unlock()
	c := connection{p.from, p.to}
	delete(t.last, c)
	if p.isAck && !p.isReset && len(t.last) < maxConnections {
		t.last[c] = &sentFrame{packet: p, frame: slices.Clone(frame)}
	}
}

// receive passes a peer's frame to the link.
func (t *tunnel) receive(frame []byte) {
	p, ok := parsePacket(frame)
	if !ok {
		return
	}
	t.mu.Lock()
	// The kernel ignores a reset with another number, such as the answer to a delayed packet. The
	// repeats of a closed connection end here too, because the peer resets it.
	c := connection{p.to, p.from}
	if last := t.last[c]; last != nil && p.isReset && p.seq == last.ack {
		delete(t.last, c)
	}
	t.mu.Unlock()
	_, _ = t.link.Write(frame) // a link may lose a frame
}

// repeat sends the last packet of each idle connection again, until ctx is canceled.
func (t *tunnel) repeat(ctx context.Context) {
	for clock.Sleep(ctx, repeatPeriod) {
		for _, last := range t.findIdle() {
			t.send(last.packet, last.frame)
		}
	}
}

// findIdle returns the last frames that have not changed since the previous call.
func (t *tunnel) findIdle() (idle []*sentFrame) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, last := range t.last {
		if last.isIdle {
			idle = append(idle, last)
		}
		last.isIdle = true
	}
	return idle
}
