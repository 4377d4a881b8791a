package sockets

import (
	"context"
	"errors"
	"net"
	"sync/atomic"
	"testing"
)

// A node dials from its own address where it can, and reaches peers of the other IP version too.
func TestDialerMatchesIPVersion(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		local, remote string
		isBound       bool
	}{
		{"127.0.0.2", "127.0.0.3", true},
		{"127.0.0.2", "::ffff:127.0.0.3", true},
		{"127.0.0.2", "::1", false},
		{"::1", "127.0.0.3", false},
		{"::1", "::1", true},
		{"0.0.0.0", "127.0.0.3", false},
	} {
		dialer := dialerFor(&net.TCPAddr{IP: net.ParseIP(c.local)}, c.remote)
		if got := dialer.LocalAddr != nil; got != c.isBound {
			t.Errorf("%+v: bound is %v", c, got)
		}
	}
}

// A host name that is unknown at first is looked up again by the next dial.
func TestDialResolvesLate(t *testing.T) {
	t.Parallel()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	_, port, _ := net.SplitHostPort(l.Addr().String())
	var isKnown atomic.Bool
	names := &resolver{lookUp: func(context.Context, string) ([]string, error) {
		if !isKnown.Load() {
			return nil, errors.New("no such host")
		}
		return []string{"127.0.0.1"}, nil
	}}
	dial := dialFrom(&net.TCPAddr{IP: net.IPv6loopback}, names)
	ctx, cancel := context.WithTimeout(t.Context(), 4*LookupTimeout)
	defer cancel()
	if _, err := dial(ctx, "db1:"+port); err == nil {
		t.Fatal("an unknown name is reached")
	}
	isKnown.Store(true)
	conn, err := dial(ctx, "db1:"+port)
	for err != nil && ctx.Err() == nil { // on a busy machine, the first lookup may still be pending
		conn, err = dial(ctx, "db1:"+port)
	}
	if err != nil {
		t.Fatal(err)
	}
	conn.Close()
}
