package server

import (
	"log/slog"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/internal/operator/health"
	"maelraft/maelstrom/transport"
)

const (
	tableHead = "ENDPOINT ID VERSION DB SIZE IS LEADER IS LEARNER RAFT TERM RAFT INDEX " +
		"RAFT APPLIED INDEX MEMBERSHIP STATE SIZE ERRORS\n"
	followerStatus = `{"type":"status_ok","role":"follower","has_leader":true,"leader":"n1","term":3,` +
		`"last":12,"executed":11,"data_bytes":1234567,"state_bytes":999999,"state_limit_bytes":5000000,` +
		`"configuration":{"voters":["n1","n3"],"learners":["n2"]}}`
)

// The table shows the nodes in the columns of etcdctl, and the problems of each.
func TestTable(t *testing.T) {
	inCluster(t, 3, func(c *config) { c.useStub(scripted(followerStatus, "")) }, func(c *testCluster) {
		remotes := c.remotes()
		remotes[0].Status.Version = "v0.0.0-20261223123328-e331a95a1b2c+dirty"
		remotes[1].Status.Version = "v1.2.3"
		remotes[2].Status.Version = "v1.2.4"
		wantTable(t, remotes, true, tableHead+`
			n1:80 n1 e331a95 1.2 MiB false false 3 12 11 voter 976.6 KiB of 4.8 MiB
			n2:80 n2 v1.2.3 1.2 MiB false true 3 12 11 learner 976.6 KiB of 4.8 MiB
			n3:80 n3 v1.2.4 1.2 MiB false false 3 12 11 voter 976.6 KiB of 4.8 MiB`)
		c.ask("n2/faults", `{"from":{"n1":{"loss":1}}}`, 200, "")
		c.network.cut("client", "n3", true)
		remotes = c.remotes()
		remotes[0].Status.Version, remotes[1].Status.Version = "v1.2.3", "v1.2.3"
		remotes[0].Status.Addresses["n3"], remotes[1].Status.Addresses["n3"] = "n3:80", "n3:80"
		wantTable(t, remotes, false, tableHead+`
			n1:80 n1 v1.2.3 1.2 MiB false false 3 12 11 voter 976.6 KiB of 4.8 MiB
			n2:80 n2 v1.2.3 1.2 MiB false true 3 12 11 learner 976.6 KiB of 4.8 MiB receives nothing from n1
			n3:80 n3 - - - - - - - voter - no answer`)
	})
}

// tableOf returns the table of status, from what some nodes have reported. It sends no requests.
func tableOf(t *testing.T, remotes ...*transport.Remote) (table string, isHealthy bool) {
	t.Helper()
	var given []*health.Observation
	for _, r := range remotes {
		given = append(given, health.Observe(r))
	}
	report := health.Survey(given, nil)
	var out strings.Builder
	must(t, report.WriteTable(&out))
	return out.String(), report.Healthy
}

// wantTable compares a table, without its spaces.
func wantTable(t *testing.T, remotes []*transport.Remote, well bool, want string) {
	t.Helper()
	table, isWell := tableOf(t, remotes...)
	if isWell != well {
		t.Errorf("all is well: %t", isWell)
	}
	if got := strings.Join(strings.Fields(table), " "); got != strings.Join(strings.Fields(want), " ") {
		t.Errorf("%s\nnot%s", table, want)
	}
}

// From one address, WriteHealth requests the status and /readyz of the other members.
func TestHealthFindsTheMembers(t *testing.T) {
	nodes := func(c *config) {
		barrier := `{"type":"barrier_ok"}`
		if c.name == "n3" {
			barrier = `{"type":"error","code":11,"text":"too late"}`
		}
		c.bootstrap = true
		c.useStub(scripted(followerStatus, barrier))
	}
	inCluster(t, 3, nodes, func(c *testCluster) {
		first := c.remotes()[:1]
		defer first[0].Close()
		if got := strings.Join(first[0].Status.Identities, " "); got != "id-of-n1 id-of-n2 id-of-n3" {
			t.Errorf("identities: %s", got)
		}
		var out, summary strings.Builder
		healthy, err := health.Write(c.Context(), &out, &summary, first, false)
		rows := strings.Split(out.String(), "\n")
		if healthy || err != nil || len(rows) != 5 || !strings.Contains(rows[2], "learner") ||
			!strings.HasSuffix(rows[3], "not ready: a read fails: too late") ||
			summary.String() != "\nThe members' states have not been compared.\n"+
				"status --compare starts a new comparison.\n"+
				"Unhealthy. Voters available: 1 of 2. There is no quorum, which takes 2.\n" {
			t.Errorf("%t, %v:\n%s%s", healthy, err, &out, &summary)
		}
	})
}

