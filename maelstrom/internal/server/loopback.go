package server

import (
	"context"
	"errors"
	"fmt"
	"net"
	"syscall"

	"maelraft/internal/base/sockets"
)

// explainLoopback adds the cause and the remedy to the errors of a node that listens on a loopback
// address while a peer is on another machine. A node dials from the address on which it listens,
// and the kernel refuses that. Debian maps a machine's own name to 127.0.1.1, so the operator may
// never have typed such an address.
func explainLoopback(dial sockets.Dialer, given string, listen *net.TCPAddr) sockets.Dialer {
	if !listen.IP.IsLoopback() {
		return dial
	}
	cause := fmt.Sprintf("this node listens on the loopback address %s", listen.IP)
	if host := sockets.Host(given); net.ParseIP(host) == nil {
		cause += ", to which " + host + " resolves here (see /etc/hosts)"
	}
	return func(ctx context.Context, address string) (net.Conn, error) {
		conn, err := dial(ctx, address)
		if peer := unroutablePeer(err); peer != nil && !peer.IsLoopback() {
			err = fmt.Errorf("%s, and so cannot reach %s: say --listen 0.0.0.0:%d",
				cause, peer, listen.Port)
		}
		return conn, err
	}
}

// unroutablePeer returns the IP address to which a dial has found no route from its local one, or
// nil for any other error.
func unroutablePeer(err error) net.IP {
	isUnroutable := errors.Is(err, syscall.EINVAL) || errors.Is(err, syscall.ENETUNREACH) ||
		errors.Is(err, syscall.EADDRNOTAVAIL)
	if op, ok := errors.AsType[*net.OpError](err); isUnroutable && ok {
		if to, ok := op.Addr.(*net.TCPAddr); ok {
			return to.IP
		}
	}
	return nil
}
