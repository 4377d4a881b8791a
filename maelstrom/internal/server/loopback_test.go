package server

import (
	"context"
	"net"
	"os"
	"syscall"
	"testing"
)

func TestOwnNameOnLoopbackIsExplained(t *testing.T) {
	t.Parallel()
	const remedy = ", and so cannot reach 10.0.0.2: say --listen 0.0.0.0:4000"
	for _, test := range []struct {
		given, listen, peer string
		errno               syscall.Errno
		want                string // empty for the kernel's error
	}{
		{
			"db1:4000", "127.0.1.1", "10.0.0.2", syscall.EINVAL,
			"this node listens on the loopback address 127.0.1.1, " +
				"to which db1 resolves here (see /etc/hosts)" + remedy,
		},
		{
			"127.0.0.1:4000", "127.0.0.1", "10.0.0.2", syscall.ENETUNREACH,
			"this node listens on the loopback address 127.0.0.1" + remedy,
		},
		// All nodes are on one host, and the peer is down.
		{"db1:4000", "127.0.1.1", "127.0.1.1", syscall.ECONNREFUSED, ""},
		{"db1:4000", "127.0.1.1", "10.0.0.1", syscall.ECONNREFUSED, ""},
		{"db1:4000", "127.0.1.1", "127.0.0.2", syscall.EADDRNOTAVAIL, ""},
		// The network is down.
		{"db1:4000", "10.0.0.1", "10.0.0.2", syscall.ENETUNREACH, ""},
	} {
		failure := &net.OpError{
			Op: "dial", Addr: &net.TCPAddr{IP: net.ParseIP(test.peer)},
			Err: os.NewSyscallError("connect", test.errno),
		}
		dial := func(context.Context, string) (net.Conn, error) { return nil, failure }
		listen := &net.TCPAddr{IP: net.ParseIP(test.listen), Port: 4000}
		_, err := explainLoopback(dial, test.given, listen)(t.Context(), "peer:4000")
		if test.want == "" && err != failure || test.want != "" && err.Error() != test.want {
			t.Errorf("%+v: %v", test, err)
		}
	}
}
