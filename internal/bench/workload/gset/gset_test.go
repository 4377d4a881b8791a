package gset_test

import (
	"encoding/json"
	"slices"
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

// node keeps a set on disk and periodically sends it to its peers.
type node struct {
	defects
	*disk
}

// disk outlives its node.
type disk struct {
	mu  sync.Mutex
	set []int
}

// defects are typical bugs of a node.
type defects struct {
	deaf     bool // n2 ignores its peers
	list     bool // an element that is added again is stored again
	replaces bool // a larger set from a peer replaces the node's own
	forgets  bool // the set is in memory only
}

func (d defects) cluster(w benchtest.Weather) *benchtest.Cluster {
	disks := map[string]*disk{}
	for _, name := range []string{"n0", "n1", "n2"} {
		disks[name] = &disk{set: []int{}}
	}
	return benchtest.NewCluster(3, w, func(p *benchtest.Peer) benchtest.Process {
		n := &node{d, disks[p.Name]}
		n.deaf = d.deaf && p.Name == "n2"
		if d.forgets {
			n.disk = &disk{set: []int{}}
		}
		p.Every(200*time.Millisecond, func() {
			for _, other := range p.Others {
				p.Send(other, n.all())
			}
		})
		return n
	})
}

func (n *node) Answer(kind string, body []byte) (workload.Fields, error) {
	if kind == "read" {
		return workload.Fields{"value": n.all()}, nil
	}
	var b struct{ Element int }
	err := json.Unmarshal(body, &b)
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.list || !slices.Contains(n.set, b.Element) {
		n.set = append(n.set, b.Element)
	}
	return nil, err
}

func (n *node) Receive(_ string, message any) {
	n.mu.Lock()
	defer n.mu.Unlock()
	theirs := message.([]int)
	switch {
	case n.deaf:
	case n.replaces && len(theirs) > len(n.set):
		n.set = theirs
	case !n.replaces:
		for _, e := range theirs {
			if !slices.Contains(n.set, e) {
				n.set = append(n.set, e)
			}
		}
	}
}

func (n *node) all() []int {
	n.mu.Lock()
	defer n.mu.Unlock()
	return slices.Clone(n.set)
}

var faulty = benchtest.Weather{
	Delay: 30 * time.Millisecond, Partition: 500 * time.Millisecond, Duplicate: true, Kill: 300 * time.Millisecond,
}

func judge(t *testing.T, d defects, seed uint64) checker.Result {
	t.Helper()
	return benchtest.Judge(t, d.cluster(faulty), create, load.Options{
		Workload: "g-set", Seed: seed, Operations: 400, Threads: 3, Gap: 10 * time.Millisecond,
		Patience: time.Second, Settle: 10 * time.Second,
	})
}

func TestCorrectNodesAreValid(t *testing.T) {
	for seed := range benchtest.Seeds(short.Runs[uint64](100)) {
		r := judge(t, defects{}, seed)
		if r.Official.Verdict != checker.Valid || r.Strict.Verdict != checker.Valid {
			t.Fatalf("seed %d: %+v", seed, r)
		}
	}
}

func TestDefectsAreReported(t *testing.T) {
	for _, test := range []struct {
		name    string
		defects defects
		want    string
	}{
		{"a deaf node", defects{deaf: true}, sets.Lost},
		{"a list", defects{list: true}, sets.Duplicate},
		{"sets are replaced", defects{replaces: true}, sets.Forgotten},
		{"no disk", defects{forgets: true}, sets.Lost},
	} {
		t.Run(test.name, func(t *testing.T) {
			for seed := range benchtest.Seeds(short.Runs[uint64](20)) {
				r := judge(t, test.defects, seed)
				if r.Strict.Counts[test.want] == 0 || r.Strict.Verdict != checker.Invalid {
					t.Errorf("seed %d: the strict check finds %v", seed, r.Strict.Counts)
				}
			}
		})
	}
}
