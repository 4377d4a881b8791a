package sockets

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"slices"
	"syscall"
)

// IsForeignAddress reports whether binding has failed because this machine lacks the address, or
// its whole IP version.
func IsForeignAddress(err error) bool {
	return errors.Is(err, syscall.EADDRNOTAVAIL) || errors.Is(err, syscall.EAFNOSUPPORT)
}

// IsOtherMachine reports whether the remote address of a connection is known to be of another
// machine or container. It tries to bind the address, because a sandbox such as that of systemd may
// forbid listing the interfaces.
func IsOtherMachine(remote string) bool {
	address, err := netip.ParseAddrPort(remote)
	if err != nil || address.Addr().IsLoopback() {
		return false
	}
	probe, err := net.ListenUDP("udp", net.UDPAddrFromAddrPort(netip.AddrPortFrom(address.Addr(), 0)))
	if err == nil {
		probe.Close()
	}
	return IsForeignAddress(err)
}

// IsLoopback reports whether dialing an address stays on the machine that dials, as it also does
// for 0.0.0.0. A name that does not resolve at once counts as that of another machine.
func IsLoopback(ctx context.Context, address string) bool {
	host := Host(address)
	if host == "" {
		return true
	}
	ctx, cancel := context.WithTimeout(ctx, lookupWait)
	defer cancel()
	ips, err := net.DefaultResolver.LookupIP(ctx, "ip", host)
	leaves := func(ip net.IP) bool { return !ip.IsLoopback() && !ip.IsUnspecified() }
	return err == nil && !slices.ContainsFunc(ips, leaves)
}
