package server

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"maelraft/internal/base/sockets"
	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/internal/backend/drops"
	"maelraft/maelstrom/internal/node"
	"maelraft/maelstrom/internal/node/overlay"
	"maelraft/maelstrom/internal/operator/health"
	"maelraft/maelstrom/service"
	"maelraft/maelstrom/transport"
	"maelraft/raft"
	"maelraft/raft/driver"
)

// The rig of alerts_test.go scrapes real nodes in virtual time, and gives the samples to promtool.
// A second between two scrapes counts as a scrape interval there, so a long delay costs little.

const rulesFile = "../../../scripts/prometheus-rules.yml"

// fault is what is wrong with a host.
type fault int32

const (
	noFault fault = iota
	applyHangs
	applyPanics
	diskFails
	diskIsFull
	diskHangs
	programExits
	programIsSilent
)

// host is a machine, which outlives its processes.
type host struct {
	fault   atomic.Int32
	ended   <-chan struct{} // ends a hang
	storage testStorage
	voters  []string
}

func (h *host) has(f fault) bool { return fault(h.fault.Load()) == f }

// hostStorage has the faults of its host.
type hostStorage struct {
	testStorage
	*host
}

func (s hostStorage) Write(u raft.Update) error {
	switch {
	case s.has(diskFails):
		return errors.New("input/output error")
	case s.has(diskIsFull):
		return raft.ErrFull
	case s.has(diskHangs):
		<-s.ended
	}
	return s.testStorage.Write(u)
}

// sizeMachine is a state of a size, which each write sets. It has the faults of its host.
type sizeMachine struct {
	*host
	size int64
}

type sizeOp struct {
	Size  int64
	Code  *int // of the error that the service replies with
	Panic bool // in Reply
}

func (m *sizeMachine) Apply(op sizeOp) sizeOp {
	switch {
	case m.has(applyHangs):
		<-m.ended
	case m.has(applyPanics):
		panic("a bug")
	case op.Size <= m.Limit():
		m.size = op.Size
	}
	return sizeOp{Size: m.size}
}

func (m *sizeMachine) Query(sizeOp) sizeOp    { return sizeOp{Size: m.size} }
func (m *sizeMachine) Snapshot() []byte       { return fmt.Append(nil, m.size) }
func (m *sizeMachine) Restore(b []byte) error { return json.Unmarshal(b, &m.size) }
func (m *sizeMachine) Charged() int64         { return m.size }
func (m *sizeMachine) Limit() int64           { return 100 }

func (h *host) service() (node.Service, error) {
	return node.NewService(service.Service[sizeOp, sizeOp]{
		Name: "size", Ops: map[string]service.Kind{"write": service.Write, "read": service.Read},
		New: func() service.Machine[sizeOp, sizeOp] { return &sizeMachine{host: h} },
		Reply: func(op, result sizeOp) (any, error) {
			switch {
			case op.Panic:
				panic("a bug")
			case op.Code != nil:
				return nil, service.NewError(*op.Code, "the service says no")
			case op != result:
				return nil, service.LimitError("no room")
			}
			return result, nil
		},
	})
}

// own returns the host's Raft node, which adds its metrics to a registry.
func (h *host) own(cfg config) *Own {
	return &Own{Founders: h.voters, Start: func(c backend.Cluster) (backend.Backend, error) {
		if h.voters == nil {
			h.voters = c.Nodes[:cmp.Or(c.Voters, len(c.Nodes))]
		}
		settings := raft.Settings{
			ID: raft.NodeID(c.MemberID()), Seed: uint64(c.ID[1]),
			MinElectionTimeout: 300 * time.Millisecond,
		}
		for _, voter := range h.voters {
			settings.Members = append(settings.Members, raft.NodeID(voter))
		}
		s, err := h.service()
		if err != nil {
			return nil, err
		}
		n, err := overlay.New(node.Config{
			Cluster: c, Service: s, Settings: settings, Storage: hostStorage{h.storage, h},
			Drops: drops.New(cfg.log), Log: cfg.log,
		}, overlay.Options{ClientTimeout: overlay.Exactly(time.Second)})
		if err != nil {
			return nil, err
		}
		n.Start()
		return testNode{n, h.voters}, cfg.registry.Register(n)
	}}
}

