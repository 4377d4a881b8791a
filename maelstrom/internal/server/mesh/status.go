package mesh

import (
	"maps"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"maelraft/maelstrom/internal/backend"
)

// Status returns the state of the links, by peer.
func (m *Mesh) Status() map[string]backend.LinkStatus {
	all := map[string]backend.LinkStatus{}
	for peer, l := range m.allLinks() {
		all[peer] = l.status()
	}
	return all
}

func (l *link) status() backend.LinkStatus {
	l.mu.Lock()
	defer l.mu.Unlock()
	s := backend.LinkStatus{
		Sends:    l.sender != nil && l.out.fault().Loss < 1,
		Receives: l.receiver != nil && l.in.fault().Loss < 1,
		Dropped:  l.dropped.Load(),
	}
	if l.receiver != nil {
		s.Process = l.receiver.process
	}
	if l.sender != nil {
		s.Trip = float64(l.roundTrip.Load()) / float64(time.Millisecond)
	} else if l.err != nil {
		s.Error = l.err.Error()
	}
	return s
}

// Identities returns the random identities of this node and of all peers that it has known, sorted.
func (m *Mesh) Identities() []string {
	return slices.Sorted(maps.Values(m.cfg.Identity.all(m.id)))
}

// HasHadPeers reports whether the node's directory records any other node.
func (m *Mesh) HasHadPeers() bool {
	return len(m.Identities()) > 1 || len(m.cfg.Lineage.current().Peers) > 0
}

// Process returns a random text that tells this process from others that use the node's name.
func (m *Mesh) Process() string { return m.process }

func newMessageCounter() *prometheus.CounterVec {
	return prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: backend.MessagesMetric, Help: "Messages sent to other nodes, by type.",
	}, []string{"type"})
}

var (
	upDesc = prometheus.NewDesc("maelraft_link_up",
		"1 if there is a connection in this direction, in or out, and no fault cuts it, else 0.",
		[]string{"peer", "direction"}, nil)
	roundTripDesc = prometheus.NewDesc("maelraft_link_round_trip_seconds",
		"Latest round trip to a peer. Missing without a connection to it.", []string{"peer"}, nil)
	bytesDesc = prometheus.NewDesc("maelraft_link_bytes_total",
		"Bytes of messages received from a peer (in) and sent to it (out).", []string{"peer", "direction"}, nil)
	droppedDesc = prometheus.NewDesc("maelraft_link_dropped_messages_total",
		"Messages to a peer that were dropped because the link was down or its queue full.", []string{"peer"}, nil)
)

// Describe implements prometheus.Collector. The set of metrics depends on the state of the links.
func (m *Mesh) Describe(chan<- *prometheus.Desc) {}

// Collect implements prometheus.Collector.
func (m *Mesh) Collect(metrics chan<- prometheus.Metric) {
	const gauge, counter = prometheus.GaugeValue, prometheus.CounterValue
	add := func(d *prometheus.Desc, kind prometheus.ValueType, value float64, labels ...string) {
		metrics <- prometheus.MustNewConstMetric(d, kind, value, labels...)
	}
	oneIf := map[bool]float64{true: 1}
	m.messages.Collect(metrics)
	for peer, l := range m.allLinks() {
		s := l.status()
		add(upDesc, gauge, oneIf[s.Receives], peer, "in")
		add(upDesc, gauge, oneIf[s.Sends], peer, "out")
		add(bytesDesc, counter, float64(l.received.Load()), peer, "in")
		add(bytesDesc, counter, float64(l.sent.Load()), peer, "out")
		add(droppedDesc, counter, float64(s.Dropped), peer)
		if s.Trip > 0 {
			add(roundTripDesc, gauge, s.Trip/1000, peer)
		}
	}
}
