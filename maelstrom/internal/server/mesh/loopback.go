package mesh

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"syscall"

	"maelraft/internal/base/sockets"
)

// A member that advertises a loopback address or 0.0.0.0 works until a node joins from another
// machine, which then dials itself. Such an address is correct on one machine, and behind a tunnel.
// So it is never refused, and is named as the cause only for a link that has never worked.

// unreachedError is a failure to connect in which the peer has had no part: nothing listens at its
// address, or another node does.
type unreachedError struct{ error }

func (e unreachedError) Unwrap() error { return e.error }

// unreached marks an error as an unreachedError, unless something has accepted the connection and
// closed it, as a tunnel does whose other end is down.
func unreached(err error) error {
	if errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET) {
		return err
	}
	return unreachedError{err}
}

// loopbackError is an unreachedError with its cause and the remedy.
type loopbackError struct{ error }

func (e loopbackError) Unwrap() error { return e.error }

// RecordContact records the remote address of a connection with a member.
func (m *Mesh) RecordContact(remote string) {
	if !m.spansMachines.Load() && sockets.IsOtherMachine(remote) {
		m.spansMachines.Store(true)
	}
}

// explainLoopback returns the error of a failed connection, with the remedy if the peer seems to be
// on another machine and all of its addresses have led to this one.
func (l *link) explainLoopback(ctx context.Context, address string, err error) error {
	m := l.mesh
	followsAdvertise := m.cfg.Dynamic && !m.cfg.CannotJoin // a program's links use only --peers
	if !followsAdvertise || l.lastGood != "" || !m.spansMachines.Load() {
		return err
	}
	if !errors.As(err, new(unreachedError)) {
		return err
	}
	if _, isKnown := l.isLoopback[address]; !isKnown {
		l.isLoopback[address] = sockets.IsLoopback(ctx, address)
	}
	for _, candidate := range m.addresses(l.peer) {
		if !l.isLoopback[candidate] { // or it has not been tried yet
			return err
		}
	}
	flags := l.loopbackRemedy(address)
	if flags == "" {
		return err
	}
	return loopbackError{fmt.Errorf("%s advertises %s, which other machines cannot reach. Unless a "+
		"tunnel should forward it, restart %[1]s with %[3]s (%[4]w)", l.peer, address, flags, err)}
}

// loopbackRemedy returns the flags that a peer at a loopback address needs, or "" if nothing
// suggests that it is on another machine.
func (l *link) loopbackRemedy(address string) string {
	_, port, _ := net.SplitHostPort(address)
	switch remote := l.receiverAddress(); {
	case sockets.IsOtherMachine(remote): // which NAT may have replaced
		return "--advertise " + net.JoinHostPort(sockets.Host(remote), port) +
			", or with another address at which all members reach it"
	case l.mesh.cfg.Incarnation != "": // a peer that also listens on loopback cannot connect
		return fmt.Sprintf("--listen 0.0.0.0:%s --advertise HOST:%[1]s, "+
			"where all members reach it at HOST", port)
	}
	return ""
}

// receiverAddress returns the address from which the peer is connected, or "".
func (l *link) receiverAddress() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.receiver == nil {
		return ""
	}
	return l.receiver.address
}
