package deploy

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"maelraft/scripts/rig"
)

const rulesFile = "../prometheus-rules.yml"

// need skips a test if a program of Prometheus is missing, except in CI.
func need(t *testing.T, program string) {
	t.Helper()
	if _, err := exec.LookPath(program); err != nil && os.Getenv("CI") == "true" {
		t.Fatal(err)
	} else if err != nil {
		t.Skip(err)
	}
}

func TestAlertsInVirtualTime(t *testing.T) {
	need(t, "promtool")
	t.Parallel()
	const cases = "testdata/alerts.yml"
	_, _ = readFile(t, rulesFile), readFile(t, cases) // so that go test notices a change
	if out, err := exec.Command("promtool", "test", "rules", cases).CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}

// prometheus is a server with two copies of the rules. One is as shipped. The other fires without
// its delays, and has names that begin with Now.
type prometheus struct {
	*site
	address string
}

func startPrometheus(s *site, targets []string) prometheus {
	rules := readFile(s.T, rulesFile)
	undelayed := regexp.MustCompile(`(?m)^ *(keep_firing_)?for: .*\n`).ReplaceAllString(rules, "")
	for name, text := range map[string]string{
		"shipped.yml": rules,
		"now.yml":     strings.ReplaceAll(undelayed, "Maelraft", "Now"),
		"prometheus.yml": `
global: {scrape_interval: 500ms, evaluation_interval: 200ms}
rule_files: [shipped.yml, now.yml]
scrape_configs:
  - job_name: store
    static_configs: [{targets: [` + strings.Join(targets, ", ") + `]}]`,
	} {
		s.Must(os.WriteFile(s.path(name), []byte(text), 0o600))
	}
	p := prometheus{s, s.Rig.Address()}
	s.start("prometheus", []string{
		"prometheus", "--config.file=prometheus.yml", "--storage.tsdb.path=series",
		"--web.listen-address=" + p.address,
	})
	return p
}

// await waits until a query returns the series in want, each as its alertname and its peer.
func (p prometheus) await(query string, want ...string) {
	p.Helper()
	p.Must(rig.Until(func() error {
		got, err := p.query(query)
		if err == nil && !slices.Equal(got, want) {
			err = fmt.Errorf("%s returns %q, want %q", query, got, want)
		}
		return err
	}))
}

func (p prometheus) query(query string) (series []string, err error) {
	form := url.Values{"query": {query}}
	response, err := http.PostForm("http://"+p.address+"/api/v1/query", form)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("%s: %s", query, response.Status)
	}
	var reply struct {
		Data struct {
			Result []struct {
				Metric struct{ Alertname, Peer string }
			}
		}
	}
	err = json.NewDecoder(response.Body).Decode(&reply)
	for _, r := range reply.Data.Result {
		series = append(series, strings.TrimSpace(r.Metric.Alertname+" "+r.Metric.Peer))
	}
	slices.Sort(series)
	return series, err
}

func TestAlertsOfARealCluster(t *testing.T) {
	need(t, "prometheus")
	s := newSite(t)
	nodes := s.Rig.NewCluster(rig.Config{Program: s.bin, DataDir: "data"}, "n1", "n2", "n3")
	_, err := s.Rig.Run(s.bin, "certs", "certs", nodes.Peers())
	s.Must(err)
	var targets []string
	for _, n := range nodes {
		targets = append(targets, s.Rig.Address())
		n.Flags = append(n.Flags, "--tls=certs", "--metrics-addr="+targets[len(targets)-1])
	}
	p := startPrometheus(s, targets)
	s.Must(nodes.Start())

	const firing = `ALERTS{alertstate="firing"}`
	awaitHealth := func() {
		s.Must(s.Rig.Retry(s.bin, "status", "--tls", "certs", nodes[0].Address))
		p.await("maelraft_raft_voter_up == 1", "n1", "n2", "n3")
		p.await("ALERTS") // not even a pending one
	}
	awaitHealth()
	s.Must(s.client().Write(nodes[0].Address, map[string]string{"counted": "request"}))
	metricName := regexp.MustCompile(`maelraft_\w+`)
	for _, metric := range metricName.FindAllString(readFile(t, rulesFile), -1) {
		p.await("group("+metric+")", "")
	}

	for _, n := range nodes {
		s.Must(n.Stop())
		pending := `ALERTS{alertname="MaelraftVoterDown",peer="` + n.Name + `"}`
		p.await(pending, "MaelraftVoterDown "+n.Name)
		s.Must(n.Start())
		awaitHealth()
	}
	p.await(`count_over_time(ALERTS{alertname=~"Maelraft.*",alertstate="firing"}[1h])`)

	nodes[2].Kill()
	p.await(firing, "NowNoFailureToSpare n3", "NowVoterDown n3")
	nodes[1].Kill()
	p.await(firing, "NowNoLeader", "NowVoterDown n2", "NowVoterDown n3")
	nodes[0].Kill()
	p.await(firing, "NowNoLeader")
}
