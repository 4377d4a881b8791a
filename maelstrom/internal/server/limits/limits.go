// Package limits counts and logs what a served node drops, refuses or closes for one of its limits.
// docs/cluster/reference/serve.md has their values.
package limits

import (
	"log/slog"

	"github.com/prometheus/client_golang/prometheus"

	"maelraft/internal/base/repeats"
)

// Limit is a value of the label "limit", in the metric and in the log.
type Limit string

// The limits.
const (
	RequestSize Limit = "request_size"
	Header      Limit = "header"   // its size and its time, with the TLS handshake
	Line        Limit = "line"     // from a peer or a program; also counts malformed ones
	Queue       Limit = "queue"    // of messages for a peer or a program
	Requests    Limit = "requests" // those in progress, and their memory
	Connections Limit = "connections"
	Transfer    Limit = "transfer" // the time for a request's body, or for a reply
	Idle        Limit = "idle"
)

// Counter has the counts of one process. It is safe for concurrent use. A nil Counter does nothing.
type Counter struct {
	*prometheus.CounterVec
	log *repeats.Log
}

// New returns a Counter. Its counts start at zero, so that a monitor sees the first increase.
func New(log *slog.Logger) *Counter {
	counts := prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "maelraft_limit_exceeded_total",
		Help: "Requests, messages and connections that were refused, dropped or closed, by limit.",
	}, []string{"limit"})
	all := []Limit{RequestSize, Header, Line, Queue, Requests, Connections, Transfer, Idle}
	for _, limit := range all {
		counts.WithLabelValues(string(limit))
	}
	return &Counter{counts, repeats.New(log)}
}

// Add counts that a limit was exceeded, and logs that with slog's args, a few times for each limit.
func (c *Counter) Add(limit Limit, message string, args ...any) {
	if c == nil {
		return
	}
	c.WithLabelValues(string(limit)).Inc()
	level := slog.LevelWarn
	if limit == Idle { // which many clients leave to the server
		level = slog.LevelInfo
	}
	c.log.Report(level, string(limit), message, append([]any{"limit", limit}, args...)...)
}
