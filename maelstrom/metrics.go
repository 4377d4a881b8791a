package maelstrom

import (
	"context"
	"log/slog"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"

	"maelraft/internal/base/jsonl"
	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/internal/node/overlay"
	"maelraft/maelstrom/internal/server/limits"
	"maelraft/maelstrom/internal/server/monitor"
)

// serveMetrics serves the metrics and probes of a node on stdin and stdout on --metrics-addr, if
// that is set, until stop is called. The node runs without them if the address is not available.
// Under serve, the server does this.
func (o Options) serveMetrics(
	n *overlay.Node, name string, place int, isStopping func() bool, log *slog.Logger,
) (stop func()) {
	if o.MetricsAddr == "" {
		return func() {}
	}
	l, err := monitor.Listen(o.MetricsAddr, place)
	if err != nil {
		log.Error("no metrics", "error", err)
		return func() {}
	}
	log.Info("metrics", "address", l.Addr())
	registry, exceeded := prometheus.NewRegistry(), limits.New(log)
	registry.MustRegister(n, exceeded,
		collectors.NewGoCollector(), collectors.NewBuildInfoCollector(),
		collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	return monitor.Serve(l, registry, monitor.Probes{
		Name: name, IsUp: func() bool { return true }, IsStopping: isStopping,
		Call: func(ctx context.Context, request []byte) backend.Reply { return call(ctx, n, request) },
	}, exceeded)
}

// call submits a probe's request to a node, and waits for the reply until the context ends.
func call(ctx context.Context, n backend.Backend, request []byte) backend.Reply {
	body, _ := jsonl.Split(request) // the requests of probes are constants
	replies := make(chan backend.Reply, 1)
	n.Submit(backend.Request{Client: "probe", Body: body}, func(r backend.Reply) { replies <- r })
	select {
	case reply := <-replies:
		return reply
	case <-ctx.Done():
		return backend.NoReply
	}
}
