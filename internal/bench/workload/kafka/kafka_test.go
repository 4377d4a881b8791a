package kafka_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"maelraft/internal/bench/cluster/load"
	"maelraft/internal/bench/workload"
	"maelraft/internal/bench/workload/kafka"
)

func create([]string) workload.Workload {
	return kafka.New(workload.ActiveKeys, workload.WritesPerKey)
}

// busy returns the options of a test with high contention.
func busy(seed uint64) load.Options {
	return load.Options{
		Workload: "kafka", Seed: seed, Operations: 500, Threads: 8, Gap: 3 * time.Millisecond,
		Patience: 5 * time.Second, Settle: 10 * time.Second,
	}
}

// The final poll terminates even if a node keeps returning new messages.
func TestReadToEndTerminates(t *testing.T) {
	polls := 0
	client := workload.NewClient("n0", func(context.Context, []byte) ([]byte, error) {
		if polls++; polls > 10_000 {
			return nil, errors.New("it does not end")
		}
		return fmt.Appendf(nil, `{"type":"poll_ok","msgs":{"0":[[%d,1]]}}`, polls), nil
	})
	w, draws := create(nil), rand.New(rand.NewPCG(1, 1))
	for range 100 {
		w.Next(draws) // so that there are keys to read
	}
	read := w.Final()[1].(*kafka.ReadToEnd)
	if err := read.Invoke(t.Context(), client); err != nil {
		t.Error(err)
	}
}

// Clients poll only keys that have messages. Maelstrom's analysis gives up on a log that is always
// empty, and reports unknown for a correct node.
func TestEmptyLogsAreNotPolled(t *testing.T) {
	w, draws, sent := create(nil), rand.New(rand.NewPCG(1, 1)), map[string]bool{}
	for range 300 {
		switch o := w.Next(draws).(type) {
		case *kafka.Send:
			sent[o.Key] = true
		case *kafka.Assign:
			for _, key := range o.Keys[1:] { // the first is drawn as for a send
				if !sent[key] {
					t.Errorf("a client is assigned key %s", key)
				}
			}
		}
	}
	for _, o := range w.Final() {
		if read, ok := o.(*kafka.ReadToEnd); ok && len(read.Keys) != len(sent) {
			t.Errorf("%d keys are read in the end, and %d were written", len(read.Keys), len(sent))
		}
	}
}

// A client's next offsets depend on the messages that it received and on its assigned keys.
func TestClientsKeepTheirPosition(t *testing.T) {
	var offsets string
	client := workload.NewClient("n0", func(_ context.Context, body []byte) ([]byte, error) {
		var r struct {
			Type    string
			Offsets json.RawMessage
		}
		_ = json.Unmarshal(body, &r)
		offsets = string(r.Offsets)
		return []byte(map[string]string{
			"poll":                   `{"type":"poll_ok","msgs":{"a":[[4,1],[3,1]]}}`,
			"commit_offsets":         `{"type":"commit_offsets_ok"}`,
			"list_committed_offsets": `{"type":"list_committed_offsets_ok","offsets":{"b":7}}`,
		}[r.Type]), nil
	})
	for _, step := range []struct {
		workload.Operation
		offsets string // in the last request
	}{
		{&kafka.Assign{Keys: []string{"a"}}, ""},
		{&kafka.Poll{}, `{"a":4}`}, // committed
		{&kafka.Assign{Keys: []string{"a", "b"}}, ""},
		{&kafka.ListCommitted{Keys: []string{"a"}}, ""},
	} {
		if err := step.Invoke(t.Context(), client); err != nil || offsets != step.offsets {
			t.Errorf("%T: %s %v", step.Operation, offsets, err)
		}
	}
	if next := fmt.Sprint(client.Session); next != "map[a:5 b:0]" {
		t.Errorf("the client goes on at %s", next)
	}
}
