package counter_test

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"sync"
	"testing"
	"time"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/checker/counters"
	"maelraft/internal/bench/cluster/load"
	"maelraft/internal/bench/workload"
	"maelraft/internal/bench/workload/benchtest"
	"maelraft/internal/bench/workload/counter"
	"maelraft/internal/testkit/short"
)

// gossiper is a CRDT counter. It counts its own increments and decrements separately, and
// periodically sends all known counts to its peers.
type gossiper struct {
	mu       sync.Mutex
	self     string
	up, down map[string]int // by node
	gossipDefects
}

// gossipDefects holds typical bugs of a gossiping counter.
type gossipDefects struct {
	signed bool // increments and decrements share one count, merged by maximum
	addsUp bool // a peer's count is added instead of merged
}

func (s gossipDefects) start(p *benchtest.Peer) benchtest.Process {
	g := &gossiper{self: p.Name, up: map[string]int{}, down: map[string]int{}, gossipDefects: s}
	pause := 200 * time.Millisecond
	if s.addsUp {
		pause = 2 * time.Second // otherwise the sums would overflow
	}
	p.Every(pause, func() {
		for _, other := range p.Others {
			p.Send(other, g.known())
		}
	})
	return g
}

// counts holds the increments and the decrements, by node.
type counts [2]map[string]int

func (g *gossiper) known() counts {
	g.mu.Lock()
	defer g.mu.Unlock()
	return counts{maps.Clone(g.up), maps.Clone(g.down)}
}

func (g *gossiper) Answer(kind string, body []byte) (workload.Fields, error) {
	var b struct{ Delta int }
	if err := json.Unmarshal(body, &b); err != nil {
		return nil, err
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if kind == "read" {
		sum := 0
		for node := range g.up {
			sum += g.up[node] - g.down[node]
		}
		return workload.Fields{"value": sum}, nil
	}
	if b.Delta < 0 && !g.signed {
		g.down[g.self] -= b.Delta
		b.Delta = 0
	}
	g.up[g.self] += b.Delta
	return nil, nil
}

func (g *gossiper) Receive(from string, message any) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for i, known := range []map[string]int{g.up, g.down} {
		for node, n := range message.(counts)[i] {
			if g.addsUp && node == from {
				known[node] += n
			} else {
				known[node] = max(known[node], n)
			}
		}
	}
}

// storeNode keeps the sum in seq-kv. A correct one updates it with cas, and writes a fresh value
// before each read, because seq-kv may otherwise return a stale one.
type storeNode struct {
	*benchtest.Peer
	storeDefects

	mu    sync.Mutex
	after int // the sum after the last add here
}

// storeDefects holds typical bugs of a counter that is kept in a store.
type storeDefects struct {
	writes  bool // the new sum is written without cas
	retries bool // a slow add is repeated
	caches  bool // reads give the sum after the last add here
	trusts  bool // reads from seq-kv are assumed to be current
}

func (c storeDefects) start(p *benchtest.Peer) benchtest.Process {
	return &storeNode{Peer: p, storeDefects: c}
}

func (k *storeNode) Receive(string, any) {}

func (k *storeNode) Answer(kind string, body []byte) (workload.Fields, error) {
	var b struct{ Delta int }
	if err := json.Unmarshal(body, &b); err != nil {
		return nil, err
	}
	if kind == "read" {
		return workload.Fields{"value": k.read()}, nil
	}
	for {
		sum, begun := k.latest(), time.Now()
		if k.writes {
			return nil, k.Ask("seq-kv", workload.Fields{"type": "write", "key": "sum", "value": sum + b.Delta}, &b)
		}
		err := k.Ask("seq-kv", workload.Fields{
			"type": "cas", "key": "sum", "from": sum, "to": sum + b.Delta, "create_if_not_exists": true,
		}, &b)
		if k.retries && time.Since(begun) > 30*time.Millisecond {
			continue
		}
		if err == nil {
			k.mu.Lock()
			defer k.mu.Unlock()
			k.after = sum + b.Delta
			return nil, nil
		}
	}
}

func (k *storeNode) read() int {
	k.mu.Lock()
	after := k.after
	k.mu.Unlock()
	if k.caches {
		return after
	}
	if !k.trusts {
		// The timestamp is a fresh value, even after a restart.
		mark := workload.Fields{"type": "write", "key": k.Name, "value": time.Now().UnixNano()}
		_ = k.Ask("seq-kv", mark, &struct{}{}) // a write never fails
	}
	return k.latest()
}

// latest reads the sum from seq-kv. A missing key counts as 0.
func (k *storeNode) latest() int {
	var b struct{ Value int }
	_ = k.Ask("seq-kv", workload.Fields{"type": "read", "key": "sum"}, &b)
	return b.Value
}

var (
	noFaults  = benchtest.Weather{Delay: 10 * time.Millisecond}
	faulty    = benchtest.Weather{Delay: 30 * time.Millisecond, Partition: 500 * time.Millisecond, Duplicate: true}
	withKills = benchtest.Weather{Delay: 10 * time.Millisecond, Partition: 500 * time.Millisecond, Kill: time.Second}
)

