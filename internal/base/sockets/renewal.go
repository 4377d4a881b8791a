package sockets

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"sync"
	"time"
)

// A reload never makes things worse: a node keeps a certificate that works, unless the new one
// passes the checks that its clients and peers will make. Under Kubernetes one Secret reaches all
// nodes together, so a mistake would otherwise take the whole cluster down.

// maxHosts bounds Credentials.hosts, which a wildcard certificate does not.
const maxHosts = 100

// Holder is the node that has a certificate.
type Holder struct {
	Name, Address string
	// IsAlone reports whether the node is the only member, and so connects to no peer.
	IsAlone func() bool
	// Peers returns the address of each peer, and whether the node is connected to it.
	Peers func() map[string]bool
	// Dial connects to them without TLS.
	Dial Dialer
}

// reload reads the files, and puts as much of them to use as is safe. The error says why that is
// not all.
func (c *Credentials) reload(ctx context.Context, h Holder) (*certificates, error) {
	old, _ := c.load()
	next, err := c.read()
	isChanged := err == nil && old != nil && !next.equal(old)
	if isChanged && old.check(h.Name, h.Address) == nil { // otherwise there is nothing to lose
		if err = c.checkRenewal(ctx, old, next, h); err != nil {
			err, next = fmt.Errorf("%s: %w", c.certificate, err), old.withAuthoritiesOf(next, h)
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.use(next)
	c.readErr, c.isWatched = err, true
	return c.current, err
}

// ReloadError returns why the node does not use what its files hold, or nil.
func (c *Credentials) ReloadError() error {
	if c == nil {
		return nil
	}
	_, err := c.load()
	return err
}

// checkRenewal returns an error if a client or a peer that accepts old would reject next.
func (c *Credentials) checkRenewal(ctx context.Context, old, next *certificates, h Holder) error {
	if err := next.check(h.Name, h.Address); err != nil {
		return err
	}
	if err := next.checkAsCaller(); err != nil && old.checkAsCaller() == nil && !h.IsAlone() {
		return err
	}
	// The peers come before the hosts, because CheckRestart needs their answer in either case.
	if !next.chain[0].Equal(old.chain[0]) {
		if err := c.askPeers(ctx, next, h); errors.As(err, new(rejection)) {
			return err // a peer that does not answer delays no renewal
		}
	}
	for _, host := range c.usedHosts() {
		if old.covers(host) && !next.covers(host) {
			return fmt.Errorf("it is not valid for %s, to which clients or peers have connected: "+
				"add that host, or restart the node if they no longer do", host)
		}
	}
	return nil
}

// rejection records that the peer at an address has rejected a set of files.
type rejection struct {
	files   *certificates
	address string
	alert   error
}

func (r rejection) Error() string {
	return fmt.Sprintf("the peer at %s rejects it (%v): check its %s and its clock",
		r.address, r.alert, AuthorityFile)
}

// askPeers returns an error unless each connected peer accepts a set of files. That is a rejection
// if there is one. A peer that has rejected the same files must accept them even if it is down.
func (c *Credentials) askPeers(ctx context.Context, next *certificates, h Holder) error {
	c.mu.Lock()
	last := c.rejection
	c.mu.Unlock()

	peers := h.Peers()
	answers := make([]error, len(peers))
	var calls sync.WaitGroup
	for i, address := range slices.Sorted(maps.Keys(peers)) {
		hasRejected := last.address == address && next.equal(last.files)
		if !peers[address] && !hasRejected {
			continue
		}
		calls.Go(func() {
			switch err := next.presentTo(ctx, h.Dial, address); {
			case err == nil:
			case remoteAlert(err) != nil:
				answers[i] = rejection{next, address, remoteAlert(err)}
			case hasRejected:
				answers[i] = last
			default:
				answers[i] = fmt.Errorf("the peer at %s: %w", address, explain(err))
			}
		})
	}
	calls.Wait()
	return c.recordAnswers(next, answers)
}

// recordAnswers stores what the peers say about a set of files, and returns the error of askPeers.
func (c *Credentials) recordAnswers(files *certificates, answers []error) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.accepted = nil
	if errors.As(errors.Join(answers...), &c.rejection) {
		return c.rejection
	}
	if err := cmp.Or(answers...); err != nil {
		return err
	}
	c.accepted = files
	return nil
}

// withAuthoritiesOf returns the same certificate with the authorities of next, if it works with
// them, and otherwise c. A faulty certificate then delays neither the lockout of an old authority,
// nor the trust in a new one, for which the peers may be waiting.
func (c *certificates) withAuthoritiesOf(next *certificates, h Holder) *certificates {
	mixed := *next
	mixed.chain, mixed.config = c.chain, next.config.Clone()
	mixed.config.Certificates = c.config.Certificates
	if mixed.check(h.Name, h.Address) != nil {
		return c
	}
	return &mixed
}

func (c *certificates) covers(host string) bool { return c.chain[0].VerifyHostname(host) == nil }

// presentTo tries the certificate on a peer, whose authorities and clock the node cannot know.
func (c *certificates) presentTo(ctx context.Context, dial Dialer, address string) error {
	ctx, cancel := context.WithTimeout(ctx, DialTimeout)
	defer cancel()
	plain, err := dial(ctx, address)
	if err != nil {
		return err
	}
	defer plain.Close()
	_ = plain.SetDeadline(time.Now().Add(DialTimeout))
	config := c.config.Clone()
	config.ServerName = Host(address)
	conn := tls.Client(plain, config)
	_, _ = io.WriteString(conn, "HEAD / HTTP/1.0\r\n\r\n") // the read reports a failed handshake
	_, err = conn.Read(make([]byte, 1))                    // in TLS 1.3, a rejection arrives late
	return err
}

// recordHost makes the handshake of an accepted connection record the host that the other end has
// dialed. For an IP address it sends no name, and has dialed the local one unless a proxy is in
// between.
func (c *Credentials) recordHost(config *tls.Config, localAddress string) {
	verify := config.VerifyConnection
	config.VerifyConnection = func(state tls.ConnectionState) error {
		c.mu.Lock()
		if len(c.hosts) < maxHosts {
			c.hosts[cmp.Or(state.ServerName, Host(localAddress))] = true
		}
		c.mu.Unlock()
		return verify(state)
	}
}

// usedHosts returns the hosts of recordHost, sorted.
func (c *Credentials) usedHosts() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Sorted(maps.Keys(c.hosts))
}
