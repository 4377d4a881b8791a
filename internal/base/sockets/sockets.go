// Package sockets makes the connections of serve and of its clients: it listens, resolves names,
// dials, and adds mutual TLS. The packages above it need only a net.Listener and a Dialer.
package sockets

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"time"
)

// upgradeTimeout limits writing the response to an upgrade. The client may have pipelined other
// requests before it, and read none of the responses.
const upgradeTimeout = 2 * time.Second

// Listen returns a listener whose errors do not end an HTTP server, until it is closed. Its
// connections are Direct and Lingering.
func Listen(address *net.TCPAddr) (net.Listener, error) {
	l, err := net.ListenTCP("tcp", address)
	return Lingering(persistentListener{l}), err
}

// persistentListener marks every failure of Accept as temporary. An http.Server retries after
// those, and stops after any other, even if it concerned only one connection.
type persistentListener struct{ net.Listener }

func (l persistentListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err != nil && !errors.Is(err, net.ErrClosed) {
		err = temporaryError{err}
	}
	return Direct(conn), err
}

type temporaryError struct{ error }

func (temporaryError) Temporary() bool { return true }
func (temporaryError) Timeout() bool   { return false }

// Upgrade switches an HTTP connection to another protocol. The reader begins with the bytes that
// the client has already sent after its request.
func Upgrade(w http.ResponseWriter, protocol string) (conn net.Conn, in io.Reader, err error) {
	return UpgradeWith(w, protocol, nil)
}

// UpgradeWith is Upgrade with more fields in the header of the response.
func UpgradeWith(
	w http.ResponseWriter, protocol string, h http.Header,
) (net.Conn, io.Reader, error) {
	var fields strings.Builder
	_ = h.Write(&fields)
	conn, buffered, err := http.NewResponseController(w).Hijack()
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return nil, nil, err
	}
	_ = conn.SetWriteDeadline(time.Now().Add(upgradeTimeout))
	_, err = fmt.Fprintf(conn, "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\n"+
		"Upgrade: %s\r\n%s\r\n", protocol, fields.String())
	if err != nil {
		conn.Close()
		return nil, nil, err
	}
	_ = conn.SetWriteDeadline(time.Time{})
	// The server's own reader would cancel the request's context at the end of the input.
	early, _ := buffered.Reader.Peek(buffered.Reader.Buffered())
	return conn, io.MultiReader(bytes.NewReader(early), conn), nil
}

// MaxAddress is the length of the longest DNS name, a colon and a port.
const MaxAddress = 255 + len(":65535")

// IsAddress reports whether a text has the form host:port.
func IsAddress(text string) bool {
	_, _, err := net.SplitHostPort(text)
	return err == nil && len(text) <= MaxAddress
}

// Host returns an address without its port.
func Host(address string) string {
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		host = address
	}
	return strings.Trim(host, "[]")
}

// IsTimeout reports whether err is a timeout, of a context or of the kernel.
func IsTimeout(err error) bool {
	var timeout net.Error
	return errors.As(err, &timeout) && timeout.Timeout()
}

// Sleep waits for d, or until the context ends.
func Sleep(ctx context.Context, d time.Duration) {
	// In virtual time, timers that are already due run concurrently in one context of the race
	// detector, which can crash Go 1.26.
	if d <= 0 {
		return
	}
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
}
