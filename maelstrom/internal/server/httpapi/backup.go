package httpapi

import (
	"errors"
	"net/http"
	"os"
	"time"

	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/internal/server/limits"
)

// maxBackups is how many backups a node sends at a time. Each keeps the values alive that have
// been overwritten since it began.
const maxBackups = 2

const unreadableState = "this node is a program of --bin, whose state the server cannot read"

// backups serves GET /backup.
type backups struct {
	endpoint *Endpoint
	running  chan struct{} // holds a token for each backup
}

// NewBackupHandler returns the handler that sends backups of an Endpoint's node.
func NewBackupHandler(e *Endpoint) http.Handler {
	return &backups{endpoint: e, running: make(chan struct{}, maxBackups)}
}

func (b *backups) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	node := b.endpoint.Node()
	if node == nil {
		http.Error(w, "the node is not running yet", http.StatusServiceUnavailable)
		return
	}
	source, ok := node.(backend.BackupSource)
	if !ok {
		http.Error(w, unreadableState, http.StatusNotImplemented)
		return
	}
	select {
	case b.running <- struct{}{}:
		defer func() { <-b.running }()
	default:
		const reason = "this node is already sending other backups"
		b.endpoint.Limits.Add(limits.Requests, "request refused", "reason", reason)
		http.Error(w, reason, http.StatusServiceUnavailable)
		return
	}
	MarkBusy(r)
	// A slow snapshot takes longer than the server allows, and an expired deadline stays expired.
	_ = http.NewResponseController(w).SetWriteDeadline(time.Time{})
	take := source.Backup
	if r.URL.Query().Get("allow-stale") == "true" {
		take = source.StaleBackup
	}
	// As long as a membership change, so that an election does not fail a scheduled backup.
	write, err := take(backend.ChangeTimeoutFactor * b.endpoint.Timeout)
	response := &pacedResponse{ResponseWriter: w}
	if err != nil {
		http.Error(response, err.Error(), http.StatusServiceUnavailable)
		return
	}
	w.Header().Set("Content-Type", "application/octet-stream")
	w.Header().Set("Cache-Control", "no-store")
	err = write(response)
	if err != nil && !response.begun {
		http.Error(response, err.Error(), http.StatusServiceUnavailable)
		return
	}
	if errors.Is(err, os.ErrDeadlineExceeded) {
		b.endpoint.countSlowClient()
	}
	if err != nil {
		b.endpoint.failures.Warn("backup", "a backup was not sent completely",
			"client", r.RemoteAddr, "error", err)
		panic(http.ErrAbortHandler) // or the response would end as a complete one does
	}
}

// pacedResponse gives each write BodyTimeout, in place of the server's limit for a whole response.
type pacedResponse struct {
	http.ResponseWriter
	begun bool
}

func (p *pacedResponse) Write(b []byte) (int, error) {
	p.begun = true
	control := http.NewResponseController(p.ResponseWriter)
	_ = control.SetWriteDeadline(time.Now().Add(BodyTimeout))
	n, err := p.ResponseWriter.Write(b)
	if err != nil {
		return n, err
	}
	return n, control.Flush()
}
