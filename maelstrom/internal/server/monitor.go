package server

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"strings"

	"github.com/prometheus/client_golang/prometheus"

	"maelraft/maelstrom/internal/server/monitor"
)

// listenForMetrics listens on the address of --metrics-addr, and returns nil if there is none. The
// flag of serve is exact, and must be available. The node argument of that name has the meaning
// that it has under Maelstrom: it adds the node's place to the port, and the node runs without it
// if need be.
func (o Options) listenForMetrics(
	own Own, place int, log *slog.Logger,
) (l net.Listener, err error) {
	switch {
	case o.MetricsAddr != "":
		if l, err = monitor.Listen(o.MetricsAddr, 0); err != nil {
			return nil, fmt.Errorf("--metrics-addr: %w", err)
		}
	case own.MetricsAddr != "":
		if l, err = monitor.Listen(own.MetricsAddr, place); err != nil {
			log.Error("no metrics", "error", err)
			return nil, nil
		}
	default:
		return nil, nil
	}
	log.Info("metrics", "address", l.Addr())
	return l, nil
}

// placeOf returns the index of a node in a list like that of --peers, or 0 if it is not there.
func placeOf(name string, peers []string) int {
	return max(0, slices.IndexFunc(peers, func(peer string) bool {
		return strings.HasPrefix(strings.TrimSpace(peer), name+"=")
	}))
}

// childMetricsArgs returns the flag that gives one node of a local cluster its own port.
func (o Options) childMetricsArgs(peers string) []string {
	address, _ := monitor.Address(o.MetricsAddr, placeOf(o.ID, strings.Split(peers, ",")))
	if address == "" {
		return nil
	}
	return []string{"--metrics-addr", address}
}

// serveMonitoring serves --metrics-addr until stop is called. It does not wait for the node, so the
// probes also answer while the node loads its data or waits for its peers.
func (m *member) serveMonitoring() (stop func()) {
	if m.metricsListener == nil {
		return func() {}
	}
	return monitor.Serve(m.metricsListener, m.metrics, m.probes(), m.limits)
}

// checkMetrics returns the metrics for which each scrape runs a check, until the context ends.
func (m *member) checkMetrics(ctx context.Context) prometheus.Gatherer {
	registry := prometheus.NewRegistry()
	serving := monitor.NewCheck(func() error { return m.probes().CheckServing(ctx) })
	registry.MustRegister(serving.Gauge("maelraft_node_ready",
		"1 if the node has a leader, and is not known to fail /readyz, else 0."))
	if m.restartCheck != nil {
		registry.MustRegister(m.restartCheck.Gauge("maelraft_certificate_files_usable",
			"1 if the certificate files would let the node return from a restart, else 0."))
	}
	return registry
}

func (m *member) probes() monitor.Probes {
	p := monitor.Probes{
		Name: m.name, IsUp: func() bool { return m.backend() != nil }, IsStopping: m.stopping.Load,
		Conflict: m.downError, Certificate: m.checkCertificate, IsJoining: m.isJoining,
	}
	if m.own != nil {
		p.Call, p.TakeUnserved = m.endpoint.Call, m.endpoint.TakeUnserved
	}
	return p
}

// hasLeader reports whether the node leads, or hears the leader.
func (m *member) hasLeader() bool { return m.probes().Status(context.Background()).HasLeader }
