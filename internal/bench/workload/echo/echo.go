// Package echo is the echo workload: a node must send back the payload of each request. Nodes share
// no state.
package echo

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/workload"
)

// texts is the number of distinct payloads, as in Maelstrom.
const texts = 128

// Workload asks for echoes.
type Workload struct{}

// New returns the workload.
func New() *Workload { return &Workload{} }

// Echo asks a node to repeat a text.
type Echo struct{ Texts }

// Texts holds the payloads of the request and the reply. In a history, the invocation has the first
// and the completion has the second.
type Texts struct{ Sent, Back json.RawMessage }

func (t *Texts) MarshalJSON() ([]byte, error) {
	if t.Back != nil {
		return t.Back, nil
	}
	return t.Sent, nil
}

// UnmarshalJSON decodes Sent on the first call and Back on the second. It also accepts Maelstrom's
// completions, whose value is the whole reply.
func (t *Texts) UnmarshalJSON(text []byte) error {
	var reply struct{ Echo json.RawMessage }
	isPayload := func() bool { // the payload itself may be an object with that field
		return bytes.HasPrefix(t.Sent, []byte("{")) &&
			history.Canonical(t.Sent) == history.Canonical(text)
	}
	switch {
	case t.Sent == nil:
		t.Sent = slices.Clone(text)
	case json.Unmarshal(text, &reply) == nil && reply.Echo != nil && !isPayload():
		t.Back = reply.Echo
	default:
		t.Back = slices.Clone(text)
	}
	return nil
}

func (e *Echo) Entry() history.Entry { return history.Entry{F: "echo", Value: &e.Texts} }

// Refuses implements history.Refuser: no error is a result.
func (*Echo) Refuses(history.Code) bool { return false }

func (e *Echo) Invoke(ctx context.Context, client *workload.Client) error {
	return client.Call(ctx, "echo",
		workload.Fields{"echo": e.Sent}, workload.Fields{"echo": &e.Back})
}

// Empty implements workload.Workload.
func (w *Workload) Empty(f string) history.Operation {
	if f == "echo" {
		return &Echo{}
	}
	return nil
}

// Setup returns no operations.
func (w *Workload) Setup() []workload.Operation { return nil }

// Next asks for an echo.
func (w *Workload) Next(draws *rand.Rand) workload.Operation {
	return &Echo{Texts{Sent: fmt.Appendf(nil, `"Please echo %d"`, draws.IntN(texts))}}
}

// Final returns no operations, because each echo is checked by itself.
func (w *Workload) Final() []workload.Operation { return nil }

// Names of the anomalies.
const (
	Different = "different-echo"
	Refused   = "refused-echo"
)

var meanings = map[string]string{
	Different: "A node must send back what it was sent, unchanged.",
	Refused:   "Maelstrom counts a definite error reply as a wrong echo.",
}

// Check requires that each reply has the payload of its request.
func (w *Workload) Check(h *history.History) checker.Result {
	r := checker.Result{
		Official: checker.Reading{Verdict: checker.Valid},
		Strict:   checker.Reading{Verdict: checker.Valid},
	}
	for _, op := range h.Ops {
		ops, texts := []*history.Op{op}, op.Operation.(*Echo).Texts
		switch {
		case op.Outcome == history.Fail:
			r.Official.Report(Refused, ops, "%s answered %s with error %v",
				op.Node, texts.Sent, op.Code)
		case op.Outcome == history.OK && !slices.Equal(texts.Sent, texts.Back) &&
			history.Canonical(texts.Sent) != history.Canonical(texts.Back):
			for _, reading := range []*checker.Reading{&r.Official, &r.Strict} {
				reading.Report(Different, ops, "%s answered %s with %.200s",
					op.Node, texts.Sent, texts.Back)
			}
		}
	}
	return r.Explain(meanings)
}

// Help documents the requests that a node must handle.
func (w *Workload) Help() workload.Help {
	text := json.RawMessage(`"Please echo 35"`)
	return workload.Help{
		About: "A node sends back the payload of each request.",
		Requests: []workload.Request{
			{
				Type: "echo", Means: `Send back what is in "echo".`,
				Answer: workload.Fields{"echo": text},
			},
		},
		Examples: []workload.Operation{&Echo{Texts{Sent: text}}},
	}
}
