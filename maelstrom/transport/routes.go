package transport

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"time"

	official "github.com/jepsen-io/maelstrom/demo/go"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"

	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/internal/httpapi"
	"maelraft/maelstrom/internal/jsonl"
	"maelraft/maelstrom/internal/mesh"
	"maelraft/maelstrom/internal/sockets"
	"maelraft/maelstrom/internal/version"
)

// statusTimeout is how long the node may take to report its status.
const statusTimeout = 500 * time.Millisecond

// Status is the response to GET /status.
type Status struct {
	Cluster string                `json:"cluster"`
	Node    string                `json:"node"`
	Version string                `json:"version"`           // of the program that serves
	Program string                `json:"program,omitempty"` // of --bin; empty for an Own
	Up      bool                  `json:"up"`                // the node takes messages
	Timeout int64                 `json:"client_timeout_ms"` // within which nodes should answer
	Own     json.RawMessage       `json:"own,omitempty"`     // the status_ok of an Own
	Links   map[string]linkStatus `json:"links"`
}

type linkStatus mesh.LinkStatus

// newServer returns the HTTP server with all routes.
func (m *member) newServer(ctx context.Context) *httpapi.Server {
	m.registerMetrics()
	s := httpapi.NewServer(ctx, httpapi.Config{
		Endpoint: m.endpoint, Addresses: m.addresses, Metrics: m.registry, Refusals: m.refusals,
		MaxConnections: cmp.Or(m.maxConnections, httpapi.MaxConnections),
	})
	s.Routes.HandleFunc("GET /{$}", m.serveWelcome)
	s.Routes.HandleFunc("GET /link", m.serveLink)
	s.Routes.HandleFunc("GET /status", m.serveStatus)
	s.Routes.HandleFunc("GET /livez", m.serveLiveness)
	s.Routes.HandleFunc("GET /readyz", m.serveReadiness)
	s.Routes.HandleFunc("GET /faults", m.getFaults)
	s.Routes.HandleFunc("POST /faults", m.postFaults)
	if m.services != nil {
		s.Routes.Handle("POST /services", m.services.endpoint)
	}
	return s
}

func (m *member) registerMetrics() {
	m.endpoint.Register(m.registry)
	m.registry.MustRegister(m.mesh,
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

// serveWelcome tells a user with a browser how to send a request.
func (m *member) serveWelcome(w http.ResponseWriter, _ *http.Request) {
	curl := "curl"
	if m.credentials != nil {
		curl += " --cacert " + sockets.AuthorityFile + " --cert " + sockets.ClientFile
	}
	fmt.Fprintf(w, "This is %s, a node of the cluster %s. It takes requests by POST:\n\n"+
		"  %s -d '{\"type\":\"read\",\"key\":\"x\"}' %s%s\n\n"+
		"GET /status shows its state, and /metrics has metrics for Prometheus.\n",
		m.name, m.cluster, curl, m.credentials.Scheme(), m.addresses[m.name])
}

// serveLink accepts a link. Those of the services share the port of their program.
func (m *member) serveLink(w http.ResponseWriter, r *http.Request) {
	if m.services != nil && m.services.mesh.Serves(r) {
		m.services.mesh.ServeHTTP(w, r)
		return
	}
	m.mesh.ServeHTTP(w, r)
}

func (m *member) serveStatus(w http.ResponseWriter, r *http.Request) {
	s := Status{
		Cluster: m.cluster, Node: m.name, Program: m.program, Up: m.backend() != nil,
		Timeout: m.timeout.Milliseconds(), Own: m.nodeStatus(r.Context()).Text(),
		Version: version.String(), Links: map[string]linkStatus{},
	}
	for peer, link := range m.mesh.Status() {
		s.Links[peer] = linkStatus(link)
	}
	text, _ := json.Marshal(s)
	httpapi.WriteJSON(w, http.StatusOK, text)
}

// serveLiveness fails if the node says that it needs a restart.
func (m *member) serveLiveness(w http.ResponseWriter, r *http.Request) {
	if m.nodeStatus(r.Context()).IsTrue("failed") {
		http.Error(w, "the node has failed and needs a restart: its log says why",
			http.StatusServiceUnavailable)
		return
	}
	fmt.Fprintln(w, "alive")
}

// serveReadiness succeeds if the node can serve a linearizable read, which takes a leader and an
// up-to-date state machine. A program may know no harmless request, so it only has to be running.
func (m *member) serveReadiness(w http.ResponseWriter, r *http.Request) {
	if m.backend() == nil {
		http.Error(w, "the node is not running yet", http.StatusServiceUnavailable)
		return
	}
	if m.program == "" {
		reply := m.endpoint.Call(r.Context(), []byte(`{"type":"`+backend.TypeBarrier+`"}`))
		if reply.Code == official.NotSupported { // an Own.Node that serves only lin-kv's requests
			reply = m.endpoint.Call(r.Context(), []byte(`{"type":"read","key":"ready"}`))
		}
		if !httpapi.IsServed(reply) {
			http.Error(w, "a read fails: "+reply.Text, http.StatusServiceUnavailable)
			return
		}
	}
	fmt.Fprintln(w, "ready")
}

// nodeStatus returns the node's status_ok, or an empty Object if there is none in time. A program
// is not asked, because an unknown request might crash it.
func (m *member) nodeStatus(ctx context.Context) jsonl.Object {
	if m.program != "" {
		return jsonl.Object{}
	}
	ctx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()
	reply := m.endpoint.Call(ctx, []byte(`{"type":"`+backend.TypeStatus+`"}`))
	if reply.IsError() {
		return jsonl.Object{}
	}
	return split(reply.Append(nil, nil))
}

// hasLeader reports whether the node leads, or hears the leader.
func (m *member) hasLeader() bool { return m.nodeStatus(context.Background()).IsTrue("has_leader") }
