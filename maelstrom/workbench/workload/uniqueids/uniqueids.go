// Package uniqueids is the unique-ids workload: nodes must generate globally unique ids.
package uniqueids

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"time"

	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/history"
	"maelraft/maelstrom/workbench/workload"
)

// Workload asks for one id after the other.
type Workload struct{}

// New returns the workload.
func New() *Workload { return &Workload{} }

// Generate asks a node for an id: any JSON but null.
type Generate struct{ ID json.RawMessage }

func (g *Generate) Entry() history.Entry { return history.Entry{F: "generate", Value: &g.ID} }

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

var meanings = map[string]string{
	Duplicate: "Several requests got the same id. Ids must differ between nodes, between " +
		"requests to one node, and across restarts. Combine the node's name with a value that " +
		"the node never repeats.",
}

// Check looks for duplicate ids. Maelstrom also computes the smallest and the largest id, so the
// official verdict is unknown if the ids are not comparable.
func (w *Workload) Check(h *history.History) checker.Result {
	r := checker.Result{}
	r.Strict.Verdict = checker.Unknown
	byID := map[string][]*history.Op{}
	var ids []string // in order of their first request
	acknowledged, kinds := 0, map[byte]bool{}
	for _, op := range h.Ops {
		if op.Outcome != history.OK {
			continue
		}
		acknowledged++
		id := history.Canonical(op.Operation.(*Generate).ID)
		if id != "null" {
			kinds[kind(id)] = true
		}
		if byID[id] == nil {
			ids = append(ids, id)
		}
		byID[id] = append(byID[id], op)
	}
	if acknowledged > 0 {
		r.Strict.Verdict = checker.Valid
	}
	duplicated := 0
	for _, id := range ids {
		if ops := byID[id]; len(ops) > 1 {
			duplicated++
			r.Strict.Add(checker.Anomaly{Name: Duplicate, Story: describe(h, id, ops), Ops: ops})
		}
	}
	r.Official = r.Strict
	r.Official.Counts = maps.Clone(r.Strict.Counts)
	if acknowledged == 0 { // Maelstrom's checker looks for duplicates only
		r.Official.Verdict = checker.Valid
	}
	if kinds['{'] || len(kinds) > 1 {
		r.Official = checker.Reading{Verdict: checker.Unknown}
	}
	for _, op := range byID["null"] {
		r.Strict.Malformed(op, "returned null, which is not an id")
	}
	r.Figures = []checker.Figure{
		{Name: "attempted-count", Value: float64(len(h.Ops))},
		{Name: "acknowledged-count", Value: float64(acknowledged)},
		{Name: "duplicated-count", Value: float64(duplicated)},
	}
	return r.Explain(meanings)
}

// maxShown limits the operations listed for one duplicate id.
const maxShown = 5

// describe lists the nodes that returned an id, and any restart or partition between them.
func describe(h *history.History, id string, ops []*history.Op) (story []string) {
	incarnations := map[int]int{} // by index in ops
	for incarnation, indexes := range h.Lives(ops) {
		for _, index := range indexes {
			incarnations[index] = incarnation
		}
	}
	for i, op := range ops[:min(len(ops), maxShown)] {
		line := fmt.Sprintf("%s returned %.50s at %v",
			op.Node, id, op.Returned.Time.Round(time.Millisecond))
		switch first := ops[0]; {
		case i == 0:
		case op.Node == first.Node && incarnations[i] != incarnations[0]:
			line += ", after it had been killed"
		case slices.Contains(h.Apart(op.Node, op.Returned), first.Node):
			line += ", while it was partitioned from " + first.Node
		}
		story = append(story, line)
	}
	if more := len(ops) - maxShown; more > 0 {
		story = append(story, fmt.Sprintf("and %d more", more))
	}
	return story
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
