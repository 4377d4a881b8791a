package sockets

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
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

// reloadInterval is the time after which the files are read again.
const reloadInterval = time.Second

// Credentials are the files of a certificate, its key and the trusted authority. They are read
// again at most once in reloadInterval, so renewal needs no restart. While one of them is
// unreadable, the last set that was readable stays in use. Those of a running node change
// only in Watch, which also checks the new files. Nil stands for no TLS.
type Credentials struct {
	authority, certificate, key string
	dir                         string // as given to NodeCredentials

	mu        sync.Mutex
	current   *certificates // nil until the files have been readable
	readErr   error         // of the last attempt
	readAt    time.Time
	isWatched bool
	hosts     map[string]bool // by which clients and peers have reached this process
	accepted  *certificates   // by all connected peers; nil if the last askPeers has failed
	rejection rejection       // the last one

	connections connectionSet
}

// certificates is the content of the files. It is immutable, and replaced when they change.
type certificates struct {
	config      *tls.Config
	chain       []*x509.Certificate // the own certificate, and then its intermediates
	authorities []*x509.Certificate
	skipped     int // the number of damaged blocks in the authority's file
}

// NodeCredentials returns a node's Credentials, or nil if dir is empty. The directory is either the
// node's own, or the one in which all certificates were made.
func NodeCredentials(dir, name string) *Credentials {
	if dir == "" {
		return nil
	}
	own := dir
	if !exists(filepath.Join(dir, NodeFile)) {
		own = filepath.Join(dir, name)
	}
	c := NewCredentials(
		filepath.Join(own, AuthorityFile),
		filepath.Join(own, NodeFile),
		filepath.Join(own, NodeKeyFile),
	)
	c.dir = dir
	return c
}

// ClientCredentials returns a client's Credentials, or nil if dir is empty. On a node's machine,
// the node's own directory will do.
func ClientCredentials(dir string) *Credentials {
	if dir == "" {
		return nil
	}
	client := filepath.Join(dir, ClientFile)
	if !exists(client) && exists(filepath.Join(dir, NodeFile)) {
		return NodeCredentials(dir, "")
	}
	return NewCredentials(filepath.Join(dir, AuthorityFile), client, client)
}

// NewCredentials returns the Credentials in three files.
func NewCredentials(authority, certificate, key string) *Credentials {
	return &Credentials{
		authority: authority, certificate: certificate, key: key, hosts: map[string]bool{},
	}
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return !errors.Is(err, fs.ErrNotExist)
}

// remedy ends every error about a certificate.
const remedy = "; 'maelraft certs' makes certificates"

// Config returns the TLS configuration for either end of a connection.
func (c *Credentials) Config() (*tls.Config, error) {
	current, err := c.load()
	if current == nil {
		return nil, err
	}
	return current.config.Clone(), nil
}

// load returns the certificates in use, and the error of the last attempt to read the files. It
// reads them first if that attempt is reloadInterval old, and Watch does not run.
func (c *Credentials) load() (*certificates, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	isStale := !c.isWatched && time.Since(c.readAt) >= reloadInterval
	if c.current == nil || isStale {
		next, err := c.read()
		c.use(next)
		c.readErr, c.readAt = err, time.Now()
	}
	return c.current, c.readErr
}

// use replaces the current certificates, unless next is nil or the same. The caller holds c.mu.
func (c *Credentials) use(next *certificates) {
	if c.current == nil {
		c.accepted = next // a peer that rejects the first files is not connected
	}
	if next != nil && !next.equal(c.current) {
		c.current = next
	}
}

func (c *Credentials) read() (*certificates, error) {
	own, err := tls.LoadX509KeyPair(c.certificate, c.key)
	if err != nil {
		if !errors.As(err, new(*fs.PathError)) { // which names its file
			err = fmt.Errorf("%s with the key %s: %w", c.certificate, c.key, err)
		}
		return nil, fmt.Errorf("no certificate: %w%s", err, remedy)
	}
	text, err := os.ReadFile(c.authority)
	blocks, undecodable := pemCertificates(text)
	authorities := parseCertificates(blocks)
	if err != nil || len(authorities) == 0 {
		return nil, fmt.Errorf("no certificate of an authority in %s%s", c.authority, remedy)
	}
	roots := newPool(authorities)
	return &certificates{
		chain: parseCertificates(own.Certificate), authorities: authorities,
		skipped: undecodable + len(blocks) - len(authorities),
		config: &tls.Config{
			MinVersion: tls.VersionTLS13, Certificates: []tls.Certificate{own},
			RootCAs: roots, ClientCAs: roots, ClientAuth: tls.RequireAndVerifyClientCert,
			SessionTicketsDisabled: true, // every connection is verified against the current files
		},
	}, nil
}

