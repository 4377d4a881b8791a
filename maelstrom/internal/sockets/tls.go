package sockets

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"
)

// With --tls, both ends of every connection present a certificate from the cluster's authority. A
// node's certificate has the node's name, and a client's is not valid for any node.

// The files in a directory for --tls. A node needs the first three. A client needs the first and
// the last, which includes its key because curl takes both in one argument.
const (
	AuthorityFile = "ca.pem"
	NodeFile      = "node.pem"
	NodeKeyFile   = "node.key"
	ClientFile    = "client.pem"
)

// Credentials are the files of a certificate, its key and the trusted authority. They are read
// again at most once a second, so renewal needs no restart. Nil stands for no TLS.
type Credentials struct {
	authority, certificate, key string

	mu     sync.Mutex
	last   *tls.Config
	readAt time.Time
}

// NodeCredentials returns a node's Credentials, or nil if dir is empty. The directory is either the
// node's own, or the one in which all certificates were made.
func NodeCredentials(dir, name string) *Credentials {
	if dir == "" {
		return nil
	}
	if !exists(filepath.Join(dir, NodeFile)) {
		dir = filepath.Join(dir, name)
	}
	return NewCredentials(
		filepath.Join(dir, AuthorityFile), filepath.Join(dir, NodeFile), filepath.Join(dir, NodeKeyFile),
	)
}

// ClientCredentials returns a client's Credentials, or nil if dir is empty. On a node's machine,
// the node's own directory will do.
func ClientCredentials(dir string) *Credentials {
	client := filepath.Join(dir, ClientFile)
	if dir == "" || !exists(client) && exists(filepath.Join(dir, NodeFile)) {
		return NodeCredentials(dir, "")
	}
	return NewCredentials(filepath.Join(dir, AuthorityFile), client, client)
}

// NewCredentials returns the Credentials in three files.
func NewCredentials(authority, certificate, key string) *Credentials {
	return &Credentials{authority: authority, certificate: certificate, key: key}
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return !errors.Is(err, fs.ErrNotExist)
}

// remedy ends every error about a certificate.
const remedy = "; 'maelraft certs' makes certificates"

// Config returns the TLS configuration for either end of a connection.
func (c *Credentials) Config() (*tls.Config, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.last == nil || time.Since(c.readAt) > time.Second {
		config, err := c.read()
		if err != nil {
			return nil, err
		}
		c.last, c.readAt = config, time.Now()
	}
	return c.last.Clone(), nil
}

func (c *Credentials) read() (*tls.Config, error) {
	own, err := tls.LoadX509KeyPair(c.certificate, c.key)
	if err != nil {
		return nil, fmt.Errorf("no certificate: %w%s", err, remedy)
	}
	authority, err := os.ReadFile(c.authority)
	all := x509.NewCertPool()
	if err != nil || !all.AppendCertsFromPEM(authority) {
		return nil, fmt.Errorf("no certificate of an authority in %s%s", c.authority, remedy)
	}
	return &tls.Config{
		MinVersion: tls.VersionTLS13, Certificates: []tls.Certificate{own},
		RootCAs: all, ClientCAs: all, ClientAuth: tls.RequireAndVerifyClientCert,
		SessionTicketsDisabled: true, // every connection is verified against the current files
	}, nil
}

// Check returns the error with which peers would reject the certificate of a node.
func (c *Credentials) Check(name, address string) error {
	if c == nil {
		return nil
	}
	config, err := c.Config()
	if err != nil {
		return err
	}
	own := config.Certificates[0]
	intermediates := x509.NewCertPool()
	for _, text := range own.Certificate[1:] {
		if certificate, err := x509.ParseCertificate(text); err == nil {
			intermediates.AddCert(certificate)
		}
	}
	_, err = own.Leaf.Verify(x509.VerifyOptions{
		Roots: config.RootCAs, Intermediates: intermediates, DNSName: Host(address),
	})
	if err == nil {
		err = checkOwner(own.Leaf, name)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", c.certificate, explain(err))
	}
	return nil
}

// checkOwner returns an error unless a certificate belongs to the node.
func checkOwner(c *x509.Certificate, node string) error {
	switch isNode := slices.Contains(c.ExtKeyUsage, x509.ExtKeyUsageServerAuth); {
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
	return tls.NewListener(l, &tls.Config{
		MinVersion:         tls.VersionTLS13,
		GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) { return c.Config() },
	})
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
		conn, err := plain(ctx, address)
		if err != nil {
			return nil, err
		}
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
	if rejection := CertificateError(""); err != nil {
		if _, readErr := e.Read(make([]byte, 1)); errors.As(readErr, &rejection) {
			err = rejection
		}
	}
	return n, err
}

// CertificateError says why one end has rejected the other. Its text is the same for every attempt,
// so that it is logged once.
type CertificateError string

func (r CertificateError) Error() string { return string(r) }

// explain turns a TLS error into a CertificateError with advice.
func explain(err error) error {
	var invalid x509.CertificateInvalidError
	var op *net.OpError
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
	case errors.As(err, &op) && op.Op == "remote error":
		return CertificateError(fmt.Sprintf(
			"the other end rejects our certificate: %v%s", op.Err, remedy))
	case errors.As(err, new(tls.RecordHeaderError)):
		return CertificateError("the other end does not use TLS: start it with --tls too")
	}
	return err
}

// ErrWantsTLS says that a connection without TLS has reached a node that has it.
var ErrWantsTLS = errors.New("the other end requires a certificate: say --tls DIR")

// WantsTLS recognises the response of an HTTPS server to a plain HTTP request.
func WantsTLS(body []byte) bool {
	return bytes.HasPrefix(body, []byte("Client sent an HTTP request to an HTTPS server"))
}
