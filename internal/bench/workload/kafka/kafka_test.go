package kafka_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/checker/logs"
	"maelraft/internal/bench/cluster/load"
	"maelraft/internal/bench/workload"
	"maelraft/internal/bench/workload/benchtest"
	"maelraft/internal/bench/workload/kafka"
	"maelraft/internal/testkit/short"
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

// long returns the options of a test that is long enough for rare events.
func long(seed uint64) load.Options {
	o := busy(seed)
	o.Operations = 1500
	return o
}

func judge(t *testing.T, d defects, o load.Options) checker.Result {
	t.Helper()
	return benchtest.Judge(t, newCluster(d), create, o)
}

func TestCorrectNodesAreValid(t *testing.T) {
	t.Parallel()
	for seed := range benchtest.Seeds(short.Runs[uint64](100)) {
		r := judge(t, defects{}, busy(seed))
		if r.Official.Verdict != checker.Valid || r.Strict.Verdict != checker.Valid {
			t.Fatalf("seed %d: %+v", seed, r)
		}
	}
}

func TestDefectsAreReported(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		name     string
		defects  defects
		anomaly  string
		official checker.Verdict
		slow     bool
	}{
		{"no cas", defects{noCAS: true}, logs.InconsistentOffsets, checker.Invalid, false},
		{"resends", defects{resends: true}, logs.Duplicate, checker.Invalid, true},
		{"polls behind", defects{pollsBehind: true}, logs.PollSkip, checker.Invalid, true},
	} {
		t.Run(test.name, func(t *testing.T) {
			if test.slow {
				short.Skip(t, "it runs a busy cluster")
			}
			for seed := range benchtest.Seeds(short.Runs[uint64](20)) {
				r := judge(t, test.defects, busy(seed))
				if r.Strict.Counts[test.anomaly] == 0 || r.Official.Verdict != test.official {
					t.Errorf("seed %d: official %v %v, strict %v",
						seed, r.Official.Verdict, r.Official.Counts, r.Strict.Counts)
				}
			}
		})
	}
}

// Few polls return messages, so commits are rare. Maelstrom does not check them.
func TestLocalCommitsAreReported(t *testing.T) {
	t.Parallel()
	short.Skip(t, "the defect shows only in long runs")
	for seed := range benchtest.Seeds(short.Runs[uint64](20)) {
		r := judge(t, defects{localCommits: true}, long(seed))
		if r.Strict.Counts[logs.LostCommit] == 0 || r.Official.Verdict != checker.Valid {
			t.Errorf("seed %d: %+v", seed, r)
		}
	}
}

// A message that becomes visible after its successor is detected if a client polls in between.
func TestEarlyOffsetsAreReported(t *testing.T) {
	t.Parallel()
	short.Skip(t, "the defect shows only in long runs")
	official, strict, seeds := 0, 0, benchtest.Seeds(short.Runs[uint64](20))
	for seed := range seeds {
		r := judge(t, defects{earlyOffset: true}, long(seed))
		if r.Official.Verdict == checker.Invalid {
			official++
		}
		if r.Strict.Counts[logs.PollSkip]+r.Strict.Counts[logs.IntPollSkip] > 0 {
			strict++
		} else if r.Official.Verdict != checker.Valid || r.Strict.Verdict != checker.Valid {
			t.Errorf("seed %d: %+v", seed, r)
		}
	}
	if official == 0 || strict == 0 {
		t.Errorf("found by Maelstrom in %d runs of %d, by us in %d", official, seeds, strict)
	}
}

// A poll may return an empty list for a key. Maelstrom's analysis fails if that key never has any
// messages.
func TestEmptyListsAreFine(t *testing.T) {
	for seed := range benchtest.Seeds(short.Runs[uint64](20)) {
		r := judge(t, defects{emptyLists: true}, busy(seed))
		if r.Official.Verdict == checker.Invalid || r.Strict.Verdict != checker.Valid {
			t.Errorf("seed %d: %+v", seed, r)
		}
	}
}

// Go encodes nil maps and slices as null. Maelstrom rejects null for a map, which makes the outcome
// of the poll unknown, but accepts it for an empty list.
func TestNullMapsAndLists(t *testing.T) {
	o := busy(1)
	o.Operations = 200
	for _, d := range []defects{{nullMaps: true}, {nullLists: true}} {
		o.Quirks = false
		if r := judge(t, d, o); d.nullLists != (r.Strict.Counts[checker.MalformedReply] == 0) {
			t.Errorf("%+v: %+v", d, r)
		}
		o.Quirks = true
		r := judge(t, d, o)
		accepted := r.Strict.Counts[checker.MalformedReply] == 0
		if r.Official.Verdict == checker.Invalid || d.nullLists != accepted {
			t.Errorf("with quirks, %+v: %+v", d, r)
		}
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