// pemCertificates returns the content of the certificate blocks in a PEM file, and the number of
// blocks that begin but cannot be decoded.
func pemCertificates(text []byte) (blocks [][]byte, undecodable int) {
	undecodable = bytes.Count(text, []byte("-----BEGIN"))
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		undecodable--
		if block.Type == "CERTIFICATE" {
			blocks = append(blocks, block.Bytes)
		}
	}
	return blocks, undecodable
}

// parseCertificates skips malformed certificates, as x509.CertPool does in a bundle.
func parseCertificates(blocks [][]byte) (all []*x509.Certificate) {
	for _, block := range blocks {
		if certificate, err := x509.ParseCertificate(block); err == nil {
			all = append(all, certificate)
		}
	}
	return all
}

func newPool(all []*x509.Certificate) *x509.CertPool {
	pool := x509.NewCertPool()
	for _, certificate := range all {
		pool.AddCert(certificate)
	}
	return pool
}

func (c *certificates) equal(other *certificates) bool {
	return other != nil && c.skipped == other.skipped &&
		slices.EqualFunc(c.chain, other.chain, (*x509.Certificate).Equal) &&
		slices.EqualFunc(c.authorities, other.authorities, (*x509.Certificate).Equal)
}

// Check returns the error with which peers and clients would now reject the certificate of a node.
func (c *Credentials) Check(name, address string) error {
	if c == nil {
		return nil
	}
	current, err := c.load()
	if current == nil {
		return err
	}
	if err := current.check(name, address); err != nil {
		return fmt.Errorf("%s: %w", c.certificate, err)
	}
	return nil
}

func (c *certificates) check(name, address string) error {
	_, err := verifyChain(c.chain, c.config.RootCAs, x509.ExtKeyUsageServerAuth, Host(address))
	if err != nil {
		return explain(err)
	}
	return checkOwner(c.chain[0], name)
}

// CheckAsCaller returns the error with which peers would now reject the certificate when the node
// connects to them. It does not concern a node that has no peers.
func (c *Credentials) CheckAsCaller() error {
	if c == nil {
		return nil
	}
	current, err := c.load()
	if current == nil {
		return err
	}
	if err := current.checkAsCaller(); err != nil {
		return fmt.Errorf("%s: %w", c.certificate, err)
	}
	return nil
}

func (c *certificates) checkAsCaller() error {
	_, err := verifyChain(c.chain, c.config.RootCAs, x509.ExtKeyUsageClientAuth, "")
	if err != nil {
		return fmt.Errorf("peers require the extended key usage clientAuth: %w", err)
	}
	return nil
}

// Expiry returns when the own certificate expires, and when the first of the authorities does,
// intermediate ones included. Both are zero if the files have never been readable.
func (c *Credentials) Expiry() (own, authority time.Time) {
	current, _ := c.load()
	if current == nil {
		return own, authority
	}
	issuers := slices.Concat(current.chain[1:], current.authorities)
	return current.chain[0].NotAfter, firstExpiry(issuers)
}

// verifyChain verifies a certificate, which its intermediates follow, as a handshake does. An empty
// host is not checked. It returns the time until which the result holds.
func verifyChain(
	chain []*x509.Certificate, roots *x509.CertPool, usage x509.ExtKeyUsage, host string,
) (until time.Time, err error) {
	verified, err := chain[0].Verify(x509.VerifyOptions{
		Roots: roots, Intermediates: newPool(chain[1:]),
		KeyUsages: []x509.ExtKeyUsage{usage}, DNSName: host,
	})
	if err != nil {
		return until, err
	}
	return firstExpiry(verified[0]), nil
}

// firstExpiry returns the earliest expiry in a list that is not empty.
func firstExpiry(all []*x509.Certificate) time.Time {
	byExpiry := func(a, b *x509.Certificate) int { return a.NotAfter.Compare(b.NotAfter) }
	return slices.MinFunc(all, byExpiry).NotAfter
}
