package sockets

import (
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"time"
)

// Closing a socket with unread input resets the connection. A client that sends its whole request
// before it reads then loses the refusal, and a proxy counts the server as failed. So a server
// closes in stages (RFC 9112, section 9.6): it stops writing, discards the input, and then closes.
//
// This happens below TLS and HTTP, because both also refuse requests that no handler ever sees.

// The input is discarded until it pauses for lingerPause, and for at most maxLinger.
const lingerPause, maxLinger = 2 * time.Second, 30 * time.Second

// Lingering returns a listener whose connections CloseInStages can close. TLS goes on top of it.
func Lingering(l net.Listener) net.Listener { return lingeringListener{l} }

type lingeringListener struct{ net.Listener }

func (l lingeringListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if half, ok := conn.(halfCloser); ok {
		conn = &lingeringConn{halfCloser: half}
	}
	return conn, err
}

// CloseInStages makes a server's responses reach clients that are still sending, if its listener is
// Lingering. The server's ConnState, which must be set first, sees such connections as idle.
func CloseInStages(s *http.Server) {
	report := s.ConnState
	if report == nil {
		report = func(net.Conn, http.ConnState) {}
	}
	s.ConnState = func(conn net.Conn, state http.ConnState) {
		c, ok := innermost(conn).(*lingeringConn)
		switch {
		case !ok:
		case state == http.StateNew:
			c.hold()
		case state == http.StateHijacked:
			c.release()
		case state == http.StateClosed: // on the connection's own goroutine
			if c.isHeld() {
				report(conn, http.StateIdle)
				c.discardInput()
			}
			c.release()
		}
		report(conn, state)
	}
}

// Abort closes a connection at once. It waits neither for TLS, which may block until the other end
// reads, nor for the rest of the input.
func Abort(conn net.Conn) {
	conn = innermost(conn)
	if c, ok := conn.(*lingeringConn); ok {
		c.release()
	}
	conn.Close()
}

// HasTimedOut reports whether the last read of a Lingering listener's connection has run into its
// deadline.
func HasTimedOut(conn net.Conn) bool {
	c, ok := innermost(conn).(*lingeringConn)
	return ok && c.timedOut.Load()
}

// HasWriteTimedOut is like HasTimedOut for any write.
func HasWriteTimedOut(conn net.Conn) bool {
	c, ok := innermost(conn).(*lingeringConn)
	return ok && c.writeTimedOut.Load()
}

// innermost returns a connection without the layers of TLS.
func innermost(conn net.Conn) net.Conn {
	if outer, ok := conn.(interface{ NetConn() net.Conn }); ok {
		return innermost(outer.NetConn())
	}
	return conn
}

type halfCloser interface {
	net.Conn
	CloseWrite() error
}

// lingeringConn is a connection whose socket outlives Close for as long as it is held.
type lingeringConn struct {
	halfCloser
	closed        atomic.Bool
	timedOut      atomic.Bool // see HasTimedOut
	writeTimedOut atomic.Bool

	mu   sync.Mutex
	held bool
}

func (c *lingeringConn) Read(p []byte) (int, error) {
	if c.closed.Load() {
		return 0, net.ErrClosed
	}
	n, err := c.halfCloser.Read(p)
	c.timedOut.Store(IsTimeout(err) && !c.closed.Load())
	return n, err
}

func (c *lingeringConn) Write(p []byte) (int, error) {
	n, err := c.halfCloser.Write(p)
	if err != nil && IsTimeout(err) && !c.closed.Load() {
		c.writeTimedOut.Store(true)
	}
	return n, err
}

func (c *lingeringConn) Close() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.closed.Store(true)
	if !c.held {
		return c.halfCloser.Close()
	}
	_ = c.SetDeadline(time.Now()) // ends the reads and writes in progress
	return c.CloseWrite()
}

func (c *lingeringConn) hold() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.held = true
}

func (c *lingeringConn) isHeld() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.held
}

func (c *lingeringConn) release() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.held = false
	if c.closed.Load() {
		c.halfCloser.Close()
	}
}

func (c *lingeringConn) discardInput() {
	buffer := make([]byte, 4<<10)
	for end := time.Now().Add(maxLinger); time.Now().Before(end); {
		_ = c.SetReadDeadline(time.Now().Add(min(lingerPause, time.Until(end))))
		if _, err := c.halfCloser.Read(buffer); err != nil {
			return
		}
	}
}
