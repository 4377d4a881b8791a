// Package monitor serves what monitoring systems request from a node: the probes /livez and
// /readyz, and on --metrics-addr also /metrics. That port never shows the service's data.
package monitor

import (
	"fmt"
	"net"
	"net/http"
	"strconv"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"maelraft/internal/base/sockets"
	"maelraft/maelstrom/internal/server/httpapi"
	"maelraft/maelstrom/internal/server/limits"
)

const (
	// ReadTimeout limits the arrival of a request.
	ReadTimeout = time.Second
	// writeTimeout limits a response.
	writeTimeout = 10 * time.Second
)

// Address returns the address that --metrics-addr gives to the node at a place in the list of
// nodes, or "" if the flag is empty. Without a host, only this machine can connect.
func Address(flag string, place int) (string, error) {
	if flag == "" {
		return "", nil
	}
	host, text, err := net.SplitHostPort(flag)
	port, wrong := strconv.ParseUint(text, 10, 16)
	if err != nil || wrong != nil {
		return "", fmt.Errorf("--metrics-addr %q is not like :9100 or 127.0.0.1:9100", flag)
	}
	if host == "" {
		host = "127.0.0.1"
	}
	if port > 0 { // else any that is free
		port += uint64(place)
	}
	return net.JoinHostPort(host, strconv.FormatUint(port, 10)), nil
}

// Listen listens on the [Address] of a node.
func Listen(flag string, place int) (net.Listener, error) {
	address, err := Address(flag, place)
	if err != nil {
		return nil, err
	}
	return net.Listen("tcp", address)
}

// Serve serves the metrics and the probes in plain HTTP, until stop is called.
func Serve(
	l net.Listener, metrics prometheus.Gatherer, probes Probes, counter *limits.Counter,
) (stop func()) {
	routes := http.NewServeMux()
	page := promhttp.HandlerFor(metrics, promhttp.HandlerOpts{})
	routes.HandleFunc("GET /metrics", func(w http.ResponseWriter, r *http.Request) {
		httpapi.MarkBusy(r)
		page.ServeHTTP(w, r)
	})
	probes.hidesData = true // this port asks for no certificate
	probes.Register(routes)
	web := &http.Server{Handler: routes, ReadTimeout: ReadTimeout, WriteTimeout: writeTimeout}
	web.SetKeepAlivesEnabled(false)
	httpapi.LimitConnections(web, httpapi.MonitoringLimit(), counter)
	var serving sync.WaitGroup
	serving.Go(func() { _ = web.Serve(sockets.Lingering(l)) })
	return func() {
		_ = web.Close()
		serving.Wait()
	}
}
