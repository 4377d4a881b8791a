package kafka_test

import (
	"context"
	"encoding/json"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/cluster/load"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/workload"
	"maelraft/internal/bench/workload/benchtest"
	"maelraft/internal/bench/workload/kafka"
)

// laggingCluster has two nodes with one store. After the load, n1 hides the messages of a key until
// lag has passed since the key was first polled there.
func laggingCluster(lag time.Duration) *benchtest.Cluster {
	m := &memory{logs: map[string][]json.RawMessage{}, commits: map[string]int64{}}
	var firstPolls map[string]time.Time
	lagging := func(kind string, body []byte) (workload.Fields, error) {
		reply, err := m.serve(kind, body)
		if msgs, isPoll := reply["msgs"].(map[string][][2]any); isPoll && firstPolls != nil {
			for key := range msgs {
				if _, isKnown := firstPolls[key]; !isKnown {
					firstPolls[key] = time.Now()
				}
				if time.Since(firstPolls[key]) < lag {
					delete(msgs, key)
				}
			}
		}
		return reply, err
	}
	return &benchtest.Cluster{
		Members: map[string]benchtest.Node{"n0": m.serve, "n1": lagging},
		OnHeal:  func() { firstPolls = map[string]time.Time{} },
	}
}

// finish runs a load that writes three batches of keys, and then the final operations.
func finish(
	ctx context.Context, t *testing.T, c *benchtest.Cluster,
) (checker.Verdict, *history.History, time.Duration) {
	o := busy(1)
	o.Operations, o.Settle = 250, 0
	w := kafka.New(1, 1)
	run := load.New(c, w, o, history.NewRecorder())
	run.Recorder.Begin()
	if err := run.Load(t.Context()); err != nil || len(w.Final()) != 6 {
		t.Fatalf("%d final operations, %v", len(w.Final()), err)
	}
	begun := time.Now()
	if _, err := run.Finish(ctx); !errors.Is(err, ctx.Err()) {
		t.Fatal(err)
	}
	return w.Check(run.History()).Strict.Verdict, run.History(), time.Since(begun).Round(tick)
}

func TestFinalPollsWaitForKnownOffsets(t *testing.T) {
	for _, c := range []struct {
		lag, took time.Duration
		verdict   checker.Verdict
	}{
		{0, 0, checker.Valid},
		{time.Millisecond, 3 * 200 * time.Millisecond, checker.Valid},
		{9 * time.Second, 3 * 9 * time.Second, checker.Valid}, // beyond the client's timeout
		{time.Hour, 10 * time.Second, checker.Invalid},
	} {
		synctest.Test(t, func(t *testing.T) {
			verdict, h, took := finish(t.Context(), t, laggingCluster(c.lag))
			n := finals(h)
			if verdict != c.verdict || took != c.took || n["read-to-end ok"] != 6 || len(n) != 2 {
				t.Errorf("a lag of %v: %s after %v, with %v", c.lag, verdict, took, n)
			}
		})
	}
}

// The offset of a send of unknown outcome is known only from polls: the final ones of another node,
// or those of the load.
func TestFinalPollsWaitForPolledOffsets(t *testing.T) {
	for _, nodes := range [][]string{{"n0", "n1"}, {"n1"}} {
		synctest.Test(t, func(t *testing.T) {
			c := laggingCluster(time.Second)
			all := c.Members
			c.Members = map[string]benchtest.Node{}
			for _, name := range nodes {
				c.Members[name] = withoutAcknowledgements(all[name])
			}
			verdict, _, took := finish(t.Context(), t, c)
			if verdict != checker.Valid || took < time.Second {
				t.Errorf("%v: %s after %v", nodes, verdict, took)
			}
		})
	}
}

// withoutAcknowledgements answers each send with an indefinite error, and all else after 1 ms.
func withoutAcknowledgements(serve benchtest.Node) benchtest.Node {
	return func(kind string, body []byte) (workload.Fields, error) {
		reply, err := serve(kind, body)
		if kind == "send" {
			return nil, &workload.Refusal{Code: 13}
		}
		time.Sleep(time.Millisecond)
		return reply, err
	}
}

func TestStopEndsTheWaitOfFinalPolls(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, stop := context.WithCancel(t.Context())
		time.AfterFunc(2*time.Second, stop)
		verdict, _, took := finish(ctx, t, laggingCluster(time.Hour))
		if verdict == checker.Invalid || took > 2*time.Second {
			t.Errorf("%s after %v", verdict, took)
		}
	})
}
