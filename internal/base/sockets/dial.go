package sockets

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"sync"
	"time"

	"golang.org/x/sync/singleflight"
)

const (
	// DialTimeout limits making a connection, which takes a round trip, or two with TLS.
	DialTimeout = 3 * redialInterval
	// redialInterval is the time between the parallel attempts of Hedged.
	redialInterval = 500 * time.Millisecond

	// LookupTimeout limits a DNS lookup. If a server is down, the next is asked after some seconds.
	LookupTimeout = 15 * time.Second
	// lookupWait is how long a dial waits for a lookup, before it uses the last known addresses.
	lookupWait = redialInterval / 4
)

// ErrLookupPending says that the first lookup of a name is still in progress.
var ErrLookupPending = errors.New("no name server has answered yet")

// Dialer connects to an address. The context must have a deadline.
type Dialer = func(ctx context.Context, address string) (net.Conn, error)

// DialFrom returns a Dialer whose connections come from a local address, unless they go to the
// other IP version. A firewall rule for two addresses then separates two nodes, even on one
// machine. Each dial looks up the host name again.
func DialFrom(local *net.TCPAddr) Dialer {
	return dialFrom(local, &resolver{lookUp: net.DefaultResolver.LookupHost})
}

func dialFrom(local *net.TCPAddr, names *resolver) Dialer {
	return func(ctx context.Context, address string) (conn net.Conn, err error) {
		host, port, err := net.SplitHostPort(address)
		if err != nil {
			return nil, err
		}
		addresses, err := names.resolve(host)
		deadline, _ := ctx.Deadline()
		left := time.Until(deadline)
		for _, a := range addresses {
			attempt, cancel := context.WithTimeout(ctx, left/time.Duration(len(addresses)))
			conn, err = dialerFor(local, a).DialContext(attempt, "tcp", net.JoinHostPort(a, port))
			cancel()
			if err == nil {
				break
			}
		}
		return conn, err
	}
}

// dialerFor returns a dialer that is bound to the local address, if that can reach the remote one.
func dialerFor(local *net.TCPAddr, remote string) *net.Dialer {
	to, _ := netip.ParseAddr(remote)
	isSameVersion := (local.IP.To4() != nil) == to.Unmap().Is4()
	if len(local.IP) == 0 || local.IP.IsUnspecified() || !isSameVersion {
		return &net.Dialer{}
	}
	return &net.Dialer{LocalAddr: &net.TCPAddr{IP: local.IP, Zone: local.Zone}}
}

// DialDirect returns a Dialer whose connections are Direct.
func DialDirect(dial Dialer) Dialer {
	return func(ctx context.Context, address string) (net.Conn, error) {
		conn, err := dial(ctx, address)
		return Direct(conn), err
	}
}

// Hedged starts another attempt every redialInterval, and returns the result of the first that
// ends. After a partition heals, the kernel may take seconds to retry an old attempt. The old ones
// are not canceled, because a distant node would then never be reached.
func Hedged(dial Dialer) Dialer {
	type result struct {
		conn net.Conn
		err  error
	}
	return func(ctx context.Context, address string) (net.Conn, error) {
		ctx, cancel := context.WithTimeout(ctx, DialTimeout)
		defer cancel()
		first := make(chan result)
		for {
			go func() {
				conn, err := dial(ctx, address)
				select {
				case first <- result{conn, err}:
				case <-ctx.Done():
					if err == nil {
						conn.Close()
					}
				}
			}()
			select {
			case r := <-first:
				return r.conn, r.err
			case <-ctx.Done():
				return nil, ctx.Err()
			case <-time.After(redialInterval):
			}
		}
	}
}

// resolver looks up names in the background, so that a slow DNS server does not break links.
type resolver struct {
	lookUp  func(ctx context.Context, host string) (addresses []string, err error)
	lookups singleflight.Group
	known   sync.Map // the last addresses, by host
}

func (r *resolver) resolve(host string) ([]string, error) {
	lookup := r.lookups.DoChan(host, func() (any, error) {
		ctx, cancel := context.WithTimeout(context.Background(), LookupTimeout)
		defer cancel()
		addresses, err := r.lookUp(ctx, host)
		if err == nil {
			r.known.Store(host, addresses)
		}
		return addresses, err
	})
	var err error
	select {
	case result := <-lookup:
		err = result.Err
	case <-time.After(lookupWait):
		err = fmt.Errorf("looking up %s: %w", host, ErrLookupPending)
	}
	if known, ok := r.known.Load(host); ok {
		return known.([]string), nil
	}
	return nil, err
}
