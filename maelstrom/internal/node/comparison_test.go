package node

import (
	"bytes"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/internal/base/jsonl"
	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/service"
	"maelraft/raft"
)

// flawed is a counter with the flaws that a test turns on.
type flawed struct {
	counter
	inState, inResult int // added by each Apply
	fails             bool
	oddSnapshot       int          // the number of the one that has other bytes
	snapshots, takes  atomic.Int64 // their number, and the time for each
}

func (f *flawed) Apply(a addition) addition {
	return addition{f.counter.Apply(addition{a.N + f.inState}).N + f.inResult}
}

func (f *flawed) Snapshot() []byte {
	if f.fails && f.sum > 0 {
		panic("no bytes")
	}
	time.Sleep(time.Duration(f.takes.Load()))
	if int(f.snapshots.Add(1)) == f.oddSnapshot {
		return append(f.counter.Snapshot(), ' ')
	}
	return f.counter.Snapshot()
}

// servedNodes is three nodes behind a dynamic front end, with links that keep their order. n1 is
// the first leader.
type servedNodes struct {
	t         *testing.T
	configure func(*Config) // sets the storage, and may change the rest
	nodes     sync.Map      // of *Node, by name
	requests  atomic.Int64
}

// newServedNodes starts a node for each machine.
func newServedNodes(t *testing.T, snapshotEntries int, machines ...*flawed) *servedNodes {
	t.Cleanup(func() { time.Sleep(time.Second) }) // the links end after their last delay
	storages := map[string]*memory{"n1": {}, "n2": {}, "n3": {}}
	c := &servedNodes{t: t, configure: func(cfg *Config) {
		cfg.Storage, cfg.Settings.SnapshotEntries = storages[cfg.ID], snapshotEntries
	}}
	for i, m := range machines {
		c.start(three[i], m)
	}
	time.Sleep(time.Second)
	return c
}

func (c *servedNodes) node(name string) *Node {
	n, _ := c.nodes.Load(name)
	node, _ := n.(*Node)
	return node
}

// start starts or restarts a node.
func (c *servedNodes) start(name string, machine *flawed) { c.run(name, counterService(machine)) }

func (c *servedNodes) run(name string, s service.Service[addition, addition]) {
	if old := c.node(name); old != nil {
		_ = old.Close()
	}
	n := newTestNode(c.t, name, s, func(cfg *Config) {
		cfg.Send, cfg.Settings.Members = c.linksOf(name), []raft.NodeID{"n1", "n2", "n3"}
		cfg.MembersChanged = func(backend.Position, []backend.Member) {}
		cfg.Settings.MinElectionTimeout = 240 * time.Millisecond // heartbeats are most of the work
		c.configure(cfg)
	})
	c.nodes.Store(name, n)
	n.Start()
}

func (c *servedNodes) linksOf(from string) func(to string, body []byte) bool {
	type message struct {
		to   string
		body []byte
		at   time.Time
	}
	queue, ctx := make(chan message, 1000), c.t.Context()
	go func() {
		for {
			select {
			case <-ctx.Done():
				return
			case m := <-queue:
				time.Sleep(time.Until(m.at))
				body, _ := jsonl.ParseObject(m.body)
				if to := c.node(m.to); to != nil {
					to.Receive(from, body)
				}
			}
		}
	}()
	return func(to string, body []byte) bool {
		select {
		case queue <- message{to, bytes.Clone(body), time.Now().Add(time.Millisecond)}:
			return true
		default:
			return false
		}
	}
}

func (c *servedNodes) add(times int) {
	for range times {
		if r := submit(c.node("n1"), "c1", c.requests.Add(1), `{"type":"add","N":1}`); r.IsError() {
			c.t.Errorf("got %+v", r)
		}
	}
}

