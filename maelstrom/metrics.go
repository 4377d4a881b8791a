package maelstrom

import (
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"strconv"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	"golang.org/x/net/netutil"
)

const (
	// maxScrapers limits the concurrent connections to --metrics-addr.
	maxScrapers = 16
	// scrapeReadTimeout limits the arrival of a request, and scrapeWriteTimeout its response.
	scrapeReadTimeout, scrapeWriteTimeout = time.Second, 10 * time.Second
)

// serveMetrics serves a node's metrics on --metrics-addr, if that is set, until stop is called. The
// node runs without them if the address is not available.
func (o Options) serveMetrics(node prometheus.Collector, place int, log *slog.Logger) (stop func()) {
	if o.MetricsAddr == "" {
		return func() {}
	}
	address, err := o.metricsAddress(place)
	var l net.Listener
	if err == nil {
		l, err = net.Listen("tcp", address)
	}
	if err != nil {
		log.Error("no metrics", "error", err)
		return func() {}
	}
	log.Info("metrics", "address", l.Addr())
	registry := prometheus.NewRegistry()
	registry.MustRegister(node, collectors.NewGoCollector(), collectors.NewBuildInfoCollector(),
		collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	mux := http.NewServeMux()
	mux.Handle("GET /metrics", promhttp.HandlerFor(registry, promhttp.HandlerOpts{}))
	web := &http.Server{Handler: mux, ReadTimeout: scrapeReadTimeout, WriteTimeout: scrapeWriteTimeout}
	web.SetKeepAlivesEnabled(false)
	var serving sync.WaitGroup
	serving.Go(func() { _ = web.Serve(netutil.LimitListener(l, maxScrapers)) })
	return func() {
		_ = web.Close()
		serving.Wait()
	}
}

// metricsAddress returns where the node at a place in the list of nodes serves its metrics.
func (o Options) metricsAddress(place int) (string, error) {
	if o.MetricsAddr == "" {
		return "", nil
	}
	host, text, err := net.SplitHostPort(o.MetricsAddr)
	port, wrong := strconv.ParseUint(text, 10, 16)
	if err != nil || wrong != nil {
		return "", fmt.Errorf("--metrics-addr %q is not like :9100 or 127.0.0.1:9100", o.MetricsAddr)
	}
	if host == "" {
		host = "127.0.0.1"
	}
	if port > 0 { // else any that is free
		port += uint64(place)
	}
	return net.JoinHostPort(host, strconv.FormatUint(port, 10)), nil
}
