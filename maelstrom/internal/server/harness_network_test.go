package server

import (
	"bytes"
	"context"
	"errors"
	"net"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"maelraft/internal/base/sockets"
)

// fakeNetwork connects machines in memory, so that time can be virtual.
type fakeNetwork struct {
	sources sync.Map // by machine, the address from which others see it connect, if a test sets one

	mu        sync.Mutex
	listeners map[string]*fakeListener
	cuts      map[[2]string]bool
	slow      atomic.Bool // a hundred kilobytes take a second
}

func newFakeNetwork() *fakeNetwork {
	return &fakeNetwork{listeners: map[string]*fakeListener{}, cuts: map[[2]string]bool{}}
}

type fakeListener struct {
	address string
	conns   chan net.Conn
	closed  chan struct{}
	once    sync.Once
}

func (l *fakeListener) Accept() (net.Conn, error) {
	select {
	case conn := <-l.conns:
		return conn, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (l *fakeListener) Close() error {
	l.once.Do(func() { close(l.closed) })
	return nil
}

func (l *fakeListener) Addr() net.Addr { return &net.UnixAddr{Name: l.address, Net: "fake"} }

func (n *fakeNetwork) listen(address string) *fakeListener {
	n.mu.Lock()
	defer n.mu.Unlock()
	l := &fakeListener{address: address, conns: make(chan net.Conn), closed: make(chan struct{})}
	n.listeners[address] = l
	return l
}

// cut silently cuts or heals the link between two machines.
func (n *fakeNetwork) cut(a, b string, cut bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.cuts[[2]string{a, b}], n.cuts[[2]string{b, a}] = cut, cut
}

// cutFor cuts the link between two machines, and heals it after some time.
func (n *fakeNetwork) cutFor(a, b string, d time.Duration) {
	n.cut(a, b, true)
	time.Sleep(d)
	n.cut(a, b, false)
}

func (n *fakeNetwork) isCut(a, b string) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.cuts[[2]string{a, b}]
}

// dialFrom returns the Dialer of a machine. As in TCP, a dial across a cut times out.
func (n *fakeNetwork) dialFrom(from string) func(context.Context, string) (net.Conn, error) {
	return func(ctx context.Context, to string) (net.Conn, error) {
		if n.isCut(from, to) {
			end, _ := ctx.Deadline()
			sockets.Sleep(ctx, time.Until(end)-1) // a real dial reports the timeout before the context
			return nil, &net.OpError{Op: "dial", Err: os.ErrDeadlineExceeded}
		}
		n.mu.Lock()
		l := n.listeners[to]
		n.mu.Unlock()
		if l == nil {
			return nil, errors.New("connection refused")
		}
		ours, theirs := net.Pipe()
		way := &fakePath{network: n, a: from, b: to}
		if source, ok := n.sources.Load(from); ok {
			theirs = seenAt{theirs, source.(string)}
		}
		select {
		case l.conns <- &fakeConn{Conn: theirs, way: way}:
			return &fakeConn{Conn: ours, way: way}, nil
		case <-l.closed:
			return nil, errors.New("connection refused")
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

// distant adds a round-trip time to the connections of a Dialer.
func distant(dial sockets.Dialer, trip time.Duration) sockets.Dialer {
	return func(ctx context.Context, address string) (net.Conn, error) {
		sockets.Sleep(ctx, trip)
		there, err := dial(ctx, address)
		if err != nil {
			return nil, err
		}
		here, end := net.Pipe()
		go carry(end, there, trip/2)
		go carry(there, end, trip/2)
		return here, nil
	}
}

// buffered is a connection whose writes do not wait for the reader. In a TLS handshake, both ends
// may write at once.
type buffered struct {
	net.Conn
	queue net.Conn
}

func buffer(dial sockets.Dialer) sockets.Dialer {
	return func(ctx context.Context, address string) (net.Conn, error) {
		conn, err := dial(ctx, address)
		if err != nil {
			return nil, err
		}
		queue, end := net.Pipe()
		go carry(end, conn, 0)
		return buffered{conn, queue}, nil
	}
}

func (b buffered) Write(p []byte) (int, error) { return b.queue.Write(p) }
func (b buffered) Close() error                { return b.queue.Close() }

// carry copies from one connection to another, with a delay.
func carry(from, to net.Conn, late time.Duration) {
	type text struct {
		due   time.Time
		bytes []byte
	}
	onTheWay := make(chan text, 100)
	go func() {
		defer to.Close()
		for t := range onTheWay {
			time.Sleep(time.Until(t.due))
			_, _ = to.Write(t.bytes)
		}
	}()
	defer close(onTheWay)
	for p := make([]byte, 4096); ; {
		n, err := from.Read(p)
		if err != nil {
			return
		}
		onTheWay <- text{time.Now().Add(late), bytes.Clone(p[:n])}
	}
}

// fakePath is shared by both ends of a connection. Once it has lost data to a cut, it stays dead,
// as the kernel's retransmissions back off for longer than any test.
type fakePath struct {
	network *fakeNetwork
	a, b    string
	mu      sync.Mutex
	dead    bool
}

type fakeConn struct {
	net.Conn
	way    *fakePath
	closed atomic.Bool
}

func (c *fakeConn) Write(p []byte) (int, error) {
	c.way.mu.Lock()
	c.way.dead = c.way.dead || c.way.network.isCut(c.way.a, c.way.b)
	dead := c.way.dead
	c.way.mu.Unlock()
	if dead {
		return len(p), nil // into the kernel's buffer
	}
	if !c.way.network.slow.Load() {
		return c.Conn.Write(p)
	}
	written := 0
	for written < len(p) {
		time.Sleep(50 * time.Millisecond)
		n, err := c.Conn.Write(p[written:min(written+5_000, len(p))])
		written += n
		if err != nil {
			return written, err
		}
	}
	return written, nil
}

// Close reaches the other end only if the way there is open.
func (c *fakeConn) Close() error {
	c.way.mu.Lock()
	defer c.way.mu.Unlock()
	c.way.dead = c.way.dead || c.way.network.isCut(c.way.a, c.way.b)
	if !c.way.dead {
		return c.Conn.Close()
	}
	c.closed.Store(true)
	return c.Conn.SetDeadline(time.Now())
}

func (c *fakeConn) SetReadDeadline(t time.Time) error {
	if c.closed.Load() {
		return net.ErrClosed
	}
	return c.Conn.SetReadDeadline(t)
}

func (c *fakeConn) SetDeadline(t time.Time) error {
	if c.closed.Load() {
		return net.ErrClosed
	}
	return c.Conn.SetDeadline(t)
}