// A node that is still waiting for its peers is alive, and not ready. The address of --metrics-addr
// has those probes too, and takes no requests.
func TestProbesOnMetricsAddress(t *testing.T) {
	inCluster(t, 1, func(c *config) { c.node = silent }, func(c *testCluster) {
		for path, want := range map[string]int{
			"n1/livez": 200, "n1/readyz": 503,
			"side/livez": 200, "side/readyz": 503, "side/metrics": 200,
			"side/status": 404, "side/stream": 404, "side/backup": 404,
		} {
			if status, text := c.get(path); status != want {
				t.Errorf("%s: %d %s", path, status, text)
			}
		}
		c.ask("side", `{"type":"read","key":"x"}`, http.StatusNotFound, "")
	})
}

func TestMetricsPortsOfLocalNodes(t *testing.T) {
	o := Options{ID: "n2", MetricsAddr: ":9100"}
	if got := strings.Join(o.childArgs("n1=a:1,n2=a:2"), " "); !strings.Contains(got, "--metrics-addr 127.0.0.1:9101 --") {
		t.Error(got)
	}
}

// A node that waits for its last request is alive, but no longer ready.
func TestNotReadyDuringShutdown(t *testing.T) {
	program := func(c *config) { c.timeout = 2 * time.Second }
	inCluster(t, 1, program, func(c *testCluster) {
		answered := make(chan struct{})
		go func() {
			defer close(answered)
			c.ask("n1", `{"type":"later"}`, http.StatusOK, "later_ok")
		}()
		synctest.Wait() // until the request is at the node
		before, _ := c.get("side/readyz")
		c.stop()
		time.Sleep(time.Second / 4)
		live, _ := c.get("side/livez")
		_, reason := c.get("side/readyz")
		if before != http.StatusOK || live != http.StatusOK || !strings.Contains(reason, "shutting down") {
			c.Errorf("readyz %d, then livez %d and readyz %q", before, live, reason)
		}
		<-answered
	})
}

// The port of the node argument --metrics-addr and the node's host name outlast --peers.
func TestRestartWithoutPeers(t *testing.T) {
	o := Options{ID: "n2", DataDir: t.TempDir()}
	for _, o.Peers = range [][]string{{"n1=db1.test:1", "n2=db2.test:1"}, nil, nil} {
		nodes, addresses, err := o.knownNodes()
		must(t, err)
		cfg := config{name: o.ID, nodes: nodes, addresses: addresses, own: &Own{}, bootstrap: true}
		if err := o.configureNode(&cfg); err != nil || cfg.identity.Place != 1 {
			t.Fatalf("--peers %q: %+v, %v", o.Peers, cfg.identity, err)
		}
		m := newMember(config{
			name: o.ID, nodes: nodes, addresses: addresses, log: slog.New(slog.DiscardHandler),
		})
		if !m.isNodeHost("db2.test") || m.isNodeHost("other.test") {
			t.Errorf("--peers %q: browsers may use the wrong names", o.Peers)
		}
	}
}

func TestBrowsersMayUseTheHostsOfMembers(t *testing.T) {
	m := newLoneMember(func(*config) {})
	m.mesh.SetMembers(backend.Position{Index: 1}, []backend.Member{{Name: "n1", ID: "n1", Address: "db1.test:1"}})
	if !m.isNodeHost("db1.test") {
		t.Error("the address in the membership is refused")
	}
}
