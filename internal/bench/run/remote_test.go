package run

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/cluster/network"
	"maelraft/internal/bench/faults"
	"maelraft/internal/bench/options"
	"maelraft/internal/bench/options/spec"
	"maelraft/internal/bench/store"
)

// fakeCluster simulates the nodes n1, n2, ... of a running cluster, which share one store.
type fakeCluster struct {
	mu      sync.Mutex
	values  map[string]string
	asked   int               // requests so far; each node reports two messages per request
	most    int               // if not 0, the nodes disconnect after this many requests
	faults  chan string       // fault requests that the nodes received
	left    map[string]string // faults that were active before the test
	refuses bool              // the nodes inject no fault
	hangs   string            // a node that answers no request to inject a fault
}

func (m *fakeCluster) start(t *testing.T, n int) (addresses []string) {
	m.values = map[string]string{}
	for i := range n {
		name := fmt.Sprintf("n%d", i+1)
		mux := http.NewServeMux()
		mux.HandleFunc("GET /status", func(w http.ResponseWriter, _ *http.Request) {
			fmt.Fprintf(w, `{"cluster":"test","node":%q}`, name)
		})
		mux.HandleFunc("GET /faults", func(w http.ResponseWriter, _ *http.Request) {
			fmt.Fprint(w, cmp.Or(m.left[name], "{}"))
		})
		mux.HandleFunc("GET /metrics", func(w http.ResponseWriter, _ *http.Request) {
			m.mu.Lock()
			defer m.mu.Unlock()
			fmt.Fprintf(w, "# TYPE maelraft_messages_sent_total counter\n"+
				"maelraft_messages_sent_total{type=\"gossip\"} %d\n", 1000+2*m.asked)
		})
		mux.HandleFunc("POST /faults", func(w http.ResponseWriter, r *http.Request) {
			text, _ := io.ReadAll(r.Body)
			if name == m.hangs && string(text) != "{}" {
				<-r.Context().Done()
				return
			}
			if m.refuses {
				if string(text) != "{}" {
					w.WriteHeader(http.StatusForbidden)
					text = []byte(`{"text":"faults are off"}`)
				}
				w.Write(text)
				return
			}
			m.faults <- name + " " + string(text)
			fmt.Fprint(w, "{}")
		})
		mux.HandleFunc("GET /stream", m.handleStream)
		s := httptest.NewServer(mux)
		t.Cleanup(s.Close)
		addresses = append(addresses, s.URL)
	}
	return addresses
}

// describe starts some nodes, and returns a short test of them with further flags.
func (m *fakeCluster) describe(t *testing.T, nodes int, more options.Flags) spec.Test {
	flags := options.Default().With(options.Flags{
		Cluster: m.start(t, nodes), Store: t.TempDir(), Rate: 300, TimeLimit: 0.3, Seed: 7,
		WatchLeader: options.WatchOff,
	})
	test, err := options.Request{Flags: flags.With(more)}.Resolve()
	if err != nil {
		t.Fatal(err)
	}
	return test
}

// connect starts two nodes, and returns the bench's handle on them.
func (m *fakeCluster) connect(t *testing.T, nemesis string) *remote {
	test := m.describe(t, 2, options.Flags{Nemesis: nemesis})
	return &remote{nodes: test.Nodes.Cluster, renewal: faultRenewal}
}

// handleStream answers requests until the client disconnects.
func (m *fakeCluster) handleStream(w http.ResponseWriter, _ *http.Request) {
	conn, buffered, err := http.NewResponseController(w).Hijack()
	if err != nil {
		return
	}
	defer conn.Close()
	fmt.Fprint(conn, "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: maelstrom\r\n\r\n")
	requests := json.NewDecoder(buffered)
	for {
		var r fakeRequest
		if requests.Decode(&r) != nil {
			return
		}
		answer := m.answer(r)
		if answer == "" {
			return
		}
		fmt.Fprintf(conn, `{"in_reply_to":%d,%s`+"\n", r.ID, strings.TrimPrefix(answer, "{"))
	}
}

// fakeRequest is a lin-kv request of any type.
type fakeRequest struct {
	Type                 string
	ID                   int64 `json:"msg_id"`
	Key, Value, From, To json.RawMessage
}

