package sockets

import (
	"bytes"
	"errors"
	"io"
	"net"
	"testing"
	"time"
)

// tcpPair returns the two ends of a connection.
func tcpPair(t testing.TB) (ours net.Conn, theirs *net.TCPConn) {
	l, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	if ours, err = net.Dial("tcp", l.Addr().String()); err != nil {
		t.Fatal(err)
	}
	if theirs, err = l.AcceptTCP(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = errors.Join(ours.Close(), theirs.Close()) })
	return ours, theirs
}

// The text is larger than the sockets' buffers, so writes are partial and have to wait.
func TestDirectCarriesEveryByte(t *testing.T) {
	ours, theirs := tcpPair(t)
	_ = theirs.SetWriteBuffer(4 << 10)
	piece := bytes.Repeat([]byte("0123456789a"), 5000)
	const pieces = 8
	go func() {
		conn := Direct(theirs)
		defer conn.Close()
		for range pieces {
			if n, err := conn.Write(piece); n != len(piece) || err != nil {
				t.Errorf("wrote %d bytes: %v", n, err)
			}
		}
	}()
	got, err := io.ReadAll(Direct(ours))
	if err != nil || !bytes.Equal(got, bytes.Repeat(piece, pieces)) {
		t.Errorf("read %d bytes: %v", len(got), err)
	}
}

// Package http and the links decide by these errors what has become of the other end.
func TestDirectFailsLikePackageNet(t *testing.T) {
	for name, fault := range map[string]func(ours net.Conn, theirs *net.TCPConn){
		"deadline": func(ours net.Conn, _ *net.TCPConn) { _ = ours.SetDeadline(time.Unix(1, 0)) },
		"closed":   func(ours net.Conn, _ *net.TCPConn) { ours.Close() },
		"reset": func(_ net.Conn, theirs *net.TCPConn) {
			_ = theirs.SetLinger(0)
			theirs.Close()
		},
	} {
		failures := func(wrap func(net.Conn) net.Conn) (texts [2]string) {
			ours, theirs := tcpPair(t)
			ours = wrap(ours)
			fault(ours, theirs)
			for i, call := range []func([]byte) (int, error){ours.Read, ours.Write} {
				_, err := call(make([]byte, 1))
				if op, ok := errors.AsType[*net.OpError](err); ok {
					texts[i] = op.Op + ": " + op.Err.Error()
				}
			}
			return texts
		}
		want := failures(func(c net.Conn) net.Conn { return c })
		if got := failures(Direct); got != want || want[0] == "" {
			t.Errorf("%s: got %q, want %q", name, got, want)
		}
	}
}
