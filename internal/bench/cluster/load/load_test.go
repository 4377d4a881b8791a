package load_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/cluster/load"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/workload"
	"maelraft/internal/bench/workload/benchtest"
)

// ask is an operation that requests a number.
type ask struct{ N int }

func (a *ask) Entry() history.Entry { return history.Entry{F: "ask", Value: &a.N} }

func (a *ask) Invoke(ctx context.Context, c *workload.Client) error {
	return c.Call(ctx, "ask", nil, workload.Fields{"n": &a.N})
}

// asking is a workload whose only operation is ask.
type asking struct{}

func (asking) Setup() []workload.Operation           { return nil }
func (asking) Next(*rand.Rand) workload.Operation    { return &ask{} }
func (asking) Final() []workload.Operation           { return []workload.Operation{&ask{}} }
func (asking) Empty(string) history.Operation        { return &ask{} }
func (asking) Help() workload.Help                   { return workload.Help{} }
func (asking) Check(*history.History) checker.Result { return checker.Result{} }

func create([]string) workload.Workload { return asking{} }

var options = load.Options{
	Seed: 7, Operations: 100, Threads: 4, Gap: time.Millisecond, Patience: time.Second, Settle: 10 * time.Second,
}

// A malformed reply makes the test invalid, and the load goes on.
func TestMalformedReplyHasAVerdict(t *testing.T) {
	asked := 0
	null := func(string, []byte) (workload.Fields, error) {
		if asked++; asked != 10 {
			return workload.Fields{"n": 1}, nil
		}
		return workload.Fields{"n": nil}, nil
	}
	one := options
	one.Threads = 1
	r := benchtest.Judge(t, &benchtest.Cluster{Members: map[string]benchtest.Node{"n0": null}}, create, one)
	if r.Strict.Verdict != checker.Invalid || r.Strict.Counts[checker.MalformedReply] != 1 || asked < options.Operations {
		t.Errorf("%+v after %d requests", r.Strict, asked)
	}
}

// A final operation that a node rejects as not supported is not retried.
func TestUnsupportedFinalIsNotRetried(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		asked := 0
		c := &benchtest.Cluster{Members: map[string]benchtest.Node{
			"n0": func(string, []byte) (workload.Fields, error) {
				asked++
				return nil, &workload.Refusal{Code: 10, Text: "what?"}
			},
		}}
		f, err := load.New(c, asking{}, options, history.NewRecorder()).Finish(t.Context())
		if err != nil || f.Served != 0 || len(f.Unserved) != 1 || asked != 1 {
			t.Errorf("%+v after %d requests, %v", f, asked, err)
		}
	})
}

// An unresponsive node does not use up the retry time of another node.
func TestFinalTimeoutIsPerNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		asked := 0
		c := &benchtest.Cluster{Members: map[string]benchtest.Node{
			"n0": func(string, []byte) (workload.Fields, error) { return nil, errors.New("mute") },
			"n1": func(string, []byte) (workload.Fields, error) {
				if asked++; asked < 200 {
					return nil, &workload.Refusal{Code: 11, Text: "busy"}
				}
				return workload.Fields{"n": 0}, nil
			},
		}}
		r := load.New(c, asking{}, options, history.NewRecorder())
		f, err := r.Finish(t.Context())
		if err != nil || f.Asked != 2 || f.Served != 1 || len(f.Unserved) != 1 {
			t.Errorf("%+v, %v", f, err)
		}
	})
}

// refusing is a cluster whose node leaves every outcome unknown. It logs what its clients do.
type refusing struct {
	clients int
	log     []string
}

func (*refusing) Nodes() []string            { return []string{"n0"} }
func (*refusing) Heal(context.Context) error { return nil }
func (c *refusing) Disconnect(name string)   { c.log = append(c.log, "close "+name) }

func (c *refusing) Connect(string) (string, workload.RoundTrip) {
	c.clients++
	name := fmt.Sprint("c", c.clients)
	return name, func(context.Context, []byte) ([]byte, error) {
		c.log = append(c.log, "ask "+name)
		return []byte(`{"type":"error","code":13}`), nil
	}
}

// With Quirks, a replaced client stays open until its successor starts an operation.
func TestReplacedClientIsClosed(t *testing.T) {
	logs := map[bool]string{true: "[ask c1 close c1 ask c2]", false: "[ask c1 ask c2]"}
	for quirks, want := range logs {
		synctest.Test(t, func(t *testing.T) {
			c, o := &refusing{}, options
			o.Operations, o.Threads, o.Quirks = 2, 1, quirks
			err := load.New(c, asking{}, o, history.NewRecorder()).Load(t.Context())
			if got := fmt.Sprint(c.log); err != nil || got != want {
				t.Errorf("quirks %v: %s, want %s: %v", quirks, got, want, err)
			}
		})
	}
}

// withSetup is asking with a setup operation.
type withSetup struct{ asking }

func (withSetup) Setup() []workload.Operation { return []workload.Operation{&ask{}} }

// The stored files keep the numbers of the processes, so these must already be Jepsen's.
func TestProcessNumberNamesItsNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var asked atomic.Int64
		node := func(string, []byte) (workload.Fields, error) {
			if asked.Add(1)%7 == 0 {
				return nil, &workload.Refusal{Code: int(history.Crash)}
			}
			return workload.Fields{"n": 1}, nil
		}
		c := &benchtest.Cluster{Members: map[string]benchtest.Node{"a": node, "b": node, "c": node}}
		h, err := load.New(c, withSetup{}, options, history.NewRecorder()).Drive(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		ended, loaded := map[int]bool{}, map[int]bool{}
		for _, o := range h.Ops {
			if h.Nodes[o.Process%len(h.Nodes)] != o.Node || ended[o.Process] {
				t.Errorf("process %d at %s; ended before: %t", o.Process, o.Node, ended[o.Process])
			}
			ended[o.Process] = o.Outcome == history.Info
			loaded[o.Process] = loaded[o.Process] || o.Phase == history.Load
		}
		for thread := range options.Threads {
			if !loaded[thread] {
				t.Errorf("no thread started as process %d", thread)
			}
		}
	})
}
