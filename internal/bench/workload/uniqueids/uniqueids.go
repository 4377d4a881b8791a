// Package uniqueids is the unique-ids workload: nodes must generate globally unique ids.
package uniqueids

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/evidence"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/workload"
)

// Workload asks for one id after the other.
type Workload struct{}

// New returns the workload.
func New() *Workload { return &Workload{} }

// Generate asks a node for an id: any JSON but null.
type Generate struct{ ID json.RawMessage }

func (g *Generate) Entry() history.Entry { return history.Entry{F: "generate", Value: &g.ID} }

// Refuses implements history.Refuser: no error is a result.
func (*Generate) Refuses(history.Code) bool { return false }

func (g *Generate) Invoke(ctx context.Context, client *workload.Client) error {
	return client.Call(ctx, "generate", nil, workload.Fields{"id": &g.ID})
}

// Empty implements workload.Workload.
func (w *Workload) Empty(f string) history.Operation {
	if f == "generate" {
		return &Generate{}
	}
	return nil
}

// Setup returns no operations.
func (w *Workload) Setup() []workload.Operation { return nil }

// Next asks for an id.
func (w *Workload) Next(*rand.Rand) workload.Operation { return &Generate{} }

// Final returns no operations, because the check needs no final state.
func (w *Workload) Final() []workload.Operation { return nil }

// Duplicate is the name of the only anomaly that is not a malformed reply.
const Duplicate = "duplicate-id"

// meanings defines each anomaly.
var meanings = map[string]string{
	Duplicate: "Several requests got the same id.",
}

// Check looks for duplicate ids. Maelstrom also computes the smallest and the largest id, so the
// official verdict is unknown if the ids are not comparable.
func (w *Workload) Check(h *history.History) checker.Result {
	acknowledged := slices.DeleteFunc(slices.Clone(h.Ops),
		func(op *history.Op) bool { return op.Outcome != history.OK })
	ids := make([]string, len(acknowledged))
	for i, op := range acknowledged {
		ids[i] = history.Canonical(op.Operation.(*Generate).ID)
	}
	r := checker.Result{Strict: findDuplicates(h, acknowledged, ids)}
	if len(ids) == 0 {
		r.Strict.Verdict = checker.Unknown
	}
	for i, id := range ids {
		if id == "null" {
			r.Strict.Malformed(acknowledged[i], "returned null, which is not an id")
		}
		ids[i] = rounded(id)
	}
	if areComparable(ids) {
		r.Official = findDuplicates(h, acknowledged, ids)
	} else {
		r.Official.GiveUp("Maelstrom's checker cannot order ids that are objects or of different " +
			"types; return only strings or only numbers")
	}
	duplicated := max(r.Official.Counts[Duplicate], r.Strict.Counts[Duplicate])
	r.Figures = []checker.Figure{
		{Name: "attempted-count", Value: float64(len(h.Ops))},
		{Name: "acknowledged-count", Value: float64(len(ids))},
		{Name: "duplicated-count", Value: float64(duplicated)},
	}
	return r.Explain(meanings)
}

// findDuplicates reports each id that several operations returned. ids is parallel to ops.
func findDuplicates(h *history.History, ops []*history.Op, ids []string) checker.Reading {
	byID := map[string][]*history.Op{}
	for i, id := range ids {
		byID[id] = append(byID[id], ops[i])
	}
	r := checker.Reading{Verdict: checker.Valid}
	for i, id := range ids {
		if same := byID[id]; len(same) > 1 && same[0] == ops[i] {
			a := checker.Anomaly{Name: Duplicate, Ops: same, Blamed: same[:2]}
			if len(r.Anomalies) < checker.MaxExamples { // the others are only counted
				a.Story = describe(h, id, same)
			}
			r.Add(a)
		}
	}
	return r
}

// rounded returns an id as Maelstrom reads it: a number with a fraction or an exponent becomes the
// nearest float64, which never equals an integer.
func rounded(id string) string {
	if kind(id) != '0' || !strings.ContainsAny(id, ".eE") {
		return id
	}
	f, _ := strconv.ParseFloat(id, 64) // an infinity if it is out of range, as in Maelstrom
	text := strconv.FormatFloat(f, 'g', -1, 64)
	if !strings.ContainsAny(text, ".e") {
		text += ".0"
	}
	return text
}

// areComparable reports whether Maelstrom can order the ids. It skips null.
func areComparable(ids []string) bool {
	kinds := map[byte]int{}
	for _, id := range ids {
		if id != "null" {
			kinds[kind(id)]++
		}
	}
	return len(kinds) <= 1 && kinds['{'] <= 1
}

// maxShown limits the operations listed for one duplicate id.
const maxShown = 5

// describe lists the nodes that returned an id, and any restart or partition between them.
func describe(h *history.History, id string, ops []*history.Op) (story evidence.Lines) {
	for i, op := range ops[:min(len(ops), maxShown)] {
		line := fmt.Sprintf("%s returned %.50s at %v",
			op.Node, id, op.Returned.Time.Round(time.Millisecond))
		switch first := ops[0]; {
		case i == 0:
		case op.Node == first.Node && isKilledBetween(h, first, op):
			line += ", after it had been killed"
		case slices.Contains(h.Apart(op.Node, op.Returned), first.Node):
			line += ", while it was partitioned from " + first.Node
		}
		story = append(story, evidence.Of(op, "%s", line))
	}
	if more := len(ops) - maxShown; more > 0 {
		story = append(story, evidence.Remarkf("and %d more", more))
	}
	return story
}

// isKilledBetween reports whether a kill of their node separates the invocations of two operations,
// or their replies.
func isKilledBetween(h *history.History, first, second *history.Op) bool {
	return slices.ContainsFunc(h.Kills(first.Node), func(kill history.Moment) bool {
		separates := func(a, b history.Moment) bool {
			return a.Index < kill.Index && kill.Index < b.Index
		}
		return separates(first.Invoked, second.Invoked) ||
			separates(first.Returned, second.Returned)
	})
}

// kind classifies a JSON value by its first byte. Values of different kinds are not comparable.
func kind(text string) byte {
	switch first := text[0]; first {
	case '"', '{', '[':
		return first
	case 't', 'f':
		return 't'
	}
	return '0'
}

// Help documents the requests that a node must handle.
func (w *Workload) Help() workload.Help {
	return workload.Help{
		About: "Nodes generate ids that are unique across the whole cluster.",
		Requests: []workload.Request{{
			Type: "generate", Means: "Return a new id: any JSON value except null.",
			Answer: workload.Fields{"id": "n0-1"},
		}},
		Examples: []workload.Operation{&Generate{}},
	}
}
