package broadcast_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/checker/sets"
	"maelraft/internal/bench/cluster/load"
	"maelraft/internal/bench/workload"
	"maelraft/internal/bench/workload/benchtest"
	"maelraft/internal/testkit/short"
)

// node forwards new messages at once, and periodically resends all its messages.
type node struct {
	*benchtest.Peer
	defects

	mu        sync.Mutex
	has       []int
	neighbors []string
	rebuilt   time.Time // when its topology change completes
}

// defects are typical bugs of a node.
type defects struct {
	once      bool // a message is never resent
	keeps     bool // only messages from clients are forwarded
	storesAll bool // duplicates are stored
	echoes    bool // duplicates are forwarded
	sentinel  bool // the store begins with -1
	saysNull  bool // an empty store is null, as a nil slice is in Go
	rebuilds  bool // messages during a topology change are acknowledged and dropped
}

func (d defects) start(p *benchtest.Peer) benchtest.Process {
	n := &node{Peer: p, defects: d}
	if !d.saysNull {
		n.has = []int{}
	}
	if d.sentinel {
		n.has = []int{-1}
	}
	if !d.once {
		p.Every(200*time.Millisecond, func() { n.gossip(n.all()) })
	}
	return n
}

func (n *node) Answer(kind string, body []byte) (workload.Fields, error) {
	switch kind {
	case "topology":
		var b struct{ Topology map[string][]string }
		err := json.Unmarshal(body, &b)
		n.neighbors, n.rebuilt = b.Topology[n.Name], time.Now().Add(time.Second)
		return nil, err
	case "broadcast":
		var b struct{ Message int }
		err := json.Unmarshal(body, &b)
		if !n.rebuilds || time.Now().After(n.rebuilt) {
			n.store(b.Message, true)
		}
		return nil, err
	}
	return workload.Fields{"messages": n.all()}, nil
}

func (n *node) Receive(_ string, messages any) {
	for _, m := range messages.([]int) {
		n.store(m, !n.keeps)
	}
}

func (n *node) store(message int, passOn bool) {
	n.mu.Lock()
	known := slices.Contains(n.has, message)
	if !known || n.storesAll {
		n.has = append(n.has, message)
	}
	n.mu.Unlock()
	if passOn && (!known || n.echoes) {
		n.gossip([]int{message})
	}
}

func (n *node) gossip(messages []int) {
	for _, neighbor := range n.neighbors {
		n.Send(neighbor, messages)
	}
}

func (n *node) all() []int {
	n.mu.Lock()
	defer n.mu.Unlock()
	return slices.Clone(n.has)
}

var (
	noFaults = benchtest.Weather{Delay: 10 * time.Millisecond}
	slow     = benchtest.Weather{Delay: time.Second}
	faulty   = benchtest.Weather{Delay: 50 * time.Millisecond, Partition: 500 * time.Millisecond, Duplicate: true}
)

var options = load.Options{
	Workload: "broadcast", Operations: 150, Threads: 5, Gap: 20 * time.Millisecond,
	Patience: time.Second, Settle: 10 * time.Second,
}

func judge(t *testing.T, d defects, w benchtest.Weather, o load.Options, seed uint64) checker.Result {
	t.Helper()
	o.Seed = seed
	return benchtest.Judge(t, benchtest.NewCluster(o.Threads, w, d.start), create, o)
}

func TestCorrectNodesAreValid(t *testing.T) {
	for seed := range benchtest.Seeds(short.Runs[uint64](100)) {
		r := judge(t, defects{}, faulty, options, seed)
		if r.Official.Verdict != checker.Valid || r.Strict.Verdict != checker.Valid {
			t.Fatalf("seed %d: %+v", seed, r)
		}
	}
}

func TestNullForAnEmptyListIsValid(t *testing.T) {
	many := options
	many.Threads = 12 // so that some node is read while it is empty
	for _, many.Quirks = range []bool{false, true} {
		for seed := range benchtest.Seeds(short.Runs[uint64](20)) {
			r := judge(t, defects{saysNull: true}, slow, many, seed)
			if r.Official.Verdict != checker.Valid || r.Strict.Verdict != checker.Valid {
				t.Errorf("seed %d, quirks %t: %v", seed, many.Quirks, r.Strict.Counts)
			}
		}
	}
}