// want compares, and checks the verdict and the reason of n3.
func (c *servedNodes) want(want string) {
	c.t.Helper()
	result, err := c.node("n1").Compare(c.t.Context())
	if err != nil {
		c.t.Fatal(err)
	}
	n3 := result.Members[2]
	if got := fmt.Sprint(n3.Verdict, " ", n3.Reason); !strings.HasPrefix(got, want) ||
		result.Members[0].Verdict != backend.Same {
		c.t.Errorf("got %+v, want %q for n3", result, want)
	}
}

// inServedNodes runs a test with some writes behind it.
func inServedNodes(t *testing.T, n3 *flawed, test func(*servedNodes)) {
	synctest.Test(t, func(t *testing.T) {
		c := newServedNodes(t, 5, &flawed{}, &flawed{}, n3)
		c.add(12)
		test(c)
	})
}

func TestComparisonFindsFlaws(t *testing.T) {
	for want, machines := range map[string][]*flawed{
		"same ":   {{}},
		"differs": {{inState: 1}, {inResult: 1}},
	} {
		for _, n3 := range machines {
			inServedNodes(t, n3, func(c *servedNodes) { c.want(want) })
		}
	}
}

// Two captures in a row are equal here, and after the first comparison all are.
func TestRarelyUnstableSnapshotIsNotADifference(t *testing.T) {
	n3 := &flawed{inState: 1, oddSnapshot: 40}
	inServedNodes(t, n3, func(c *servedNodes) {
		c.want("unknown Snapshot gives different bytes")
		c.want("unknown Snapshot gives different bytes")
	})
}

func TestStatusSaysWhySnapshotsFail(t *testing.T) {
	inServedNodes(t, &flawed{fails: true}, func(c *servedNodes) {
		c.want("unknown Snapshot fails")
		n3 := c.node("n3")
		if s := n3.describe(n3.Status()); !strings.HasSuffix(s.SnapshotError, "no bytes") {
			t.Errorf("got %+v", s)
		}
	})
}

func TestComparisonUnderLoad(t *testing.T) {
	inServedNodes(t, &flawed{}, func(c *servedNodes) {
		var clients sync.WaitGroup
		for range 8 {
			clients.Go(func() { c.add(50) })
		}
		for range 20 {
			c.want("same")
		}
		clients.Wait()
	})
}

// The snapshot of n3 has the replies of an earlier version of the service.
func TestComparisonSkipsInheritedReplies(t *testing.T) {
	inServedNodes(t, &flawed{inResult: 1}, func(c *servedNodes) {
		c.start("n3", &flawed{})
		c.want("same without the stored replies up to index")
		c.start("n3", &flawed{inResult: 1})
		c.add(1)
		c.want("differs")
	})
}

// The result is in the status of the leader, and leaves it when another leader compares.
func TestLeaderComparesByItself(t *testing.T) {
	inServedNodes(t, &flawed{inState: 1}, func(c *servedNodes) {
		want := func(want string) {
			t.Helper()
			time.Sleep(6 * time.Second)
			var got []string
			for _, name := range three {
				s := statusOf(c.node(name))
				got = append(got, fmt.Sprint(s.Comparison.With(backend.Differs)))
			}
			if strings.Join(got, " ") != want {
				t.Errorf("got %v, want %s", got, want)
			}
		}
		want("[n3] [] []")
		if r := submit(c.node("n1"), "c2", 1, `{"type":"transfer","node":"n2"}`); r.IsError() {
			t.Fatalf("got %+v", r)
		}
		want("[] [n3] []")
	})
}

func FuzzHashMessages(f *testing.F) {
	f.Add(`{"type":"proxy","number":1,"hash":{"index":0,"thorough":true,"after":3}}`)
	f.Add(`{"type":"proxy_ok","number":1,"hash":{"hash":"ab","took_ns":-1}}`)
	f.Add(`{"type":"proxy","number":1,"hash":{"poll":true}}`)
	f.Add(`{"type":"proxy_ok","number":1,"hash":null}`)
	f.Fuzz(func(t *testing.T, text string) {
		if body, err := jsonl.ParseObject([]byte(text)); err == nil {
			newCounterNode(t, "n1", lose).Receive("n2", body)
		}
	})
}