func (m *fakeCluster) answer(r fakeRequest) string {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.asked++
	key := string(r.Key)
	value, exists := m.values[key]
	switch {
	case m.most > 0 && m.asked > m.most:
		return ""
	case r.Type == "write":
		m.values[key] = string(r.Value)
	case !exists:
		return `{"type":"error","code":20,"text":"no such key"}`
	case r.Type == "read":
		return `{"type":"read_ok","value":` + value + `}`
	case r.Type == "cas" && string(r.From) != value:
		return `{"type":"error","code":22,"text":"another value"}`
	case r.Type == "cas":
		m.values[key] = string(r.To)
	default:
		return `{"type":"error","code":10,"text":"unknown"}`
	}
	return `{"type":"` + r.Type + `_ok"}`
}

// A running cluster is tested like local nodes, and a second test uses new keys.
func TestRunningCluster(t *testing.T) {
	t.Parallel()
	m := &fakeCluster{}
	test := m.describe(t, 3, options.Flags{FinalReads: true})
	keys := 0
	for range 2 {
		r, err := Test(t.Context(), test, io.Discard)
		named := r.Options.(options.Flags).Nodes
		// Check only the checker's verdict: on a busy machine, some function may never succeed.
		if err != nil || r.Checked.Strict.Verdict != checker.Valid || r.Finals.Served == 0 ||
			named[2] != "n3" {
			t.Errorf("%s, %v: %v", r.Verdict, err, r.Reasons)
		}
		if f := r.Figures; f.Messages.Uncounted || f.Messages.ServersByType["gossip"] != 6*f.Operations.Total {
			t.Errorf("%d operations, and messages %+v", f.Operations.Total, f.Messages)
		}
		if len(m.values) == keys {
			t.Error("no new keys")
		}
		keys = len(m.values)
	}
}

// A test is invalid if the whole cluster stops answering, even if all earlier replies were correct.
func TestRunningClusterStopsAnswering(t *testing.T) {
	t.Parallel()
	m := &fakeCluster{most: 20}
	test := m.describe(t, 3, options.Flags{})
	test.Load.ReplyTimeout = 10 * time.Millisecond
	r, err := Test(t.Context(), test, io.Discard)
	if err != nil || r.Verdict != checker.Invalid ||
		!strings.Contains(strings.Join(r.Reasons, "\n"), "no node served anything") {
		t.Errorf("%s, %v: %v", r.Verdict, err, r.Reasons)
	}
}

// The bench sends faults to the remote nodes and clears them at the end.
func TestFaultsOfARunningCluster(t *testing.T) {
	t.Parallel()
	m := &fakeCluster{faults: make(chan string, 100)}
	r := m.connect(t, faults.Partition)
	r.missed = func(string, time.Time, error) {} // a busy machine may miss a renewal
	r.renewal = 50 * time.Millisecond
	end := r.start(nil, func(why string) { t.Error(why) })
	r.SetWeather(network.Weather{Grudge: network.OneWay([]string{"n1"}, []string{"n2"})})
	// The bench must renew the faults, or they would expire.
	for times := 0; times < 3; {
		if <-m.faults == `n2 {"from":{"n1":{"loss":1}},"for_ms":10000}` {
			times++
		}
	}
	end()
	if last := m.lastFaults(); last["n1"] != "{}" || last["n2"] != "{}" {
		t.Errorf("last fault requests: %v, want empty ones", last)
	}
}

// The bench warns about faults that were active before the test.
func TestWarnsAboutExistingFaults(t *testing.T) {
	t.Parallel()
	m := &fakeCluster{left: map[string]string{"n2": `{"cut":["n1"]}`}}
	r := m.connect(t, faults.None)
	var said []string
	r.start(nil, func(why string) { said = append(said, why) })()
	if len(said) != 1 || !strings.Contains(said[0], `n2 has faults from before this test: {"cut":["n1"]}`) {
		t.Errorf("said %q", said)
	}
}

// lastFaults returns the last faults that each node was sent.
func (m *fakeCluster) lastFaults() map[string]string {
	last := map[string]string{}
	for len(m.faults) > 0 {
		node, faults, _ := strings.Cut(<-m.faults, " ")
		last[node] = faults
	}
	return last
}

