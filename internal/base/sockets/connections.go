package sockets

import (
	"crypto/tls"
	"crypto/x509"
	"net"
	"sync"
	"sync/atomic"
	"time"
)

// TLS verifies a certificate once, in the handshake, but a stream or a link may last for months.
// So Credentials know all of their connections, accepted or dialed, and Watch closes those whose
// other end would no longer pass the handshake.

// connectionSet has the open connections of Credentials.
type connectionSet struct {
	open sync.Map // the keys are *trackedConn
}

// trackedConn is the connection below TLS. Closing it never waits for the other end.
type trackedConn struct {
	net.Conn
	set  *connectionSet
	peer atomic.Pointer[verification] // nil until the handshake has verified the other end
}

// verification is a successful check of the other end's certificate.
type verification struct {
	chain []*x509.Certificate // as the other end has presented it
	usage x509.ExtKeyUsage
	// The result holds for these authorities, and until this time.
	roots *x509.CertPool
	until time.Time
}

func (s *connectionSet) add(conn net.Conn) *trackedConn {
	tracked := &trackedConn{Conn: conn, set: s}
	s.open.Store(tracked, nil)
	return tracked
}

// NetConn returns the underlying connection, as the method of tls.Conn does.
func (c *trackedConn) NetConn() net.Conn { return c.Conn }

func (c *trackedConn) Close() error {
	c.set.open.Delete(c)
	return c.Conn.Close()
}

// recordPeer makes the handshake with a configuration record the other end's certificate.
func (c *trackedConn) recordPeer(config *tls.Config, usage x509.ExtKeyUsage) {
	config.VerifyConnection = func(state tls.ConnectionState) error {
		c.peer.Store(&verification{
			chain: state.PeerCertificates, usage: usage,
			roots: config.RootCAs, until: firstExpiry(state.VerifiedChains[0]),
		})
		return nil
	}
}

// verify returns an error if the authorities do not cover the other end's certificate any more.
func (c *trackedConn) verify(roots *x509.CertPool) error {
	last := c.peer.Load()
	if last == nil {
		return nil // the next call sees the result of the handshake
	}
	if last.roots == roots && !time.Now().After(last.until) {
		return nil
	}
	until, err := verifyChain(last.chain, roots, last.usage, "")
	if err != nil {
		return explain(err)
	}
	c.peer.Store(&verification{chain: last.chain, usage: last.usage, roots: roots, until: until})
	return nil
}

// closeUncovered closes the connections that fail verify, and counts them by reason.
func (s *connectionSet) closeUncovered(roots *x509.CertPool) map[string]int {
	closed := map[string]int{}
	for key := range s.open.Range {
		conn := key.(*trackedConn)
		if err := conn.verify(roots); err != nil {
			conn.Close()
			closed[err.Error()]++
		}
	}
	return closed
}
