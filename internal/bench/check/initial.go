package check

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/checker/registers"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/judge"
	"maelraft/internal/bench/options"
	"maelraft/internal/bench/options/shell"
	"maelraft/internal/bench/workload"
	"maelraft/internal/bench/workload/linkv"
)

// This file implements --initial-value, and suggests it where it explains a read.

// parseInitialValue returns the JSON of --initial-value. A word that is not JSON is a string, as
// EDN's keywords are.
func parseInitialValue(text string) json.RawMessage {
	switch {
	case text == "nil":
		return json.RawMessage(registers.Null)
	case json.Valid([]byte(text)):
		return json.RawMessage(text)
	}
	quoted, _ := json.Marshal(strings.TrimPrefix(text, ":")) // a string always has a JSON form
	return quoted
}

// initialized checks registers that all start with a value.
type initialized struct {
	workload.Workload
	value json.RawMessage
}

// Check checks the history after a write of the value to each key, which precedes all events.
func (w initialized) Check(h *history.History) checker.Result {
	var writes []*history.Op
	written := map[int]bool{}
	for _, o := range h.Ops {
		key := pairOf(o).Key
		if written[key] {
			continue
		}
		written[key] = true
		writes = append(writes, &history.Op{
			Operation: &linkv.Write{Key: key, Value: w.value},
			Process:   int(history.Nemesis), Outcome: history.OK,
			Invoked: history.Moment{Index: -2}, Returned: history.Moment{Index: -1},
		})
	}
	extended := *h
	extended.Ops = append(writes, h.Ops...)
	return w.Workload.Check(&extended)
}

// pairOf returns the key and the value of an operation of lin-kv.
func pairOf(o *history.Op) *linkv.Pair { return o.Entry().Value.(*linkv.Pair) }

// applyInitialValue makes the workload of a history honor --initial-value.
func (in *input) applyInitialValue(text string) error {
	if text == "" {
		return nil
	}
	if in.history.Workload != options.LinKV {
		return &history.FileError{Err: fmt.Errorf("--initial-value applies to registers, not to %s",
			in.history.Workload)}
	}
	value := parseInitialValue(text)
	in.workload = initialized{in.workload, value}
	in.history.Remarks = append(in.history.Remarks, fmt.Sprintf("each register starts as %s", value))
	return nil
}

// suggestInitialValue returns advice if the first impossible operation saw a value before any update
// of its key had succeeded, and if a second check confirms that this value as the initial one
// explains it. Otherwise it returns "".
func suggestInitialValue(ctx context.Context, in input, found checker.Result) string {
	culprit := firstImpossible(found)
	if culprit == nil {
		return ""
	}
	value := valueSeen(culprit)
	if value == nil || followsUpdate(culprit, in.history) {
		return ""
	}
	again, err := judge.Check(ctx, initialized{in.workload, value}, in.history)
	if err != nil {
		return ""
	}
	advice := "If each register starts with this value, use " +
		"--initial-value=" + shell.Quote(history.Canonical(value))
	switch next := firstImpossible(again); {
	case again.Strict.Verdict == checker.Valid:
		return advice + ". The history is then linearizable."
	case next != nil && next.Returned.Index > culprit.Returned.Index:
		return advice + ". That explains this result, but not a later one."
	}
	return ""
}

// firstImpossible returns the operation at fault in the first anomaly of registers, or nil.
func firstImpossible(r checker.Result) *history.Op {
	for _, a := range r.Strict.Anomalies {
		if a.Name == registers.NotLinearizable && len(a.Ops) > 0 {
			return a.Ops[len(a.Ops)-1]
		}
	}
	return nil
}

// valueSeen returns the value that a successful read or cas found, or nil if it found none.
func valueSeen(o *history.Op) json.RawMessage {
	value := pairOf(o).Value
	if _, isCAS := o.Operation.(*linkv.CAS); isCAS {
		var fromTo [2]json.RawMessage
		_ = json.Unmarshal(value, &fromTo) // a value that is not a list leaves both nil
		value = fromTo[0]
	}
	if o.Outcome != history.OK || string(value) == registers.Null {
		return nil
	}
	return value
}

// followsUpdate reports whether an update of the operation's key succeeded before it began.
func followsUpdate(op *history.Op, h *history.History) bool {
	return slices.ContainsFunc(h.Ops, func(o *history.Op) bool {
		isUpdate := o.Outcome == history.OK && !o.Entry().ReadOnly
		return isUpdate && o.Before(op) && pairOf(o).Key == pairOf(op).Key
	})
}