// program is a toy with the faults of its host. It returns a request of type error as its reply.
func (h *host) program(ctx context.Context, in io.Reader, out, logs io.Writer) error {
	if h.has(programExits) {
		return errors.New("crashed")
	}
	return toy(ctx, in, lineWriter(func(line []byte) {
		switch {
		case h.has(programExits):
			in.(io.Closer).Close()
		case !h.has(programIsSilent):
			fmt.Fprintf(out, "%s\n", strings.Replace(string(line), "error_ok", "error", 1))
		}
	}), logs)
}

// deployment is the kind of a cluster.
type deployment struct {
	nodes     string
	isProgram bool
	hasTLS    bool
}

// scrapedCluster is a cluster whose metrics are recorded.
type scrapedCluster struct {
	*raftCluster
	deployment
	certs   string
	hosts   map[string]*host
	request string // which each node gets before each scrape; empty in an idle cluster
	scrapes []map[string]string
}

// scrapeCluster runs a function with a new cluster, and returns its scrapes.
func scrapeCluster(t *testing.T, d deployment, run func(*scrapedCluster)) []map[string]string {
	s := &scrapedCluster{deployment: d, hosts: map[string]*host{}}
	inEmptyCluster(t, func(c *raftCluster) {
		ctx, endHangs := context.WithCancel(c.Context())
		defer endHangs()
		s.raftCluster, s.certs = c, c.TempDir()
		for name := range strings.FieldsSeq("n1 n2 n3 n4 n5") {
			s.hosts[name] = &host{ended: ctx.Done(), storage: testStorage{new(driver.MemoryStorage)}}
		}
		names := strings.Fields(d.nodes)
		for _, name := range names {
			if d.hasTLS {
				certify(c.T, s.certs, name+"="+name)
			}
			s.launch(launch{name: name, peers: names})
		}
		s.awaitHealth()
		s.scrape(1)
		run(s)
	})
	return s.scrapes
}

// launch starts a node as Serve does.
func (s *scrapedCluster) launch(l launch) {
	h := s.hosts[l.name]
	if l.disk != nil {
		l.disk.voters = h.voters
	}
	l.change = func(c *config) {
		c.registry, c.metricsListener = prometheus.NewRegistry(), s.network.listen(l.name+":9100")
		c.own = h.own(*c)
		if s.hasTLS {
			c.credentials, c.dial = sockets.NodeCredentials(s.certs, l.name), distant(c.dial, 0)
		}
		if s.isProgram {
			c.services = newServices(*c)
			c.own, c.identity, c.lineage, c.joining = nil, nil, nil, nil
			c.bootstrap, c.awaitsLog = false, false
			c.program, c.node, c.onExit = "toy", h.program, restartProgram
		}
	}
	s.start(l)
}

// inject gives some hosts a fault, and sends the requests that reveal it.
func (s *scrapedCluster) inject(f fault, names string) {
	for name := range strings.FieldsSeq(names) {
		s.hosts[name].fault.Store(int32(f))
	}
	s.fetchAll(":4000", anyWrite)
	time.Sleep(4 * time.Second) // a hang is reported after three
}

// fetchAll sends a GET, or a POST of a body, to each node. It returns the responses by name.
func (s *scrapedCluster) fetchAll(portAndPath, body string) map[string]string {
	client := http.Client{Transport: &http.Transport{
		DisableKeepAlives: true, DisableCompression: true,
		DialContext: func(ctx context.Context, _, address string) (net.Conn, error) {
			return buffer(s.network.dialFrom("client"))(ctx, address)
		},
	}}
	method := http.MethodGet
	if body != "" {
		method = http.MethodPost
	}
	var mu sync.Mutex
	var requests sync.WaitGroup
	pages := map[string]string{}
	for name := range s.processes {
		requests.Go(func() {
			var page []byte
			request, _ := http.NewRequest(method, "http://"+name+portAndPath, strings.NewReader(body))
			if response, err := client.Do(request); err == nil {
				page, _ = io.ReadAll(response.Body)
				response.Body.Close()
			}
			mu.Lock()
			defer mu.Unlock()
			pages[name] = string(page)
		})
	}
	requests.Wait()
	return pages
}

