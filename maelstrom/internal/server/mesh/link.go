package mesh

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"maelraft/internal/base/bounded"
	"maelraft/internal/base/sockets"
)

// link is the pair of connections with one peer.
type link struct {
	mesh    *Mesh
	peer    string
	created time.Time // the origin of the times in pings
	out, in direction
	close   func() // stops dialing; guarded by mesh.mu

	// hello is from the latest handshake in either direction, or nil.
	hello          atomic.Pointer[hello]
	queue          atomic.Pointer[bounded.Queue] // of the current outgoing connection
	takesFrames    atomic.Bool                   // the peer has offered that on this connection
	roundTrip      atomic.Int64                  // the latest, as a time.Duration
	dropped        atomic.Int64                  // messages
	sent, received atomic.Int64                  // bytes of messages

	mu       sync.Mutex
	sender   *sender   // nil without an outgoing connection
	err      error     // why there is none
	receiver *receiver // nil without an incoming connection

	// Only run uses these.
	lastGood   string                   // the address of the latest outgoing connection
	errnos     map[string]syscall.Errno // of the latest failure since then, by address
	knownAs    string                   // our run by which the peer has said that it knows us
	isLoopback map[string]bool          // by address, for those at which the peer was not reached
	twinSince  time.Time                // since when the peer has had a link with a twin of this node
}

func newLink(m *Mesh, peer string) *link {
	l := &link{mesh: m, peer: peer, created: time.Now(), close: func() {}}
	l.errnos, l.isLoopback = map[string]syscall.Errno{}, map[string]bool{}
	l.in.overflow, l.out.overflow = l.countFullQueue, l.countFullQueue
	l.out.deliver = l.enqueue
	l.in.deliver = func(line []byte) bool {
		if len(line) > 0 && line[0] == framePrefix && m.cfg.ReceiveFrame != nil {
			m.cfg.ReceiveFrame(peer, line[1:])
		} else {
			m.cfg.Receive(peer, line)
		}
		return true
	}
	return l
}

// silenceDetector reads from a connection, and fails when the peer is silent for too long.
type silenceDetector struct {
	conn     net.Conn
	in       io.Reader // reads from conn
	limit    time.Duration
	lastRead atomic.Int64 // in Unix nanoseconds
}

// newSilenceDetector allows more time for the first bytes, which come a round trip after ours.
func newSilenceDetector(conn net.Conn, in io.Reader) *silenceDetector {
	return &silenceDetector{conn: conn, in: in, limit: sockets.DialTimeout}
}

func (d *silenceDetector) Read(p []byte) (int, error) {
	n, err := d.readWithin(d.limit-PingInterval, p)
	if errors.Is(err, os.ErrDeadlineExceeded) { // this process may have been paused, not the peer
		n, err = d.readWithin(PingInterval, p)
	}
	if errors.Is(err, os.ErrDeadlineExceeded) {
		err = fmt.Errorf("silent for %v", d.limit)
	}
	d.limit = MaxSilence
	d.lastRead.Store(time.Now().UnixNano())
	return n, err
}

func (d *silenceDetector) readWithin(limit time.Duration, p []byte) (int, error) {
	if err := d.conn.SetReadDeadline(time.Now().Add(limit)); err != nil {
		return 0, err
	}
	return d.in.Read(p)
}
