package sockets

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"time"

	"maelraft/internal/base/repeats"
)

// expiryWarning is how long before the expiry of a certificate the warnings begin.
const expiryWarning = 30 * 24 * time.Hour

// Watch keeps the Credentials of a node current until the context ends. In each reloadInterval,
// and at each signal, it reloads the files, closes the connections that they no longer cover, and
// logs what is wrong with them. After a signal it logs the result even if nothing has changed.
func (c *Credentials) Watch(
	ctx context.Context, h Holder, reload <-chan os.Signal, log *slog.Logger,
) {
	if c == nil {
		return
	}
	w := watcher{credentials: c, holder: h, log: log, failures: repeats.New(log)}
	w.known, _ = c.load()
	ticker := time.NewTicker(reloadInterval)
	defer ticker.Stop()
	for {
		w.check(ctx)
		select {
		case <-ticker.C:
		case <-reload:
			w.known, w.failures = nil, repeats.New(log)
		case <-ctx.Done():
			return
		}
	}
}

// watcher is the state of Watch.
type watcher struct {
	credentials *Credentials
	holder      Holder
	log         *slog.Logger
	failures    *repeats.Log  // each message is a subject
	known       *certificates // the log has announced them
}

func (w *watcher) check(ctx context.Context) {
	current, err := w.credentials.reload(ctx, w.holder)
	w.report(slog.LevelError, "cannot reload the certificates; the old ones stay in use", err)
	if current == nil {
		return
	}
	own, authority := w.credentials.Expiry()
	if err != nil {
		w.known = nil // so that the log has the end of the failure
	} else if current != w.known {
		w.log.Info("certificates reloaded", "expires", own, "authority_expires", authority)
		w.known = current
	}
	w.report(slog.LevelWarn, "a certificate of an authority is ignored", w.checkSkipped(current))
	for reason, count := range w.credentials.connections.closeUncovered(current.config.RootCAs) {
		w.failures.Warn("connections", "connections closed", "count", count, "reason", reason)
	}
	w.report(slog.LevelWarn, "the node's certificate must be renewed", checkExpiry(own))
	w.report(slog.LevelWarn, "the authority must be replaced", checkExpiry(authority))
	err = w.credentials.Check(w.holder.Name, w.holder.Address)
	w.report(slog.LevelError, "clients and peers must reject the node's certificate", err)
	if err == nil {
		w.report(slog.LevelError, "peers must reject the node's certificate",
			w.credentials.CheckAsCaller())
	}
}

// checkSkipped returns an error if a part of the authority's file is not in use.
func (w *watcher) checkSkipped(current *certificates) error {
	if current.skipped <= 0 {
		return nil
	}
	return fmt.Errorf("%s has a block that is truncated or malformed", w.credentials.authority)
}

// checkExpiry returns an error if an expiry is near or past.
func checkExpiry(expiry time.Time) error {
	if time.Until(expiry) > expiryWarning {
		return nil
	}
	return fmt.Errorf("it is valid only until %s%s", expiry.UTC().Format(time.RFC3339), remedy)
}

// report logs a problem, or records its end if err is nil.
func (w *watcher) report(level slog.Level, message string, err error) {
	if err == nil {
		w.failures.End(message)
	} else {
		w.failures.Report(level, message, message, "reason", err)
	}
}