// The strict check finds each defect in every run. Maelstrom finds some always, some by luck, and
// some never.
func TestDefectsAreReported(t *testing.T) {
	const byLuck = checker.Verdict("")
	brief := options
	brief.Operations, brief.Threads = 12, 3 // otherwise the flood would drop the last messages
	for _, test := range []struct {
		name     string
		defects  defects
		faults   benchtest.Weather
		options  load.Options
		want     string
		official checker.Verdict
	}{
		{"forwards once", defects{once: true}, faulty, options, sets.Lost, byLuck},
		{"stores duplicates", defects{once: true, storesAll: true}, noFaults, options, sets.Duplicate, checker.Valid},
		{"an endless echo", defects{once: true, echoes: true}, noFaults, brief, checker.Flood, checker.Valid},
		{"a sentinel", defects{sentinel: true}, faulty, options, sets.Phantom, checker.Valid},
		{"a new topology", defects{rebuilds: true}, faulty, options, sets.Lost, checker.Invalid},
	} {
		t.Run(test.name, func(t *testing.T) {
			for seed := range benchtest.Seeds(short.Runs[uint64](20)) {
				r := judge(t, test.defects, test.faults, test.options, seed)
				if r.Strict.Counts[test.want] == 0 || r.Strict.Verdict != checker.Invalid {
					t.Errorf("seed %d: the strict check finds %v", seed, r.Strict.Counts)
				}
				if test.official != byLuck && r.Official.Verdict != test.official {
					t.Errorf("seed %d, official: %s %v", seed, r.Official.Verdict, r.Official.Counts)
				}
			}
		})
	}
}

// Without faults, the description of a lost message names the neighbors instead of blaming the
// network.
func TestNeighborsAreNamed(t *testing.T) {
	r := judge(t, defects{once: true, keeps: true}, noFaults, options, 1)
	for _, a := range r.Strict.Anomalies {
		story := strings.Join(a.Story, "\n")
		if a.Name == sets.Lost &&
			!strings.Contains(story, a.Ops[0].Node+" has these neighbors (--topology grid): n") {
			t.Errorf("%s\n%s", a.Meaning, story)
		}
	}
	if r.Strict.Counts[sets.Lost] == 0 {
		t.Error("nothing was lost")
	}
}

// The description names a node that has the message but sent nothing to a neighbor that lacks it,
// unless the nodes use a topology of their own.
func TestUnusedLinksAreReported(t *testing.T) {
	t.Parallel()
	const events = `{"workload":"broadcast","nodes":["n0","n1","n2","n3"]}
{"process":0,"node":"n0","type":"invoke","f":"topology","value":"line"}
{"process":0,"node":"n0","type":"ok","f":"topology","value":"line"}
{"process":0,"node":"n0","type":"invoke","f":"broadcast","value":7}
{"process":0,"node":"n0","type":"ok","f":"broadcast","value":7}
`
	for talk, want := range map[string]string{
		`{"n0":["n1"],"n1":["n0"]}`:                     "n1 never sent its neighbor n2 anything but replies",
		`{"n0":["n1"],"n1":["n0","n2"]}`:                "n0 has these neighbors (--topology line): n1",
		`{"n0":["n1","n3"],"n1":["n0"]}`:                "n0 has these neighbors (--topology line): n1",
		`{"n0":["n1"],"n1":["n0"],"n2":["n1"],"n3":[]}`: "n1 never sent its neighbor n2 anything but replies",
		`null`: "n0 has these neighbors (--topology line): n1",
	} {
		text := events
		for i, messages := range []string{"[7]", "[7]", "[]", "[]"} {
			for _, kind := range []string{"invoke", "ok"} {
				text += fmt.Sprintf(`{"process":%d,"node":"n%d","type":%q,"f":"read","value":%s,"phase":"final"}`+"\n", i, i, kind, messages)
			}
		}
		text += fmt.Sprintf(`{"process":"nemesis","type":"info","f":"talk","value":%s}`+"\n", talk)
		r := benchtest.Read(t, strings.NewReader(text), create)
		if story := r.Strict.Anomalies[0].Story; story[len(story)-1] != want {
			t.Errorf("%s: %q", talk, story)
		}
	}
}
