// Package counter implements the g-counter (grow-only) and pn-counter (up and down) workloads.
package counter

import (
	"context"
	"math/rand/v2"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/checker/counters"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/workload"
)

// Workload adds small numbers and reads the sum at all nodes.
type Workload struct{ falls bool }

// New returns the pn-counter workload if falls is set, and the g-counter workload otherwise.
func New(falls bool) *Workload { return &Workload{falls} }

// Add changes the counter.
type Add struct{ Delta int }

// Entry implements history.Operation.
func (a *Add) Entry() history.Entry { return history.Entry{F: "add", Value: &a.Delta} }

// Refuses implements history.Refuser: no error is a result.
func (*Add) Refuses(history.Code) bool { return false }

// Invoke implements workload.Operation.
func (a *Add) Invoke(ctx context.Context, client *workload.Client) error {
	return client.Uncaught(client.Call(ctx, "add", workload.Fields{"delta": a.Delta}, nil))
}

// Read asks a node for the counter's value. Value is nil until the node replies.
type Read struct{ Value *int }

// Entry implements history.Operation.
func (r *Read) Entry() history.Entry {
	return history.Entry{F: "read", Value: &r.Value, ReadOnly: true}
}

// Refuses implements history.Refuser: no error is a result.
func (*Read) Refuses(history.Code) bool { return false }

// Invoke implements workload.Operation.
func (r *Read) Invoke(ctx context.Context, client *workload.Client) error {
	err := client.Call(ctx, "read", nil, workload.Fields{"value": &r.Value})
	if err == nil && r.Value == nil {
		err = &workload.Malformed{
			Why:  "its read_ok has null as its value",
			Asks: "the value of a counter is an integer",
		}
	}
	return client.Uncaught(err)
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

// Next returns a read or an add of -5 to 4, with equal probability. For g-counter it discards
// negative adds, which leaves two reads per add.
func (w *Workload) Next(draws *rand.Rand) workload.Operation {
	for {
		if draws.IntN(2) == 0 {
			return &Read{}
		}
		if delta := draws.IntN(10) - 5; delta >= 0 || w.falls {
			return &Add{Delta: delta}
		}
	}
}

// NextWrite implements workload.Writer.
func (w *Workload) NextWrite(*rand.Rand) workload.Operation { return &Add{Delta: 1} }

// Final reads every node once more.
func (w *Workload) Final() []workload.Operation { return []workload.Operation{&Read{}} }

// Check requires that every node ends with the sum of the adds.
func (w *Workload) Check(h *history.History) checker.Result {
	var adds []counters.Add
	var reads []counters.Read
	for _, op := range h.Ops {
		switch o := op.Operation.(type) {
		case *Add:
			adds = append(adds, counters.Add{Op: workload.ByCode(op), Delta: o.Delta})
		case *Read:
			r := counters.Read{Op: op}
			if o.Value != nil {
				r.Value = *o.Value
			}
			reads = append(reads, r)
		}
	}
	return counters.Check(h, adds, reads).Explain(meanings)
}

// meanings defines each anomaly.
var meanings = map[string]string{
	counters.Lost:       "A node's final value is lower than the sum of the acknowledged adds.",
	counters.Twice:      "A node's final value is higher than the total of the adds.",
	counters.WrongSum:   "A node's final value is not a possible sum of the adds.",
	counters.OutOfReach: "A read returned a value that the adds invoked so far cannot produce.",
	counters.Fell: "A node returned a lower value than before, although no delta was " +
		"negative.",
	counters.Disagree: "Nodes end with different values, although no fault is active.",
}

// Help documents the requests that a node must handle.
func (w *Workload) Help() workload.Help {
	h := workload.Help{
		About: "Nodes replicate a counter that only grows.",
		Requests: []workload.Request{
			{Type: "add", Means: `Add "delta" to the counter, which starts at 0.`},
			{
				Type:   "read",
				Means:  "Return the counter's value. All nodes must eventually return the same.",
				Answer: workload.Fields{"value": 3},
			},
		},
		Examples: []workload.Operation{&Add{Delta: 3}, &Read{}},
	}
	if w.falls {
		h.About = "Nodes replicate a counter that can go up and down."
		h.Requests[0].Means = `Add "delta" to the counter, which starts at 0. It may be negative.`
		h.Requests[1].Answer = workload.Fields{"value": -3}
		h.Examples[0] = &Add{Delta: -3}
	}
	return h
}
