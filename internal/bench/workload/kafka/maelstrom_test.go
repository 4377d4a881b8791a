package kafka_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/checker/logs"
	"maelraft/internal/bench/cluster/load"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/workload"
	"maelraft/internal/bench/workload/benchtest"
	"maelraft/internal/bench/workload/kafka"
)

// habit changes a correct reply to requests of one type.
type habit struct {
	kind   string
	change func(workload.Fields) (workload.Fields, error)
}

// memoryNode returns a node that keeps its logs in memory, and is correct apart from a habit.
func memoryNode(h habit) benchtest.Node {
	m := &memory{logs: map[string][]json.RawMessage{}}
	return func(kind string, body []byte) (workload.Fields, error) {
		reply, err := m.serve(kind, body)
		if err == nil && h.change != nil && strings.Contains(h.kind, kind) {
			return h.change(reply)
		}
		return reply, err
	}
}

func always(reply workload.Fields, err error) func(workload.Fields) (workload.Fields, error) {
	return func(workload.Fields) (workload.Fields, error) { return reply, err }
}

// eachList changes the messages of each key in a reply to poll.
func eachList(change func([][2]any) [][2]any) habit {
	return habit{"poll", func(reply workload.Fields) (workload.Fields, error) {
		msgs := reply["msgs"].(map[string][][2]any)
		for key, list := range msgs {
			msgs[key] = change(list)
		}
		return reply, nil
	}}
}

// runAsMaelstrom tests a node with two threads.
func runAsMaelstrom(t *testing.T, h habit) (r checker.Result, ran *history.History) {
	synctest.Test(t, func(t *testing.T) {
		o := busy(1)
		o.Operations, o.Threads, o.Quirks = 100, 2, true
		w := kafka.NewMaelstrom(kafka.New(3, 16), o.Threads, o.Gap)
		c := &benchtest.Cluster{Members: map[string]benchtest.Node{"n0": memoryNode(h)}}
		var err error
		if ran, err = load.New(c, w, o, history.NewRecorder()).Drive(t.Context()); err != nil {
			t.Fatal(err)
		}
		r = w.Check(ran)
	})
	return r, ran
}

// finals returns the function and the outcome of each final operation, as "poll ok".
func finals(h *history.History) map[string]int {
	counts := map[string]int{}
	for _, op := range h.Ops {
		if op.Phase == history.Final {
			counts[op.Entry().F+" "+string(op.Outcome)]++
		}
	}
	return counts
}

func TestMaelstromVerdicts(t *testing.T) {
	refuse := always(nil, &workload.Refusal{Code: 11})
	nullIfEmpty := func(reply workload.Fields) (workload.Fields, error) {
		if len(reply["msgs"].(map[string][][2]any)) == 0 {
			reply["msgs"] = nil
		}
		return reply, nil
	}
	slow := func(reply workload.Fields) (workload.Fields, error) {
		time.Sleep(3 * time.Second)
		return reply, nil
	}
	firstOnly := func(l [][2]any) [][2]any { return l[:1] }
	for name, c := range map[string]struct {
		habit
		verdict checker.Verdict
		cause   string
	}{
		"correct":           {habit{}, checker.Valid, ""},
		"null if empty":     {habit{"poll", nullIfEmpty}, checker.Valid, ""},
		"refused listings":  {habit{"list_committed_offsets", refuse}, checker.Valid, ""},
		"3 s for a request": {habit{"poll commit_offsets", slow}, checker.Valid, ""},
		"one at a time":     {eachList(firstOnly), checker.Valid, ""},
		"refused commits":   {habit{"commit_offsets", refuse}, checker.Invalid, logs.Unseen},
		"echoed commits": {
			habit{"commit_offsets", always(workload.Fields{"offsets": 1}, nil)},
			checker.Invalid, logs.Unseen,
		},
		"empty lists": {
			eachList(func([][2]any) [][2]any { return [][2]any{} }), checker.Unknown, "empty list",
		},
		"negative offsets": {
			habit{"send poll", func(reply workload.Fields) (workload.Fields, error) {
				if _, send := reply["offset"]; send {
					return workload.Fields{"offset": -1}, nil
				}
				return workload.Fields{"msgs": map[string][][2]int{"2": {{-1, 1}}}}, nil
			}},
			checker.Unknown, "negative offsets",
		},
		"strings": {
			eachList(func(l [][2]any) [][2]any { return [][2]any{{l[0][0], "1"}} }),
			checker.Unknown, "no client sent",
		},
	} {
		r, h := runAsMaelstrom(t, c.habit)
		causes := fmt.Sprint(r.Official.Kinds(), r.Official.Doubts)
		if r.Official.Verdict != c.verdict || !strings.Contains(causes, c.cause) {
			t.Errorf("%s: %s %s", name, r.Official.Verdict, causes)
		}
		if n := finals(h); n["crash info"] != 2 || n["assign ok"] != 2 {
			t.Errorf("%s: the final operations are %v", name, n)
		}
	}
}

