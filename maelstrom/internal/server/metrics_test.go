package server

import (
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil/promlint"

	"maelraft/maelstrom/internal/server/mesh"
)

// The requests, messages and links of any program are counted, including rejected requests.
func TestMetricsOfPrograms(t *testing.T) {
	inCluster(t, 3, nil, func(c *testCluster) {
		c.ask("n1", `{"type":"echo"}`, 200, "")
		c.ask("n1", `{"type":"echo","via":"n2"}`, 200, "")
		c.ask("n1", `{"type":"read","via":"seq-kv"}`, 501, "")
		c.ask("n1", `not JSON`, 400, "")
		c.ask("n1", `{"type":"read","type":"echo"}`, 200, "echo_ok") // the last type counts
		c.ask("n1/faults", `{"from":{"n3":{"loss":1}}}`, 200, "")
		c.network.cut("n1", "n3", true)
		time.Sleep(time.Second)
		_, page := c.get("n1/metrics")
		for _, want := range []string{
			`maelraft_requests_total{code="ok",type="echo"} 3`,
			`maelraft_requests_total{code="10",type="other"} 1`,
			`maelraft_request_duration_seconds_count{type="echo"} 3`,
			`maelraft_requests_total{code="12",type="other"} 1`,
			`maelraft_requests_in_flight 0`,
			`maelraft_messages_sent_total{type="echo"} 1`,
			`maelraft_node_up 1`,
			`maelraft_node_starts_total 1`,
			`maelraft_link_up{direction="in",peer="n2"} 1`,
			`maelraft_link_up{direction="out",peer="n2"} 1`,
			`maelraft_link_up{direction="in",peer="n3"} 0`,
			`maelraft_link_up{direction="out",peer="n3"} 0`,
			`maelraft_link_bytes_total{direction="out",peer="n3"} 0`,
		} {
			if !strings.Contains(page, "\n"+want+"\n") {
				t.Errorf("there is no %s", want)
			}
		}
		problems, err := promlint.New(strings.NewReader(page)).Lint()
		if err != nil || len(problems) > 0 {
			t.Errorf("%v, %v", problems, err)
		}
	})
}

// /livez fails if the node needs a restart, and /readyz if it cannot serve reads.
func TestHealth(t *testing.T) {
	const fine = `{"type":"status_ok","role":"follower"}`
	for _, test := range []struct {
		program, status, barrier string
		live, ready              int
	}{
		{"", fine, `{"type":"barrier_ok"}`, 200, 200},
		{"", fine, `{"type":"error","code":11,"text":"there is no leader"}`, 200, 503},
		{"", `{"type":"status_ok","failed":true}`, `{"type":"error","code":13}`, 503, 503},
		{"", "", "", 200, 503}, // it does not answer
		{"toy", "", "", 200, 200},
	} {
		t.Run("", func(t *testing.T) {
			node := func(c *config) {
				if test.program == "" {
					c.useStub(scripted(test.status, test.barrier))
				}
			}
			inCluster(t, 1, node, func(c *testCluster) {
				start := time.Now()
				live, _ := c.get("n1/livez")
				if took := time.Since(start); took > mesh.MaxSilence {
					t.Errorf("livez took %v", took)
				}
				ready, why := c.get("n1/readyz")
				if live != test.live || ready != test.ready {
					t.Errorf("%+v: livez %d, readyz %d %s", test, live, ready, why)
				}
				_, page := c.get("n1/status")
				if test.program == "" && test.status != "" && !strings.Contains(page, `"own":`+test.status) {
					t.Errorf("status: %s", page)
				}
			})
		})
	}
}
