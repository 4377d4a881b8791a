package httpapi

import (
	"cmp"
	"context"
	"net"
	"net/http"
	"sync"
	"time"

	"maelraft/internal/base/sockets"
	"maelraft/maelstrom/internal/server/limits"
)

// Package http enforces the limits on headers, on writes and on idle connections, and reports none
// of them. So this file tells them from the state in which a connection is closed.

// lastState is the state that a connection has entered last. Only its own goroutine uses it.
type lastState struct {
	state      http.ConnState
	since      time.Time
	isHandled  bool // a handler has been called in this state
	isAnswered bool // it has returned; one that aborts its response has counted that itself
}

type lastStateKey struct{}

// countClosures makes a server count the connections that it closes by itself. The server's
// handler, timeouts and hooks must be set.
func countClosures(s *http.Server, counter *limits.Counter) {
	var open sync.Map // *lastState by net.Conn
	handler, connContext, connState := s.Handler, s.ConnContext, s.ConnState
	s.ConnContext = func(ctx context.Context, conn net.Conn) context.Context {
		last := &lastState{}
		open.Store(conn, last)
		return context.WithValue(connContext(ctx, conn), lastStateKey{}, last)
	}
	s.DisableGeneralOptionsHandler = true // which would bypass the following one
	s.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		last, ok := r.Context().Value(lastStateKey{}).(*lastState)
		if !ok {
			last = &lastState{}
		}
		last.isHandled = true
		if r.Method != http.MethodOptions || r.RequestURI != "*" { // which gets an empty 200
			handler.ServeHTTP(w, r)
		}
		last.isAnswered = true
	})
	s.ConnState = func(conn net.Conn, state http.ConnState) {
		value, _ := open.Load(conn)
		switch last := value.(*lastState); state {
		case http.StateClosed:
			last.countClosure(s, counter, conn)
			open.Delete(conn)
		case http.StateHijacked:
			open.Delete(conn)
		default:
			*last = lastState{state: state, since: time.Now()}
		}
		connState(conn, state)
	}
}

// countClosure counts a closed connection, unless no limit explains its end.
func (last *lastState) countClosure(s *http.Server, counter *limits.Counter, conn net.Conn) {
	add := func(limit limits.Limit, why string) {
		counter.Add(limit, "connection closed: "+why,
			"from", sockets.Host(conn.RemoteAddr().String()))
	}
	headerTimeout := cmp.Or(s.ReadHeaderTimeout, s.ReadTimeout)
	switch lasted := time.Since(last.since); {
	case last.isAnswered && sockets.HasWriteTimedOut(conn):
		add(limits.Transfer, "the client reads too slowly")
	case last.isHandled:
	case last.state == http.StateActive:
		add(limits.Header, "its header is too long, too slow or malformed")
	case last.state == http.StateNew && lasted >= headerTimeout:
		add(limits.Header, "no request has arrived in time")
	case last.state == http.StateIdle && lasted >= IdleTimeout:
		add(limits.Idle, "it has been idle for too long")
	case lasted >= headerTimeout && sockets.HasTimedOut(conn): // a later header may leave it idle
		add(limits.Header, "its header is too slow")
	}
}