func TestExistingFaultsHoldThroughoutATest(t *testing.T) {
	t.Parallel()
	const (
		own      = `{"from":{"n1":{"loss":0.5,"delay_ms":40}},"to":{"n1":{"delay_ms":7}}}`
		combined = `{"from":{"n1":{"loss":0.75,"delay_ms":50}},"to":{"n1":{"delay_ms":7}},` +
			`"for_ms":10000}`
	)
	m := &fakeCluster{faults: make(chan string, 100), left: map[string]string{"n2": own}}
	r := m.connect(t, faults.Partition)
	r.injects, r.missed = true, func(string, time.Time, error) {}
	var said []string
	end := r.start(nil, func(why string) { said = append(said, why) })
	r.SetWeather(network.Weather{Links: map[[2]string]network.LinkFault{
		{"n1", "n2"}: {LossShare: 0.5, SlowBy: 10 * time.Millisecond},
	}})
	for got := ""; got != "n2 "+combined; {
		if got = <-m.faults; got != "n1 {}" && got != "n2 "+combined {
			t.Fatalf("a node was sent %s", got)
		}
	}
	end()
	if last := m.lastFaults(); last["n2"] != own {
		t.Errorf("n2 is left with %s", last["n2"])
	}
	if len(said) != 1 || !strings.Contains(said[0], own+"; the test keeps them") {
		t.Errorf("said %q", said)
	}
}

// Faults with a time limit may be those of a bench that was killed.
func TestExpiringFaultsEndBeforeATest(t *testing.T) {
	t.Parallel()
	m := &fakeCluster{
		faults: make(chan string, 100),
		left:   map[string]string{"n2": `{"cut":["n1"],"for_ms":10000}`},
	}
	r := m.connect(t, faults.Partition)
	r.injects = true
	said := ""
	r.start(nil, func(why string) { said += why })()
	if last := m.lastFaults(); last["n2"] != "{}" || !strings.Contains(said, "has ended them") {
		t.Errorf("n2 is left with %q; said %q", last["n2"], said)
	}
}

// Together, the existing cut and the planned one leave no majority.
func TestExistingFaultsCountInTheFigures(t *testing.T) {
	t.Parallel()
	plan := filepath.Join(t.TempDir(), "plan.txt")
	if err := os.WriteFile(plan, []byte("0s end partition n1"), 0o644); err != nil {
		t.Fatal(err)
	}
	for _, own := range []string{
		`{"cut":["n3"]}`, `{"from":{"n3":{"loss":1}}}`, `{"to":{"n3":{"loss":1}}}`,
	} {
		m := &fakeCluster{faults: make(chan string, 100), left: map[string]string{"n2": own}}
		r, err := Test(t.Context(), m.describe(t, 3, options.Flags{NemesisPlan: plan}), io.Discard)
		if err != nil || r.Faults.Allowed != 0 || r.Faults.NoMajority == 0 {
			t.Errorf("%s: %+v, %v", own, r.Faults, err)
		}
	}
}

// The history says that a node has not injected a fault.
func TestMissedFaultIsRecorded(t *testing.T) {
	t.Parallel()
	m := &fakeCluster{refuses: true}
	test := m.describe(t, 3,
		options.Flags{TimeLimit: 30, Nemesis: "partition", NemesisInterval: 0.2})
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	r, err := Test(ctx, test, onText{"has not injected a fault: faults are off", stop})
	text, _ := os.ReadFile(filepath.Join(r.Store, store.HistoryFile))
	if err != nil || !strings.Contains(string(text), missedFaultNote) {
		t.Errorf("the history has no note: %v", err)
	}
}

// onText is a writer that calls a function when it gets a text.
type onText struct {
	text string
	call func()
}

func (w onText) Write(line []byte) (int, error) {
	if strings.Contains(string(line), w.text) {
		w.call()
	}
	return len(line), nil
}

func TestHungNodeDelaysNoOtherFaults(t *testing.T) {
	t.Parallel()
	m := &fakeCluster{faults: make(chan string, 100), hangs: "n1"}
	r := m.connect(t, faults.None)
	var gaveUp atomic.Bool
	r.renewal, r.missed = time.Hour, func(string, time.Time, error) { gaveUp.Store(true) }
	defer r.start(nil, func(why string) { t.Error(why) })()
	for range 3 {
		r.SetWeather(network.Weather{Loss: true})
		if got := <-m.faults; !strings.HasPrefix(got, `n2 {"from"`) || gaveUp.Load() {
			t.Fatalf("got %s; after the timeout of n1: %v", got, gaveUp.Load())
		}
	}
}
