package server

import (
	"context"
	"net/http"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/maelstrom/internal/server/httpapi"
)

// withoutQuorum runs a test with a node whose reads fail only at the client timeout. It has the
// probes at the addresses n1 and side.
func withoutQuorum(t *testing.T, timeout time.Duration, test func(c *testCluster)) {
	inCluster(t, 1, func(c *config) {
		c.timeout = timeout
		c.useStub(scripted(`{"type":"status_ok"}`, ""))
		c.maxConnections = httpapi.MonitoringLimit()
	}, test)
}

func TestSlowProbeGetsItsReply(t *testing.T) {
	withoutQuorum(t, time.Minute, func(c *testCluster) {
		for _, address := range []string{"n1", "side"} {
			began := time.Now()
			_, reason := c.get(address + "/readyz")
			took := time.Since(began)
			if !strings.Contains(reason, "a read fails") || took < time.Minute {
				c.Errorf("%s, after %v: %q", address, took, reason)
			}
		}
	})
}

// Idle connections neither delay a new probe nor end one that is in progress, and their number
// stays limited.
func TestIdleConnectionsDoNotDelayProbes(t *testing.T) {
	withoutQuorum(t, time.Second, func(c *testCluster) {
		for _, address := range []string{"n1", "side"} {
			c.client.CloseIdleConnections() // the client would repeat a request on a reused one
			var inProgress sync.WaitGroup
			inProgress.Go(func() { c.get(address + "/readyz") }) // fails if its connection ends
			synctest.Wait()

			began, limit := time.Now(), httpapi.MonitoringLimit()
			closed := make(chan struct{}, 2*limit)
			for range 2 * limit {
				conn, err := c.dial(c.Context(), address)
				must(c.T, err)
				context.AfterFunc(c.Context(), func() { conn.Close() })
				go func() {
					_, _ = conn.Read(make([]byte, 1))
					closed <- struct{}{}
				}()
			}
			status, _ := c.get(address + "/livez")
			synctest.Wait()
			took := time.Since(began)
			if status != http.StatusOK || took > 0 || len(closed) < limit {
				c.Errorf("%s: livez %d after %v, with %d connections closed",
					address, status, took, len(closed))
			}
			inProgress.Wait()
		}
	})
}
