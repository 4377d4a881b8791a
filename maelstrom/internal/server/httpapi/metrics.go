package httpapi

import (
	"bytes"
	"net/http"
	"strconv"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/common/expfmt"

	"maelraft/internal/base/naming"
	"maelraft/maelstrom/internal/backend"
)

// requestMetrics counts the requests of an Endpoint. Each label has a bounded set of values.
type requestMetrics struct {
	outcomes  *prometheus.CounterVec
	chosen    prometheus.Counter
	durations *prometheus.HistogramVec
	types     naming.Labels[*typeMetrics]
}

// typeMetrics are those of one type of request. A time series appears with its first use.
type typeMetrics struct {
	label    string
	ok       func() prometheus.Counter
	duration func() prometheus.Observer
}

func newRequestMetrics() *requestMetrics {
	m := &requestMetrics{
		outcomes: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "maelraft_requests_total",
			Help: "Completed client requests, by the labels type and code. The code is ok, or " +
				"that of the error. A request that was not admitted has the type other.",
		}, []string{"type", "code"}),
		chosen: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "maelraft_service_errors_total",
			Help: "Completed client requests that the service or the program itself " +
				"answered with an error.",
		}),
		durations: prometheus.NewHistogramVec(prometheus.HistogramOpts{
			Name:    "maelraft_request_duration_seconds",
			Help:    "Time from the end of a client's request to its answer, by type.",
			Buckets: prometheus.ExponentialBuckets(0.0001, 2, 16), // 0.1 ms to 3.3 s
		}, []string{"type"}),
	}
	m.types.New = func(label string) *typeMetrics {
		ok := func() prometheus.Counter { return m.outcomes.WithLabelValues(label, "ok") }
		duration := func() prometheus.Observer { return m.durations.WithLabelValues(label) }
		return &typeMetrics{label, sync.OnceValue(ok), sync.OnceValue(duration)}
	}
	return m
}

// Register adds the metrics of the Endpoint to a registry.
func (e *Endpoint) Register(registry prometheus.Registerer) {
	registry.MustRegister(e.metrics.outcomes, e.metrics.chosen, e.metrics.durations,
		prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name: "maelraft_requests_in_flight",
			Help: "Requests that the node has not answered yet.",
		}, func() float64 { return float64(e.InFlight()) }))
}

// observe counts an admitted request, and records its duration.
func (m *requestMetrics) observe(request admitted, reply backend.Reply) {
	m.count(request.body.Type(), reply).duration().Observe(time.Since(request.start).Seconds())
}

// count counts a request by its outcome.
func (m *requestMetrics) count(requestType string, reply backend.Reply) *typeMetrics {
	if reply.Chosen {
		m.chosen.Inc()
	}
	t := m.types.Get(requestType, reply.IsServed())
	switch _, isStandard := statuses[reply.Code]; {
	case !reply.IsError():
		t.ok().Inc()
	case isStandard:
		m.outcomes.WithLabelValues(t.label, strconv.Itoa(reply.Code)).Inc()
	default:
		m.outcomes.WithLabelValues(t.label, "other").Inc()
	}
	return t
}

// gatherInterval is the least time between two gatherings of the metrics.
const gatherInterval = 100 * time.Millisecond

// metricsPage serves GET /metrics. Gathering costs more than a hundred requests, so concurrent
// scrapers share one result. None gets a result from before its request.
type metricsPage struct {
	source prometheus.Gatherer

	lock       chan struct{} // held during the wait for gatherInterval, unlike a typical mutex
	gatheredAt time.Time
	text       []byte
}

func newMetricsPage(source prometheus.Gatherer) *metricsPage {
	return &metricsPage{source: source, lock: make(chan struct{}, 1)}
}

func (p *metricsPage) ServeHTTP(w http.ResponseWriter, _ *http.Request) {
	text, err := p.gatherSince(time.Now())
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	w.Header().Set("Content-Type", string(expfmt.NewFormat(expfmt.TypeTextPlain)))
	_, _ = w.Write(text)
}

func (p *metricsPage) gatherSince(requestedAt time.Time) ([]byte, error) {
	p.lock <- struct{}{}
	defer func() { <-p.lock }()
	if !p.gatheredAt.Before(requestedAt) {
		return p.text, nil
	}
	time.Sleep(time.Until(p.gatheredAt.Add(gatherInterval)))
	now := time.Now()
	families, err := p.source.Gather()
	if err != nil {
		return nil, err
	}
	var text bytes.Buffer
	for _, family := range families {
		if _, err := expfmt.MetricFamilyToText(&text, family); err != nil {
			return nil, err
		}
	}
	p.gatheredAt, p.text = now, text.Bytes()
	return p.text, nil
}