// A thread stops when it has seen every message, or after 10 s with five polls a second.
func TestMaelstromFinalPollsEnd(t *testing.T) {
	if _, h := runAsMaelstrom(t, habit{}); finals(h)["poll ok"] != 2 {
		t.Errorf("a correct node: %v", finals(h))
	}
	_, h := runAsMaelstrom(t, habit{"poll", always(nil, &workload.Refusal{Code: 11})})
	if n := finals(h)["poll fail"]; n < 80 || n > 120 {
		t.Errorf("a node that refuses polls: %v", finals(h))
	}
}

// At 5 operations a second, 5 clients that each crash every 30 s make one operation in 30 a crash.
func TestMaelstromOperations(t *testing.T) {
	w := kafka.NewMaelstrom(kafka.New(10, 16), 5, 200*time.Millisecond)
	draws := rand.New(rand.NewPCG(1, 1))
	last, crashes := w.Next(draws), 0
	if _, ok := last.(*kafka.Crash); !ok {
		t.Errorf("the first operation is %T", last)
	}
	for range 6000 {
		next := w.Next(draws)
		switch o := next.(type) {
		case *kafka.Crash:
			crashes++
		case *kafka.Send:
			if a, ok := last.(*kafka.Assign); ok && a.Keys[0] != o.Key {
				t.Errorf("a send to key %s follows an assign of %v", o.Key, a.Keys)
			}
		}
		last = next
	}
	if crashes < 160 || crashes > 240 {
		t.Errorf("%d crashes, want about 200", crashes)
	}
}

func TestEmptyHistoryIsUnjudged(t *testing.T) {
	r := create(nil).Check(&history.History{}).Official
	if r.Verdict != checker.Unknown || len(r.Doubts) != 1 {
		t.Errorf("%+v", r)
	}
}

// Null is not offset 0, even for a lenient client.
func TestNullOffsetIsMalformed(t *testing.T) {
	for o, reply := range map[workload.Operation]workload.Fields{
		&kafka.Send{Message: json.RawMessage("1")}: {"offset": nil},
		&kafka.Assign{Keys: []string{"a"}}:         {"offsets": map[string]any{"a": nil}},
	} {
		node := func(string, []byte) (workload.Fields, error) { return reply, nil }
		c := &benchtest.Cluster{Members: map[string]benchtest.Node{"n0": node}}
		_, roundTrip := c.Connect("n0")
		client := workload.NewClient("n0", roundTrip)
		client.Lenient = true
		if err := o.Invoke(t.Context(), client); !errors.As(err, new(*workload.Malformed)) {
			t.Errorf("%T: %v", o, err)
		}
	}
	if json.Unmarshal([]byte(`[["send","a",[null,1]]]`), &kafka.Send{}) == nil {
		t.Error("a send in a file may have the offset null")
	}
}

// Maelstrom's checker omits negative offsets from the order of a log. The strict check does not.
func TestNegativeOffsets(t *testing.T) {
	r, _ := runAsMaelstrom(t, habit{"send", func(reply workload.Fields) (workload.Fields, error) {
		if reply["offset"] == 2 {
			reply["offset"] = -1
		}
		return reply, nil
	}})
	if r.Official.Verdict != checker.Valid || r.Strict.Counts[logs.Duplicate] == 0 {
		t.Errorf("official %v, strict %v", r.Official.Counts, r.Strict.Counts)
	}
}
