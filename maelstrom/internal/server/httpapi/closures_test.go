package httpapi

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"maelraft/internal/base/sockets"
	"maelraft/maelstrom/internal/server/limits"
)

// untilClosure sends a text to a server, and returns the server's output and its log once it has
// closed the connection.
func untilClosure(t *testing.T, s *http.Server, text string) (*bufio.Reader, string) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	conn, err := net.Dial("tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	fmt.Fprint(conn, text)

	var log strings.Builder
	s.Handler = http.NotFoundHandler()
	LimitConnections(s, minConnections, limits.New(slog.New(slog.NewTextHandler(&log, nil))))
	closed, report := make(chan struct{}), s.ConnState
	s.ConnState = func(conn net.Conn, state http.ConnState) {
		if report(conn, state); state == http.StateClosed {
			close(closed)
		}
	}
	go func() { _ = s.Serve(sockets.Lingering(l)) }()
	defer s.Close()

	var output bytes.Buffer
	_, _ = io.Copy(&output, conn)
	conn.Close()
	<-closed
	return bufio.NewReader(&output), log.String()
}

const getRoot = "GET / HTTP/1.1\r\nHost: x\r\n\r\n"

// Package http reads the start of a later header while it calls the connection idle.
func TestSlowHeaderOfALaterRequestIsCounted(t *testing.T) {
	s := &http.Server{ReadHeaderTimeout: 500 * time.Millisecond}
	output, log := untilClosure(t, s, getRoot+"GET / HT")
	if _, err := http.ReadResponse(output, nil); err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(log, "limit=header") {
		t.Errorf("the log is %q", log)
	}
}

// Package http writes a small response after its handler has returned.
func TestTimeoutOfASmallResponseIsCounted(t *testing.T) {
	s := &http.Server{WriteTimeout: time.Nanosecond}
	if _, log := untilClosure(t, s, getRoot); !strings.Contains(log, "limit=transfer") {
		t.Errorf("the log is %q", log)
	}
}
