package httpapi

import (
	"bufio"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"maelraft/maelstrom/internal/base/sockets"
	"maelraft/maelstrom/internal/server/limits"
)

// Package http reads the start of a later header while it calls the connection idle.
func TestSlowHeaderOfALaterRequestIsCounted(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	conn, err := net.Dial("tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	fmt.Fprint(conn, "GET / HTTP/1.1\r\nHost: x\r\n\r\nGET / HT")

	var log strings.Builder
	s := &http.Server{Handler: http.NotFoundHandler(), ReadHeaderTimeout: 500 * time.Millisecond}
	LimitConnections(s, minConnections, limits.New(slog.New(slog.NewTextHandler(&log, nil))))
	closed, report := make(chan struct{}), s.ConnState
	s.ConnState = func(conn net.Conn, state http.ConnState) {
		if report(conn, state); state == http.StateClosed {
			close(closed)
		}
	}
	go func() { _ = s.Serve(sockets.Lingering(l)) }()
	defer s.Close()

	if _, err := http.ReadResponse(bufio.NewReader(conn), nil); err != nil {
		t.Fatal(err)
	}
	_, _ = io.Copy(io.Discard, conn)
	conn.Close()
	<-closed
	if !strings.Contains(log.String(), "limit=header") {
		t.Errorf("the log is %q", &log)
	}
}
