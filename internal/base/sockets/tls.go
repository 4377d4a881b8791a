package sockets

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"slices"
	"time"
)

// checkOwner returns an error unless a certificate belongs to the node.
func checkOwner(c *x509.Certificate, node string) error {
	switch isNode := slices.Contains(c.ExtKeyUsage, x509.ExtKeyUsageServerAuth); {
	case !isNode && !slices.Contains(c.ExtKeyUsage, x509.ExtKeyUsageClientAuth):
		return fmt.Errorf("the certificate lacks the extended key usage serverAuth, which %s needs",
			node)
	case !isNode:
		return fmt.Errorf("the certificate belongs to a client, not to %s", node)
	case c.Subject.CommonName != node:
		return fmt.Errorf("the certificate belongs to %s, not to %s", c.Subject.CommonName, node)
	}
	return nil
}

// CheckPeer returns an error if TLS shows that the other end of a connection is not the node.
func CheckPeer(conn net.Conn, node string) error {
	if conn, ok := conn.(interface{ ConnectionState() tls.ConnectionState }); ok {
		state := conn.ConnectionState()
		return CheckCaller(&state, node)
	}
	return nil
}

// CheckCaller is CheckPeer for the TLS state of an incoming request, which is nil without TLS.
func CheckCaller(state *tls.ConnectionState, node string) error {
	if state == nil {
		return nil
	}
	return checkOwner(state.PeerCertificates[0], node)
}

// Scheme returns the beginning of a node's URL.
func (c *Credentials) Scheme() string {
	if c == nil {
		return "http://"
	}
	return "https://"
}

// Listen returns a listener that requires a certificate of every client.
func (c *Credentials) Listen(l net.Listener) net.Listener {
	if c == nil {
		return l
	}
	return secureListener{l, c}
}

type secureListener struct {
	net.Listener
	credentials *Credentials
}

func (l secureListener) Accept() (net.Conn, error) {
	plain, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	conn := l.credentials.connections.add(plain)
	return tls.Server(conn, &tls.Config{
		MinVersion: tls.VersionTLS13,
		GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) {
			config, err := l.credentials.Config()
			if err == nil {
				conn.recordPeer(config, x509.ExtKeyUsageClientAuth)
				l.credentials.recordHost(config, plain.LocalAddr().String())
			}
			return config, err
		},
	}), nil
}

// Dial returns a Dialer that presents the certificate, and verifies the server's for the address.
func (c *Credentials) Dial(plain Dialer) Dialer {
	if c == nil {
		return plain
	}
	return func(ctx context.Context, address string) (net.Conn, error) {
		config, err := c.Config()
		if err != nil {
			return nil, err
		}
		dialed, err := plain(ctx, address)
		if err != nil {
			return nil, err
		}
		conn := c.connections.add(dialed)
		conn.recordPeer(config, x509.ExtKeyUsageServerAuth)
		config.ServerName = Host(address)
		secure := tls.Client(conn, config)
		if err := secure.HandshakeContext(ctx); err != nil {
			conn.Close()
			return nil, explain(err)
		}
		return explainingConn{secure}, nil
	}
}

// explainingConn explains why the server has rejected our certificate. In TLS 1.3, a client learns
// that only when it reads.
type explainingConn struct{ *tls.Conn }

func (e explainingConn) Read(p []byte) (int, error) {
	n, err := e.Conn.Read(p)
	return n, explain(err)
}

func (e explainingConn) Write(p []byte) (int, error) {
	n, err := e.Conn.Write(p)
	if err != nil {
		var rejection CertificateError
		if _, readErr := e.Read(make([]byte, 1)); errors.As(readErr, &rejection) {
			err = rejection
		}
	}
	return n, err
}

// CertificateError says why one end has rejected the other.
type CertificateError string

func (r CertificateError) Error() string { return string(r) }

// explain turns a TLS error into a CertificateError with advice.
func explain(err error) error {
	var invalid x509.CertificateInvalidError
	switch {
	case errors.As(err, &invalid) && invalid.Reason == x509.Expired:
		c := invalid.Cert
		return CertificateError(fmt.Sprintf(
			"the certificate of %s is valid only from %s to %s%s", c.Subject.CommonName,
			c.NotBefore.Format(time.DateTime), c.NotAfter.Format(time.DateTime), remedy))
	case errors.As(err, new(x509.UnknownAuthorityError)):
		return CertificateError("the certificate is not signed by the authority in our " +
			AuthorityFile + ", which must be the same everywhere" + remedy)
	case errors.As(err, new(x509.HostnameError)):
		return CertificateError(err.Error() + remedy)
	case remoteAlert(err) != nil:
		return CertificateError(fmt.Sprintf(
			"the other end rejects our certificate: %v%s", remoteAlert(err), remedy))
	case errors.As(err, new(tls.RecordHeaderError)):
		return CertificateError("the other end does not use TLS: start it with --tls too")
	}
	return err
}

// remoteAlert returns the TLS alert with which the other end has ended a connection, or nil.
func remoteAlert(err error) error {
	if op, ok := errors.AsType[*net.OpError](err); ok && op.Op == "remote error" {
		return op.Err
	}
	return nil
}

// ErrWantsTLS says that a connection without TLS has reached a node that has it.
var ErrWantsTLS = errors.New("the other end requires a certificate: say --tls DIR")

// WantsTLS recognizes the response of an HTTPS server to a plain HTTP request.
func WantsTLS(body []byte) bool {
	return bytes.HasPrefix(body, []byte("Client sent an HTTP request to an HTTPS server"))
}
