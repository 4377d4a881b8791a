package transport

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"strings"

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
	return monitor.Serve(m.metricsListener, m.registry, m.probes(), m.limits)
}

func (m *member) probes() monitor.Probes {
	p := monitor.Probes{
		Name: m.name, IsUp: func() bool { return m.backend() != nil }, IsStopping: m.stopping.Load,
		Conflict: m.mesh.Conflict, Certificate: m.checkCertificate, IsJoining: m.isJoining,
	}
	if m.program == "" {
		p.Call = m.endpoint.Call
	}
	return p
}

// hasLeader reports whether the node leads, or hears the leader.
func (m *member) hasLeader() bool { return m.probes().Status(context.Background()).HasLeader }
