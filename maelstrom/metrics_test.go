package maelstrom

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"log/slog"
	"maps"
	"net"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil/promlint"

	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/internal/server/monitor"
)

// Maelstrom gives all nodes the same flags, so each node derives its own port.
func TestMetricsAddresses(t *testing.T) {
	for _, c := range []struct {
		flag  string
		place int
		want  string
	}{
		{"", 1, ""},
		{":9100", 0, "127.0.0.1:9100"},
		{":9100", 2, "127.0.0.1:9102"},
		{"0.0.0.0:9100", 1, "0.0.0.0:9101"},
		{"[::1]:0", 1, "[::1]:0"},
		{":70000", 0, "error"},
		{"9100", 0, "error"},
		{"localhost", 0, "error"},
	} {
		got, err := monitor.Address(c.flag, c.place)
		if got != c.want && (err == nil || c.want != "error") {
			t.Errorf("%q at %d: %q, %v", c.flag, c.place, got, err)
		}
	}
}

// If the port is in use, the node runs without metrics.
func TestMetricsWithoutAPort(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	defer l.Close()
	answers, logs, err := converse(Options{Seed: 1, LogLevel: slog.LevelWarn, DataDir: t.TempDir(), MetricsAddr: l.Addr().String()}, "n1", initOne, `{"type":"write","key":1,"value":2,"msg_id":2}`)
	if err != nil || len(answers) != 2 || !strings.Contains(answers[1], "write_ok") {
		t.Errorf("%q, %v", answers, err)
	}
	if strings.Count(logs, "\n") != 1 || !strings.Contains(logs, "no metrics") {
		t.Errorf("the log says: %s", logs)
	}
}

// nodeWithMetrics starts a node, has it serve a write, and returns the address of its metrics.
func nodeWithMetrics(t *testing.T) (address string) {
	logs, log := io.Pipe()
	n := startPiped("n1", log, Options{Seed: 1, MetricsAddr: "127.0.0.1:0", DataDir: t.TempDir()})
	t.Cleanup(func() { must(t, errors.Join(n.stop(), log.Close())) })
	n.ask(initOne)
	n.ask(`{"type":"write","key":1,"value":2,"msg_id":2}`)
	lines := bufio.NewScanner(logs)
	for address == "" && lines.Scan() {
		if m := regexp.MustCompile(`msg=metrics address=(\S+)`).FindStringSubmatch(lines.Text()); m != nil {
			address = m[1]
		}
	}
	go io.Copy(io.Discard, logs)
	return address
}

// A node on stdin and stdout serves its own metrics and probes.
func TestMetricsOfANode(t *testing.T) {
	t.Parallel()
	address := nodeWithMetrics(t)
	client := &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
	for _, path := range []string{"/livez", "/readyz"} {
		response, err := client.Get("http://" + address + path)
		must(t, err)
		_ = response.Body.Close()
		if response.StatusCode != http.StatusOK {
			t.Errorf("%s: %s", path, response.Status)
		}
	}
	response, err := client.Get("http://" + address + "/metrics")
	must(t, err)
	defer response.Body.Close()
	page, err := io.ReadAll(response.Body)
	if err != nil {
		t.Error(err)
	}
	for _, want := range []string{
		`maelraft_raft_role{role="leader"} 1`,
		`maelraft_raft_role{role="follower"} 0`,
		`maelraft_raft_role{role="candidate"} 0`,
		`maelraft_raft_has_leader 1`,
		`maelraft_raft_term 1`,
		`maelraft_raft_voted_for{peer="n1"} 1`,
		`maelraft_raft_log_entries 2`, // that of the new leader, and the write
		`maelraft_raft_last_index 2`,
		`maelraft_raft_commit_index 2`,
		`maelraft_raft_applied_index 2`,
		`maelraft_proxied_requests_in_flight 0`,
		`maelraft_state_limit_bytes 6.7108864e+08`,
		`maelraft_dropped_lines_total 0`,
	} {
		if !strings.Contains(string(page), "\n"+want+"\n") {
			t.Errorf("there is no %s in\n%s", want, page)
		}
	}
	problems, err := promlint.New(bytes.NewReader(page)).Lint()
	if err != nil || len(problems) > 0 {
		t.Errorf("%v, %v", problems, err)
	}
}

func TestRefusalsAreCountedInMetrics(t *testing.T) {
	registry := prometheus.NewRegistry()
	_, _, err := converse(Options{Metrics: registry}, "n1", initOne,
		`{"type":"read","key":1,"msg_id":2,}`,
		`{"type":"read","msg_id":3}`,
		`{"type":"read","msg_id":4,"key":"`+strings.Repeat("x", backend.MaxRequest)+`"}`,
		`{"type":"other","msg_id":5}`,
		`{"type":"read","key":1}}`+"\n"+ // a line without a msg_id, which gets no reply
			`{"src":"c1","dest":"n1","body":{"type":"read","key":1,"msg_id":6}`,
	)
	families, gatherErr := registry.Gather()
	if err = errors.Join(err, gatherErr); err != nil {
		t.Fatal(err)
	}
	got := map[string]float64{}
	for _, family := range families {
		for _, m := range family.GetMetric() {
			name := family.GetName()
			for _, label := range m.GetLabel() {
				name += " " + label.GetValue()
			}
			if m.GetCounter() != nil {
				got[name] = m.GetCounter().GetValue()
			}
		}
	}
	want := map[string]float64{
		"maelraft_rejected_requests_total 10": 1,
		"maelraft_rejected_requests_total 11": 0, // the series exists before its first increase
		"maelraft_rejected_requests_total 12": 3,
		"maelraft_dropped_lines_total":        1,
		"maelraft_disk_repairs_total":         0,
	}
	if !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
