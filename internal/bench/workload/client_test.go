package workload_test

import (
	"context"
	"encoding/json"
	"strings"
	"testing"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/workload"
	"maelraft/internal/bench/workload/broadcast"
	"maelraft/internal/bench/workload/counter"
	"maelraft/internal/bench/workload/gset"
	"maelraft/internal/bench/workload/linkv"
)

// perform returns the completed operation for a given reply.
func perform(o workload.Operation, reply string, lenient bool) *history.Op {
	client := workload.NewClient("n0", func(context.Context, []byte) ([]byte, error) {
		return []byte(reply), nil
	})
	client.Lenient = lenient
	op := &history.Op{Operation: o, Node: "n0"}
	op.Outcome, op.Code = workload.Outcome(o, o.Invoke(context.Background(), client))
	return op
}

const unavailable = `{"type":"error","code":11}`

// A lenient client records the outcome that Maelstrom records. The code does not depend on it.
func TestOutcomes(t *testing.T) {
	const ok, fail, info = history.OK, history.Fail, history.Info
	for _, test := range []struct {
		operation       workload.Operation
		reply           string
		strict, lenient history.Outcome
		code            history.Code
	}{
		{&counter.Add{}, unavailable, fail, info, 11},
		{&counter.Read{}, unavailable, fail, info, 11},
		{&counter.Read{}, `{"type":"read_ok","value":null}`, fail, info, history.Malformed},
		{&gset.Add{}, unavailable, fail, info, 11},
		{&gset.Read{}, unavailable, fail, info, 11},
		{&broadcast.Broadcast{}, unavailable, fail, fail, 11},
		{&broadcast.Read{}, `{"type":"error","code":13}`, fail, fail, 13},
		{&broadcast.Read{}, `{"type":"read_ok"}`, fail, info, history.Malformed},
		{&linkv.Read{}, `{"type":"error"}`, fail, fail, history.Malformed},
		{&linkv.Read{}, `{"type":"read_ok","value":1,"key":0}`, fail, info, history.Malformed},
		{&gset.Add{}, `{"type":"add\u005fok","msg_id":18446744073709551615}`, ok, ok, 0},
		{&gset.Add{}, `{"type":"add_ok","msg_id":1.0}`, info, info, history.Malformed},
		{&gset.Add{}, `{"type":"add_ok","msg_id":null}`, info, info, history.Malformed},
	} {
		outcomes := map[bool]history.Outcome{false: test.strict, true: test.lenient}
		for lenient, want := range outcomes {
			op := perform(test.operation, test.reply, lenient)
			if op.Outcome != want || op.Code != test.code {
				t.Errorf("%T, lenient %v: %s gives %v and %v, want %v and %v",
					test.operation, lenient, test.reply, op.Outcome, op.Code, want, test.code)
			}
		}
	}
}

// The strict rules find a refused add that took effect, although it is recorded as info.
func TestStrictRulesTrustDefiniteErrors(t *testing.T) {
	for _, test := range []struct {
		workload  workload.Workload
		add, read workload.Operation
		value     string
	}{
		{counter.New(false), &counter.Add{Delta: 3}, &counter.Read{}, `3`},
		{gset.New(false), &gset.Add{Element: 3}, &gset.Read{}, `[3]`},
	} {
		add := perform(test.add, unavailable, true)
		read := perform(test.read, `{"type":"read_ok","value":`+test.value+`}`, true)
		add.Returned.Index, read.Invoked.Index, read.Returned.Index = 1, 2, 3
		read.Phase = history.Final
		r := test.workload.Check(&history.History{
			Nodes: []string{"n0"}, Ops: []*history.Op{add, read},
		})
		if r.Official.Verdict != checker.Valid || r.Strict.Verdict != checker.Invalid {
			t.Errorf("%T: Maelstrom's verdict is %v, and the strict one %v",
				test.workload, r.Official.Verdict, r.Strict.Verdict)
		}
	}
}

func TestWrongTypeIsNamed(t *testing.T) {
	for want, place := range map[string]any{
		"an integer": new(*int), "or [] if": new(history.Set), "or {} if": new(map[string]int),
		"is not null": new(json.RawMessage),
	} {
		client := workload.NewClient("n0", func(context.Context, []byte) ([]byte, error) {
			return []byte(`{"type":"read_ok","value":null}`), nil
		})
		err := client.Call(t.Context(), "read", nil, workload.Fields{"value": place})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%T: %v", place, err)
		}
	}
}
