package uniqueids_test

import (
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/cluster/load"
	"maelraft/internal/bench/workload"
	"maelraft/internal/bench/workload/benchtest"
	"maelraft/internal/bench/workload/uniqueids"
	"maelraft/internal/testkit/short"
)

// maker builds an id from the node's name and the number of ids since the node started.
type maker func(node string, count int) any

// correct needs no coordination and no storage, because a node never starts twice in one
// nanosecond.
func correct(node string, count int) any {
	return fmt.Sprintf("%s-%d-%d", node, time.Now().UnixNano(), count)
}

// node counts the ids that it has made.
type node struct {
	name   string
	makeID maker
	mu     sync.Mutex
	count  int
}

func (m maker) start(p *benchtest.Peer) benchtest.Process { return &node{name: p.Name, makeID: m} }

func (n *node) Answer(string, []byte) (workload.Fields, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.count++
	return workload.Fields{"id": n.makeID(n.name, n.count)}, nil
}

func (n *node) Receive(string, any) {}

func create([]string) workload.Workload { return uniqueids.New() }

func judge(t *testing.T, m maker, seed uint64, quirks bool) checker.Result {
	t.Helper()
	faults := benchtest.Weather{Partition: 200 * time.Millisecond, Kill: 200 * time.Millisecond}
	return benchtest.Judge(t, benchtest.NewCluster(3, faults, m.start), create, load.Options{
		Workload: "unique-ids", Seed: seed, Operations: 200, Threads: 6, Gap: 5 * time.Millisecond,
		Patience: 50 * time.Millisecond, Quirks: quirks,
	})
}

func TestCorrectNodesAreValid(t *testing.T) {
	for seed := range benchtest.Seeds(short.Runs[uint64](100)) {
		r := judge(t, correct, seed, false)
		if r.Official.Verdict != checker.Valid || r.Strict.Verdict != checker.Valid {
			t.Fatalf("seed %d: %+v", seed, r)
		}
	}
}

// Ids may be objects, but Maelstrom cannot compare those to find the smallest.
func TestObjectsAreIDs(t *testing.T) {
	object := func(node string, count int) any { return map[string]any{"id": correct(node, count)} }
	r := judge(t, object, 7, false)
	if r.Official.Verdict != checker.Unknown || r.Strict.Verdict != checker.Valid {
		t.Errorf("%+v", r)
	}
	if !strings.Contains(fmt.Sprint(r.Official.Doubts), "cannot order ids that are objects") {
		t.Errorf("the cause is %q", r.Official.Doubts)
	}
}

// Both checks find each defect in every run, and the description mentions a kill between the
// requests.
func TestDefectsAreReported(t *testing.T) {
	for _, test := range []struct {
		name   string
		makeID maker
		says   string
	}{
		{"each node counts", func(_ string, count int) any { return count }, ""},
		{"the time in ms", func(string, int) any { return time.Now().UnixMilli() / 20 }, ""},
		{"a count that starts anew", func(node string, count int) any { return fmt.Sprint(node, count) }, "killed"},
	} {
		t.Run(test.name, func(t *testing.T) {
			for seed := range benchtest.Seeds(short.Runs[uint64](20)) {
				r := judge(t, test.makeID, seed, false)
				if r.Strict.Counts[uniqueids.Duplicate] == 0 || r.Official.Verdict != checker.Invalid ||
					!strings.Contains(fmt.Sprint(r.Strict.Anomalies), test.says) {
					t.Errorf("seed %d: %+v", seed, r)
				}
			}
		})
	}
}

// Maelstrom accepts null as an id, as long as it occurs only once.
func TestNullIDIsMalformed(t *testing.T) {
	for _, quirks := range []bool{true, false} {
		var said atomic.Bool
		null := func(node string, count int) any {
			if !said.Swap(true) {
				return nil
			}
			return correct(node, count)
		}
		r := judge(t, null, 7, quirks)
		if r.Strict.Counts[checker.MalformedReply] == 0 || quirks && r.Official.Verdict != checker.Valid {
			t.Errorf("quirks %v: %+v", quirks, r)
		}
	}
}

// Ids are compared as JSON values, not as text or as floating-point numbers. Maelstrom rounds
// those that have a fraction.
func TestIDsAreCompared(t *testing.T) {
	for _, test := range []struct {
		a, b            string
		equal, official bool
	}{
		{`{"a":1,"b":2}`, `{"b":2, "a":1}`, true, false},
		{`"a"`, `"\u0061"`, true, true},
		{`1`, `"1"`, false, false},
		{`9007199254740992`, `9007199254740993`, false, false},
		{`1`, `1.0`, false, false},
		{`1735000000.000000001`, `1735000000.000000002`, false, true},
	} {
		file := `{"workload":"unique-ids","nodes":["n0"]}` + "\n"
		for i, id := range []string{test.a, test.b} {
			file += fmt.Sprintf(`{"index":%d,"process":0,"type":"invoke","f":"generate","value":null}`+"\n", 2*i)
			file += fmt.Sprintf(`{"index":%d,"process":0,"type":"ok","f":"generate","value":%s}`+"\n", 2*i+1, id)
		}
		r := benchtest.Read(t, strings.NewReader(file), create)
		if found := r.Strict.Verdict == checker.Invalid; found != test.equal {
			t.Errorf("%s and %s: %+v", test.a, test.b, r.Strict)
		}
		if found := r.Official.Verdict == checker.Invalid; found != test.official {
			t.Errorf("%s and %s, for Maelstrom: %+v", test.a, test.b, r.Official)
		}
	}
}

// A request that is in progress during a kill may reach the next run of its node.
func TestDuplicateNamesAKillBetweenItsRequests(t *testing.T) {
	t.Parallel()
	lines := map[rune]string{
		'a': `{"process":0,"node":"n0","type":"invoke","f":"generate","value":null}`,
		'A': `{"process":0,"node":"n0","type":"ok","f":"generate","value":1}`,
		'b': `{"process":1,"node":"n0","type":"invoke","f":"generate","value":null}`,
		'B': `{"process":1,"node":"n0","type":"ok","f":"generate","value":1}`,
		'k': `{"process":"nemesis","type":"info","f":"start-kill","value":{"nodes":["n0"]}}`,
	}
	for events, want := range map[string]bool{
		"aAkbB": true, "aAbkB": true, "akbBA": true, "abBkA": false, "abkAB": false, "kaAbB": false,
	} {
		file := `{"workload":"unique-ids","nodes":["n0"]}` + "\n"
		for _, event := range events {
			file += lines[event] + "\n"
		}
		story := benchtest.Read(t, strings.NewReader(file), create).Strict.Anomalies[0].Story
		if strings.HasSuffix(story[1], "after it had been killed") != want {
			t.Errorf("%s: %q", events, story)
		}
	}
}