// scrape records the metrics of all nodes several times.
func (s *scrapedCluster) scrape(times int) {
	for range times {
		if s.request != "" {
			s.fetchAll(":4000", s.request)
		}
		time.Sleep(time.Second)
		samples := map[string]string{}
		for name, page := range s.fetchAll(":9100/metrics", "") {
			for line := range strings.SplitSeq(page, "\n") {
				series, value, _ := strings.Cut(line, " ")
				metric, labels, _ := strings.Cut(strings.TrimSuffix(series, "}"), "{")
				if strings.HasPrefix(metric, "maelraft_") {
					samples[fmt.Sprintf("%s{instance=%q,%s}", metric, name, labels)] = value
				}
			}
		}
		s.scrapes = append(s.scrapes, samples)
	}
}

// persist records the present state for longer than the delay of any alert that concerns it. The
// metrics of an idle cluster do not change once it has settled, so that scrape is repeated.
func (s *scrapedCluster) persist() {
	if s.request != "" {
		s.scrape(10)
		return
	}
	time.Sleep(3 * time.Second)
	s.scrape(1)
	s.scrapes = append(s.scrapes, slices.Repeat(s.scrapes[len(s.scrapes)-1:], 21)...)
}

// status returns the output of the command status, given the addresses of the initial nodes.
func (s *scrapedCluster) status() (isHealthy bool, text string) {
	var addresses []string
	for name := range strings.FieldsSeq(s.nodes) {
		addresses = append(addresses, addressOf(name))
	}
	var credentials *sockets.Credentials
	if s.hasTLS {
		credentials = sockets.ClientCredentials(s.certs)
	}
	dial := buffer(s.network.dialFrom("client"))
	remotes, _ := transport.DialRemotes(s.Context(), addresses, credentials, dial) // see their Err
	defer remotes[0].Close()
	var out strings.Builder
	isHealthy, err := health.Write(s.Context(), &out, &out, remotes, false)
	must(s.T, err)
	return isHealthy, out.String()
}

func (s *scrapedCluster) awaitHealth() {
	s.Helper()
	s.eventually("status is healthy", func() bool {
		isHealthy, _ := s.status()
		return isHealthy
	})
}

// recording is the scrapes of one cluster, and the alerts that must fire at some time during them.
type recording struct {
	scrapes []map[string]string
	alerts  string // without the prefix Maelraft
}

// series returns the input for promtool, as far as the rules use it.
func (r recording) series(job, rules string) (all []map[string]string) {
	names := map[string]bool{}
	for _, samples := range r.scrapes {
		for name := range samples {
			metric, _, _ := strings.Cut(name, "{")
			names[name] = strings.Contains(rules, metric)
		}
	}
	maps.DeleteFunc(names, func(_ string, isUsed bool) bool { return !isUsed })
	for name := range names {
		var values []string
		for _, samples := range r.scrapes {
			values = append(values, cmp.Or(samples[name], "stale"))
		}
		all = append(all, map[string]string{
			"series": strings.Replace(name, "{", fmt.Sprintf("{job=%q,", job), 1),
			"values": strings.Join(values, " "),
		})
	}
	return all
}

// checkAlerts evaluates the rules in one Prometheus, in which each recording is a job.
func checkAlerts(t *testing.T, recordings map[string]recording, seconds int) {
	rules, err := filepath.Abs(rulesFile)
	must(t, err)
	text, err := os.ReadFile(rules)
	must(t, err)
	type object = map[string]any
	var input []map[string]string
	var checks []object
	for _, job := range slices.Sorted(maps.Keys(recordings)) {
		r, want := recordings[job], []object{}
		input = append(input, r.series(job, string(text))...)
		for alert := range strings.FieldsSeq(r.alerts) {
			want = append(want, object{"labels": `{alertname="Maelraft` + alert + `"}`, "value": 1})
		}
		checks = append(checks, object{
			"expr": fmt.Sprintf(
				`group by (alertname) (last_over_time(ALERTS{job=%q,alertstate="firing"}[1h]))`, job),
			"eval_time": fmt.Sprintf("%ds", seconds*(len(r.scrapes)-1)), "exp_samples": want,
		})
	}
	interval := fmt.Sprintf("%ds", seconds)
	cases, _ := json.Marshal(object{ // which is also YAML
		"rule_files": []string{rules}, "evaluation_interval": interval,
		"tests": []object{{"interval": interval, "input_series": input, "promql_expr_test": checks}},
	})
	file := filepath.Join(t.TempDir(), "cases.yml")
	must(t, os.WriteFile(file, cases, 0o600))
	if out, err := exec.Command("promtool", "test", "rules", file).CombinedOutput(); err != nil {
		t.Errorf("with a scrape every %s: %v\n%s", interval, err, out)
	}
}
