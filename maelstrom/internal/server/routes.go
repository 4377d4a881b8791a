package server

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"

	"maelraft/internal/base/sockets"
	"maelraft/internal/base/version"
	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/internal/server/httpapi"
	"maelraft/maelstrom/transport"
)

// newServer returns the HTTP server with all routes.
func (m *member) newServer(ctx context.Context) *httpapi.Server {
	m.registerMetrics()
	// The checks come last, so that the other metrics do not show their requests as in flight.
	m.metrics = prometheus.Gatherers{m.registry, m.checkMetrics(ctx)}
	s := httpapi.NewServer(ctx, httpapi.Config{
		Endpoint: m.endpoint, IsNodeHost: m.isNodeHost, Metrics: m.metrics, Refusals: m.refusals,
		MaxConnections: cmp.Or(m.maxConnections, backend.MaxConnections),
	})
	s.Routes.HandleFunc("GET /{$}", m.serveWelcome)
	s.Routes.HandleFunc("GET /link", m.serveLink)
	s.Routes.HandleFunc("POST /join", m.serveJoin)
	s.Routes.HandleFunc("GET /status", m.serveStatus)
	m.probes().Register(s.Routes)
	s.Routes.Handle("GET /backup", httpapi.NewBackupHandler(m.endpoint))
	s.Routes.Handle("POST /compare", httpapi.NewCompareHandler(m.endpoint))
	s.Routes.HandleFunc("GET /faults", m.getFaults)
	s.Routes.HandleFunc("POST /faults", m.postFaults)
	if m.services != nil {
		s.Routes.Handle("POST /services", m.services.endpoint)
	}
	return s
}

// isNodeHost reports whether a host is in an address that was known at the start, which includes
// the node's own, or in that of a current member.
func (m *member) isNodeHost(host string) bool {
	addresses := slices.Collect(maps.Values(m.addresses))
	for _, member := range m.mesh.Members() {
		addresses = append(addresses, member.Address)
	}
	return slices.ContainsFunc(addresses, func(a string) bool { return sockets.Host(a) == host })
}

func (m *member) registerMetrics() {
	m.endpoint.Register(m.registry)
	m.registerExpiry()
	m.registry.MustRegister(m.mesh, m.limits,
		prometheus.NewCounterFunc(prometheus.CounterOpts{
			Name: "maelraft_node_starts_total", Help: "How often this process has started the node.",
		}, func() float64 { return float64(m.starts.Load()) }),
		prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name: "maelraft_node_up", Help: "1 if the node runs and takes messages, else 0.",
		}, func() float64 {
			if m.backend() == nil {
				return 0
			}
			return 1
		}),
		collectors.NewGoCollector(), collectors.NewBuildInfoCollector(),
		collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}),
	)
}

// serveWelcome tells a user with a browser how to send a request. Its status is an error, because a
// redirect can turn a write into this very request, and a client takes 200 for its success.
func (m *member) serveWelcome(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Allow", http.MethodPost)
	w.WriteHeader(http.StatusMethodNotAllowed)
	curl := "curl"
	if m.credentials != nil {
		curl += " --cacert " + sockets.AuthorityFile + " --cert " + sockets.ClientFile
	}
	fmt.Fprintf(w, "This is %s, a node of the cluster %s. It takes requests by POST:\n\n"+
		"  %s -d '{\"type\":\"read\",\"key\":\"x\"}' %s%s\n\n"+
		"GET /status shows its state, and /metrics has metrics for Prometheus.\n"+
		"Health checks use /livez and /readyz.\n\n"+
		"GET / executes nothing. If you sent a POST, a redirect has changed its method:\n"+
		"use the final URL, or redirect with status 307 or 308.\n",
		m.name, m.cluster, curl, m.credentials.Scheme(), m.mesh.Address(m.name))
}

// serveLink accepts a link. Those of the services share the port of their program.
func (m *member) serveLink(w http.ResponseWriter, r *http.Request) {
	to := m
	if m.services != nil && m.services.mesh.Serves(r) {
		to = m.services.member
	}
	if !to.mayLink() {
		http.Error(w, m.name+" has not loaded its data", http.StatusServiceUnavailable)
		return
	}
	if err := m.mesh.CheckOrigin(r); err != nil {
		http.Error(w, err.Error(), http.StatusForbidden)
		return
	}
	to.mesh.ServeHTTP(w, r)
}

func (m *member) serveStatus(w http.ResponseWriter, r *http.Request) {
	s := transport.Status{
		Cluster: m.cluster, Node: m.name, Program: m.program, Up: m.backend() != nil,
		Timeout: m.timeout.Milliseconds(), Own: m.probes().StatusText(r.Context()),
		Version: version.String(), Links: map[string]backend.LinkStatus{},
		Addresses: map[string]string{}, Identities: m.mesh.Identities(),
	}
	s.ServicesError, s.RestartError = m.services.whyUnavailable(), m.restartError()
	if err := m.credentials.ReloadError(); err != nil {
		s.ReloadError = err.Error()
	}
	if cause := m.whyDown.Load(); cause != nil {
		s.DownError = (*cause).Error()
	}
	s.Fork, s.Process, s.Waiting = m.mesh.Fork(), m.mesh.Process(), m.mesh.Waiting()
	for peer, link := range m.mesh.Status() {
		s.Links[peer], s.Addresses[peer] = link, m.mesh.Address(peer)
	}
	text, _ := json.Marshal(s)
	httpapi.WriteJSON(w, http.StatusOK, text)
}
