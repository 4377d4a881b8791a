package systemtest

import (
	"encoding/json"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/internal/base/jsonl"
	"maelraft/internal/bench/cluster/network"
	"maelraft/internal/testkit/short"
	"maelraft/internal/testkit/testcluster"
)

// Copies reduce the latency where delays vary.
//
// The order of goroutines decides which message draws which delay, so a seed does not fix a run.
// Each comparison therefore judges the sum of several seeds. Three nodes need the most: few of
// their messages are reordered, so some runs send hardly any copies.
func TestCopies(t *testing.T) {
	short.Skip(t, "needs many requests to compare latencies")
	const exponential, uniform = network.DistExponential, network.DistUniform
	reads, both := []string{"read"}, []string{"read", "write"}

	t.Run("five nodes, exponential delays", func(t *testing.T) {
		without, with := copiesTrial{five, both, exponential, 4, 0}.compare(t)
		if with.took > without.took*3/4 || len(with.lines) > 2*len(without.lines) {
			t.Error("copies must save a quarter of the time, with at most twice the messages")
		}
	})
	t.Run("reads of three nodes, uniform delays", func(t *testing.T) {
		without, with := copiesTrial{three, reads, uniform, 64, time.Minute}.compare(t)
		if with.took > without.took*8/10 || len(with.lines) > 2*len(without.lines) {
			t.Error("copies must save a fifth of the time, with at most twice the messages")
		}
	})
	t.Run("reads of three nodes, exponential delays", func(t *testing.T) {
		without, with := copiesTrial{three, reads, exponential, 16, 0}.compare(t)
		if len(with.lines) > len(without.lines)*3/2 {
			t.Error("copies must add at most half of the messages")
		}
	})
}

// Constant delays reorder nothing, so a copy could never arrive first.
func TestNoCopiesUnderConstantDelays(t *testing.T) {
	kinds, learning := []string{"read", "write"}, short.Runs(time.Minute)
	with := copiesTrial{five, kinds, network.DistConstant, 1, learning}.sum(t, true)
	if copies := copiesAmong(t, with.lines); len(copies) > 0 {
		t.Errorf("%d messages are sent twice, first %s", len(copies), copies[0])
	}
}

// copiesTrial is a load on a cluster with random delays: one client at each node sends 40 requests
// of each kind.
type copiesTrial struct {
	ids   []string
	kinds []string
	dist  string // of the delays
	seeds int
	// learning is idle time in which the nodes can notice that few messages are reordered.
	learning time.Duration
}

// copiesCost is the sum over the runs of a trial.
type copiesCost struct {
	startup time.Duration // until the first write and read have succeeded
	took    time.Duration // the load
	lines   [][]byte      // between nodes, during the load
}

// compare runs the trial without copies and with them.
func (trial copiesTrial) compare(t *testing.T) (without, with copiesCost) {
	without, with = trial.sum(t, false), trial.sum(t, true)
	t.Logf("without copies it takes %v and %d messages, with them %v and %d",
		without.took, len(without.lines), with.took, len(with.lines))
	return without, with
}

// sum runs every seed. It judges the startup by its mean, since a rare first election fails.
func (trial copiesTrial) sum(t *testing.T, copies bool) (total copiesCost) {
	for seed := range uint64(trial.seeds) {
		synctest.Test(t, func(t *testing.T) { trial.run(t, seed, copies, &total) })
	}
	if mean := total.startup / time.Duration(trial.seeds); mean > 2*time.Second {
		t.Errorf("copies %v: the cluster serves after %v on average", copies, mean)
	}
	return total
}

// run adds the cost of one run to total.
func (trial copiesTrial) run(t *testing.T, seed uint64, copies bool, total *copiesCost) {
	delay := network.Delay{Mean: 50 * time.Millisecond, Dist: trial.dist}
	c := newClusterOn(t, testcluster.Config{Names: trial.ids, Queued: delay, Seed: seed})
	c.launch(Options{Seed: 1, Thrifty: true, Copies: copies})

	began := time.Now()
	c.servesWithin(time.Minute, "n1")
	total.startup += time.Since(began)
	time.Sleep(5 * time.Second) // until the nodes have measured the delays
	if copies {
		time.Sleep(trial.learning)
	}

	c.watch(func(_ jsonl.Message, line []byte) { total.lines = append(total.lines, line) })
	defer c.watch(nil)
	began = time.Now()
	var clients sync.WaitGroup
	for _, id := range trial.ids {
		clients.Go(func() {
			for range 40 {
				for _, kind := range trial.kinds {
					c.ask(id, kind, `"key":1,"value":1`)
				}
			}
		})
	}
	clients.Wait()
	total.took += time.Since(began)
}

// copiesAmong returns the lines that repeat an earlier one. Virtual time stands still while a node
// works, so two appends that differ only in their commit index can get equal replies, stamps
// included. Such a reply is not a copy as long as it has a request of its own.
func copiesAmong(t *testing.T, lines [][]byte) (copies [][]byte) {
	type request struct {
		from, to  string
		sentAt    time.Duration
		prevIndex uint64
	}
	requests, sent := map[request]int{}, map[string]int{}
	for _, line := range lines {
		var m struct {
			Src, Dest string
			Body      struct {
				Type    string
				Message struct{ PrevIndex uint64 }
				Times   [4]time.Duration // in microseconds
			}
		}
		if err := json.Unmarshal(line, &m); err != nil {
			t.Fatalf("%v in %s", err, line)
		}
		sentAt, echo := m.Body.Times[0], m.Body.Times[1]
		prevIndex := m.Body.Message.PrevIndex
		originals := 1
		switch m.Body.Type {
		case "append_entries":
			requests[request{m.Src, m.Dest, sentAt, prevIndex}]++
		case "append_entries_ok":
			originals = max(1, requests[request{m.Dest, m.Src, echo, prevIndex}])
		}
		sent[string(line)]++
		if sent[string(line)] > originals {
			copies = append(copies, line)
		}
	}
	return copies
}
