package systemtest

import (
	"fmt"
	"log/slog"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"maelraft/maelstrom/internal/node"
)

// count returns how often a pattern matches the text.
func (n *syncBuffer) count(pattern string) int {
	n.mu.Lock()
	defer n.mu.Unlock()
	return len(regexp.MustCompile(pattern).FindAllString(n.text.String(), -1))
}

// gauges returns the values of a node's metric, by their one label.
func (c *dynamicCluster) gauges(name, metric string) map[string]float64 {
	backend, _ := c.backends.Load(name)
	registry := prometheus.NewRegistry()
	registry.MustRegister(backend.(prometheus.Collector))
	families, err := registry.Gather()
	if err != nil {
		c.t.Fatal(err)
	}
	values := map[string]float64{}
	for _, family := range families {
		if family.GetName() == metric {
			for _, m := range family.Metric {
				values[m.Label[0].GetValue()] = m.Gauge.GetValue()
			}
		}
	}
	return values
}

func (c *dynamicCluster) wantVotersUp(want string) {
	c.t.Helper()
	if got := fmt.Sprint(c.gauges("n1", "maelraft_raft_voter_up")); got != want {
		c.t.Errorf("the voters that are up: %s, want %s", got, want)
	}
}

func TestSnapshotTransferIsReported(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		log := &syncBuffer{}
		c := startDynamicCluster(t, false, func(cfg *node.Config) {
			cfg.Log = slog.New(slog.NewTextHandler(log, nil))
			cfg.Settings.SnapshotEntries, cfg.Settings.TrailingBytes = 10, 1
			cfg.Settings.ChunkBytes = 50
		})
		c.isolate("n3", true)
		for key := range 40 {
			write := fmt.Sprintf(`{"type":"write","key":%d,"value":"%5000d"}`, key, key)
			c.wantText("n1", write, "write_ok")
		}
		c.Slow("n3", 100*time.Millisecond)
		c.isolate("n3", false)
		time.Sleep(3 * time.Second)

		c.wantVotersUp("map[n1:1 n2:1 n3:0]")
		for _, end := range []struct{ node, peer, direction, logged string }{
			{"n1", "n3", "out", "sending"}, {"n3", "n1", "in", "receiving"},
		} {
			c.wantText(end.node, `{"type":"status"}`,
				fmt.Sprintf(`"transfers":[{"peer":%q,"direction":%q`, end.peer, end.direction))
			received := c.gauges(end.node, "maelraft_snapshot_transfer_received_bytes")
			size := c.gauges(end.node, "maelraft_snapshot_transfer_size_bytes")
			if received[end.direction] == 0 || received[end.direction] >= size[end.direction] {
				t.Errorf("%s: %v of %v", end.node, received, size)
			}
			if log.count(end.logged+` a snapshot" node=`+end.node+" peer="+end.peer) == 0 {
				t.Errorf("%s has logged nothing", end.node)
			}
		}

		c.isolate("n3", true)
		time.Sleep(2 * time.Second)
		lines := log.count("percent=")
		time.Sleep(5 * time.Second)
		if more := log.count("percent=") - lines; more > 0 {
			t.Errorf("a transfer that stalls has added %d lines", more)
		}

		c.isolate("n3", false)
		time.Sleep(time.Minute)
		c.wantVotersUp("map[n1:1 n2:1 n3:1]")
		if log.count(`receiving.* percent=[5-9]\d`) == 0 {
			t.Error("the log has no progress")
		}
		for _, name := range three {
			status := c.askText(name, `{"type":"status"}`)
			if strings.Contains(status, "transfers") {
				t.Errorf("after the transfer: %s", status)
			}
		}
	})
}

// A witness gets entries late and without their commands, and is still a voter that is up.
func TestWitnessCountsAsUp(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := startDynamicCluster(t, false)
		c.wantText("n1", `{"type":"remove","node":"n3"}`, "remove_ok")
		c.launchAs("n4", "")
		c.wantText("n1", `{"type":"add_witness","node":"n4","address":"n4:1"}`, "add_witness_ok")
		for range 100 {
			c.wantText("n1", `{"type":"write","key":1,"value":1}`, "write_ok")
			time.Sleep(20 * time.Millisecond)
			c.wantVotersUp("map[n1:1 n2:1 n4:1]")
		}
	})
}