func judge(
	t *testing.T, falls bool, program benchtest.Program, w benchtest.Weather, seed uint64,
) checker.Result {
	t.Helper()
	create := func([]string) workload.Workload { return counter.New(falls) }
	return benchtest.Judge(t, benchtest.NewCluster(3, w, program), create, load.Options{
		Workload: "counter", Seed: seed, Operations: 150, Threads: 3, Gap: 30 * time.Millisecond,
		Patience: time.Second, Settle: 10 * time.Second,
	})
}

func TestCorrectNodesAreValid(t *testing.T) {
	for name, test := range map[string]struct {
		program benchtest.Program
		faults  benchtest.Weather
	}{
		"gossip": {gossipDefects{}.start, faulty}, "seq-kv": {storeDefects{}.start, withKills},
	} {
		for seed := range benchtest.Seeds(short.Runs[uint64](100)) {
			r := judge(t, seed%2 == 0, test.program, test.faults, seed)
			if r.Official.Verdict != checker.Valid || r.Strict.Verdict != checker.Valid {
				t.Fatalf("%s, seed %d: %+v", name, seed, r)
			}
		}
	}
}

// Both checks find each defect in every run.
func TestDefectsAreReported(t *testing.T) {
	for _, test := range []struct {
		name    string
		falls   bool
		program benchtest.Program
		want    string
	}{
		{"a write without cas", false, storeDefects{writes: true}.start, counters.Lost},
		{"an add done again", false, storeDefects{retries: true}.start, counters.Twice},
		{"signed sums", true, gossipDefects{signed: true}.start, counters.WrongSum},
		{"replicas added up", false, gossipDefects{addsUp: true}.start, counters.Twice},
		{"replicas added up all the time", false, gossipDefects{addsUp: true}.start, counters.OutOfReach},
	} {
		t.Run(test.name, func(t *testing.T) {
			for seed := range benchtest.Seeds(short.Runs[uint64](20)) {
				r := judge(t, test.falls, test.program, noFaults, seed)
				if r.Strict.Counts[test.want] == 0 || r.Strict.Verdict != checker.Invalid {
					t.Errorf("seed %d: the strict check finds %v", seed, r.Strict.Counts)
				}
				if r.Official.Verdict != checker.Invalid {
					t.Errorf("seed %d, official: %s", seed, r.Official.Verdict)
				}
			}
		})
	}
}

// A stale final read may return the correct sum by luck. When it does not, the strict check reports
// the loss, and also a disagreement unless all nodes are equally stale.
func TestStaleFinalReadsAreReported(t *testing.T) {
	for name, c := range map[string]storeDefects{"a cache": {caches: true}, "seq-kv's past": {trusts: true}} {
		runs, shown := 0, 0
		for seed := range benchtest.Seeds(short.Runs[uint64](20)) {
			r := judge(t, false, c.start, noFaults, seed)
			runs++
			stale := r.Official.Counts[counters.WrongSum]
			if stale > 0 {
				shown++
			}
			disagree := r.Strict.Counts[counters.Disagree] > 0
			if r.Strict.Counts[counters.Lost] != stale || stale < 3 && disagree != (stale > 0) {
				t.Errorf("%s, seed %d: %d late nodes, but strictly %v", name, seed, stale, r.Strict.Counts)
			}
		}
		if shown < runs/4 {
			t.Errorf("%s showed in %d of %d runs", name, shown, runs)
		}
	}
}

// Maelstrom's seq-kv can move a node that has not written for a long time back to an older state,
// so that its counter decreases through no fault of its own. The bench's seq-kv does so only with
// quirks.
func TestCounterFallsOnlyWithQuirksOfSeqKV(t *testing.T) {
	fell := map[bool]int{} // with and without quirks
	for seed := range short.Runs[uint64](3) {
		for _, quirks := range []bool{false, true} {
			w := benchtest.Weather{Delay: time.Millisecond, Quirks: quirks}
			// With this many nodes, each one writes rarely.
			cluster := benchtest.NewCluster(80, w, storeDefects{trusts: true}.start)
			r := benchtest.Judge(t, cluster, create, load.Options{
				Workload: "g-counter", Seed: seed, Operations: 1000, Threads: 80, Gap: 10 * time.Millisecond,
				Patience: time.Second, Settle: 10 * time.Second,
			})
			fell[quirks] += r.Strict.Counts[counters.Fell]
		}
	}
	if fell[false] > 0 || fell[true] == 0 {
		t.Errorf("counters fell %d times, with quirks %d times", fell[false], fell[true])
	}
}

// Maelstrom accepts null for an empty list, but not for a number.
func TestNullValueIsMalformed(t *testing.T) {
	t.Parallel()
	null := func(context.Context, []byte) ([]byte, error) {
		return []byte(`{"type":"read_ok","in_reply_to":1,"value":null}`), nil
	}
	for _, lenient := range []bool{false, true} {
		client := workload.NewClient("n0", null)
		client.Lenient = lenient
		bad := (*workload.Malformed)(nil)
		if err := (&counter.Read{}).Invoke(t.Context(), client); !errors.As(err, &bad) {
			t.Errorf("lenient %v: %v", lenient, err)
		}
	}
}
