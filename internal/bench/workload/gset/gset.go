// Package gset is the g-set workload: nodes replicate a grow-only set.
package gset

import (
	"context"
	"math/rand/v2"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/checker/sets"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/workload"
)

// Workload adds the numbers 0, 1, 2 and so on, and reads at all nodes.
type Workload struct {
	repeats bool
	added   int
	retired int // the elements below it are not repeated
}

// New returns the workload. With repeats, one add in twenty repeats an earlier element, which a set
// must tolerate. Maelstrom never repeats an element.
func New(repeats bool) *Workload { return &Workload{repeats: repeats} }

// Add adds an element to the set.
type Add struct{ Element int }

// Entry implements history.Operation.
func (a *Add) Entry() history.Entry { return history.Entry{F: "add", Value: &a.Element} }

// Refuses implements history.Refuser: no error is a result.
func (*Add) Refuses(history.Code) bool { return false }

// Invoke implements workload.Operation.
func (a *Add) Invoke(ctx context.Context, client *workload.Client) error {
	return client.Uncaught(client.Call(ctx, "add", workload.Fields{"element": a.Element}, nil))
}

// Read asks a node for the set.
type Read struct{ Elements history.Set }

// Entry implements history.Operation.
func (r *Read) Entry() history.Entry {
	return history.Entry{F: "read", Value: (*history.Compact)(&r.Elements), ReadOnly: true}
}

// Refuses implements history.Refuser: no error is a result.
func (*Read) Refuses(history.Code) bool { return false }

// Invoke implements workload.Operation.
func (r *Read) Invoke(ctx context.Context, client *workload.Client) error {
	return client.Uncaught(client.Call(ctx, "read", nil, workload.Fields{"value": &r.Elements}))
}

// Empty implements workload.Workload.
func (w *Workload) Empty(f string) history.Operation {
	switch f {
	case "add":
		return &Add{}
	case "read":
		return &Read{}
	}
	return nil
}

// Setup returns no operations.
func (w *Workload) Setup() []workload.Operation { return nil }

// Next returns a read or an add, with equal probability.
func (w *Workload) Next(draws *rand.Rand) workload.Operation {
	switch {
	case draws.IntN(2) == 0:
		return &Read{}
	case w.repeats && w.added > w.retired && draws.IntN(20) == 0:
		return &Add{Element: w.retired + draws.IntN(w.added-w.retired)}
	}
	return w.NextWrite(draws)
}

// NextWrite implements workload.Writer.
func (w *Workload) NextWrite(*rand.Rand) workload.Operation {
	w.added++
	return &Add{Element: w.added - 1}
}

// Final reads every node once more.
func (w *Workload) Final() []workload.Operation { return []workload.Operation{&Read{}} }

// Check requires that every node ends with the whole set.
func (w *Workload) Check(h *history.History) checker.Result {
	var adds []sets.Add
	var reads []sets.Read
	for _, op := range h.Ops {
		switch o := op.Operation.(type) {
		case *Add:
			adds = append(adds, sets.Add{Op: workload.ByCode(op), Element: o.Element})
		case *Read:
			reads = append(reads, sets.Read{Op: op, Set: o.Elements})
		}
	}
	return sets.Check(h, "element", adds, reads).Explain(meanings)
}

// meanings defines each anomaly.
var meanings = map[string]string{
	sets.Duplicate: "A read returned an element more than once.",
	sets.Phantom:   "A node has an element that no client added.",
	sets.Forgotten: "A node returned an element and later stopped returning it.",
}

// Help documents the requests that a node must handle.
func (w *Workload) Help() workload.Help {
	return workload.Help{
		About: "Nodes replicate a set. Elements are added and never removed.",
		Requests: []workload.Request{
			{Type: "add", Means: "Add the element, which may exist already, on all nodes."},
			{
				Type: "read",
				Means: "Return all elements, each once, in any order; [] if there are none. " +
					"What one node has returned, all must get.",
				Answer: workload.Fields{"value": []int{7}},
			},
		},
		Examples: []workload.Operation{&Add{Element: 7}, &Read{}},
	}
}
