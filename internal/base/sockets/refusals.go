package sockets

import (
	"fmt"
	"log/slog"
	"strings"

	"maelraft/internal/base/repeats"
)

// RefusalLog logs the connections that a node refuses, a few times for each host.
type RefusalLog struct{ log *repeats.Log }

// NewRefusalLog returns a RefusalLog that writes to log.
func NewRefusalLog(log *slog.Logger) *RefusalLog { return &RefusalLog{repeats.New(log)} }

// Add logs that a connection from an address was refused.
func (r *RefusalLog) Add(address, reason string) {
	from := Host(address)
	r.log.Info(from, "connection refused", "from", from, "reason", fmt.Sprintf("%.300s", reason))
}

// Write takes a line of an http.Server's ErrorLog, which is how it reports failed TLS handshakes,
// and failures of its own, such as a lack of files for a new connection.
func (r *RefusalLog) Write(line []byte) (int, error) {
	text := strings.TrimSpace(string(line))
	_, detail, isHandshake := strings.Cut(text, "TLS handshake error from ")
	address, reason, _ := strings.Cut(detail, ": ")
	reason, _, _ = strings.Cut(reason, " (possibly because of ")
	isAboutTLS := strings.Contains(reason, "tls") || strings.Contains(reason, "certificate")
	switch {
	case !isHandshake:
		r.log.Warn("server", "HTTP server", "message", text)
	case !isAboutTLS: // a port scan, or another connection that ended early
		r.log.Report(slog.LevelDebug, "", "HTTP server", "message", text)
	case strings.Contains(reason, "bad record MAC"): // OpenSSL sends its alert unencrypted
		r.Add(address, "it rejects our certificate"+remedy)
	default:
		r.Add(address, reason+remedy)
	}
	return len(line), nil
}
