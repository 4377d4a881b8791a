// Package httpapi lets clients use a node over HTTP, with one request in each POST or many on a
// stream. An Endpoint takes a request through four steps, each in one direction:
//
//	post.go, stream.go  read it, and charge its bytes to the client's share of the bounded.Budget
//	endpoint.go         wait until the budget admits it, and only then parse it
//	clients.go          give it a client name and a number, and submit it to the backend.Backend
//	post.go, stream.go  charge the reply, encode it and write it
//
// The Server around it limits the connections (connections.go, closures.go), refuses foreign web
// pages (browsers.go) and writes that are not POSTs (misdirected.go), and shows the metrics
// (metrics.go). query.go refuses a URL that seems to protect a write, but does not.
package httpapi

import (
	"context"
	"errors"
	"log"
	"net"
	"net/http"
	"runtime"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"maelraft/internal/base/sockets"
	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/internal/server/limits"
)

const (
	// HeaderTimeout limits the arrival of a request's header, including the TLS handshake.
	HeaderTimeout = 2 * time.Second
	// BodyTimeout limits the transfer of a request or a reply.
	BodyTimeout = 30 * time.Second
	// IdleTimeout is how long a client may keep an HTTP connection that it does not use.
	IdleTimeout = time.Minute
	// MaxHeader limits a header, in bytes. Package http allows 4 KiB more.
	MaxHeader = 4 << 10

	// yieldEvery is the number of requests after which other goroutines run. Yielding after each
	// request would take half of the CPU time.
	yieldEvery = 16
)

// Config describes a Server.
type Config struct {
	// Endpoint serves POST / and GET /stream.
	Endpoint *Endpoint
	// IsNodeHost reports whether a host name is in the address of a node. Browsers may use those.
	IsNodeHost     func(host string) bool
	MaxConnections int
	Metrics        prometheus.Gatherer
	Refusals       *sockets.RefusalLog
}

// Server is the one HTTP server of a node, for clients, operators and peers.
type Server struct {
	// Routes has those for requests and metrics. The caller adds its own before Serve.
	Routes *http.ServeMux

	http        *http.Server
	endpoint    *Endpoint
	connections *connections
	requests    atomic.Uint64
	streams     atomic.Int64
	running     context.Context // ends the streams
	stopping    context.Context // ends when Shutdown begins
}

// NewServer returns a Server. Upgraded connections outlive Shutdown, and end with the context.
func NewServer(ctx context.Context, cfg Config) *Server {
	s := &Server{
		Routes: http.NewServeMux(), endpoint: cfg.Endpoint, running: ctx,
		connections: newConnections(cfg.MaxConnections, cfg.Endpoint.Limits),
	}
	s.Routes.Handle("POST /{$}", cfg.Endpoint)
	s.Routes.HandleFunc("GET /stream", s.serveStream)
	s.Routes.Handle("GET /metrics", newMetricsPage(cfg.Metrics))
	routes := refuseMisdirected(s.Routes)
	s.http = &http.Server{
		Handler:           s.shareCapacity(refuseForeignPages(cfg.IsNodeHost, routes)),
		BaseContext:       func(net.Listener) context.Context { return ctx },
		ReadHeaderTimeout: HeaderTimeout,
		ReadTimeout:       BodyTimeout,
		WriteTimeout:      BodyTimeout + backend.ChangeTimeoutFactor*cfg.Endpoint.Timeout,
		IdleTimeout:       IdleTimeout,
		MaxHeaderBytes:    MaxHeader,
		ErrorLog:          log.New(cfg.Refusals, "", 0),
	}
	s.connections.attach(s.http)
	var stop context.CancelFunc
	s.stopping, stop = context.WithCancel(context.Background())
	s.http.RegisterOnShutdown(stop)
	return s
}

// Serve serves until the listener fails, and returns nil after Shutdown or Close.
func (s *Server) Serve(l net.Listener) error {
	if err := s.http.Serve(l); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}

// Shutdown stops taking requests, and waits for the pending replies until the context ends.
func (s *Server) Shutdown(ctx context.Context) {
	_ = s.http.Shutdown(ctx)
	for s.streams.Load() > 0 && ctx.Err() == nil {
		sockets.Sleep(ctx, time.Millisecond)
	}
}

// Close closes the listener and all connections that have not been upgraded.
func (s *Server) Close() { _ = s.http.Close() }

// shareCapacity keeps a few clients from monopolizing the CPU or the connections.
func (s *Server) shareCapacity(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		// A client that pipelines requests would otherwise keep a CPU for a whole time slice, and
		// hundreds of them would keep Raft from running for seconds.
		if s.requests.Add(1)%yieldEvery == 0 {
			runtime.Gosched()
		}
		if s.connections.nearlyFull() { // the client knows, and reconnects for its next request
			w.Header().Set("Connection", "close")
			s.endpoint.Limits.Add(limits.Connections,
				"connection closed after its response: there are nearly too many",
				"max", s.connections.limit)
		}
		next.ServeHTTP(w, r)
	})
}
