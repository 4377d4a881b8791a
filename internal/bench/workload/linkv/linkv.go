// Package linkv is the lin-kv workload: reads, writes and compare-and-sets on registers, which must
// be linearizable.
package linkv

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/checker/registers"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/workload"
)

// values is the number of distinct values: 0 to 4, as in Maelstrom.
const values = 5

// Workload draws keys from a small set of active keys.
type Workload struct {
	active     []*key
	perKey     int
	used       int  // keys so far: 0, 1, 2 and so on
	finalReads bool // all keys are read at the end
	afterKills bool // the same, but only if a node was killed
}

type key struct{ number, operations int }

// New returns a workload that uses the given number of keys at a time, and replaces a key after
// perKey operations. The limit matters because the cost of checking a key grows quickly with its
// operations of unknown outcome. With finalReads, all keys are read at the end.
func New(keys, perKey int, finalReads bool) *Workload {
	w := &Workload{perKey: perKey, finalReads: finalReads, used: keys}
	for number := range keys {
		w.active = append(w.active, &key{number: number})
	}
	return w
}

// Pair is a key and its value.
type Pair struct {
	Key   int
	Value json.RawMessage
}

func (p *Pair) MarshalJSON() ([]byte, error) { return json.Marshal([]any{p.Key, p.Value}) }

func (p *Pair) UnmarshalJSON(text []byte) error {
	var parts []json.RawMessage
	if err := json.Unmarshal(text, &parts); err != nil || len(parts) != 2 {
		return fmt.Errorf("%.100s is not a [key, value] pair", text)
	}
	p.Value = parts[1]
	return json.Unmarshal(parts[0], &p.Key)
}

// Read asks for a value.
type Read struct{ Pair }

// Write sets a value.
type Write struct{ Pair }

// CAS is a compare-and-set. Its Value is the pair [from, to].
type CAS struct{ Pair }

func (r *Read) Entry() history.Entry {
	return history.Entry{F: "read", Value: &r.Pair, ReadOnly: true}
}

func (w *Write) Entry() history.Entry { return history.Entry{F: "write", Value: &w.Pair} }

func (c *CAS) Entry() history.Entry { return history.Entry{F: "cas", Value: &c.Pair} }

func (r *Read) Invoke(ctx context.Context, client *workload.Client) error {
	return client.Call(ctx, "read",
		workload.Fields{"key": r.Key}, workload.Fields{"value": &r.Value})
}

func (w *Write) Invoke(ctx context.Context, client *workload.Client) error {
	return client.Call(ctx, "write", workload.Fields{"key": w.Key, "value": w.Value}, nil)
}

func (c *CAS) Invoke(ctx context.Context, client *workload.Client) error {
	from, to := c.values()
	return client.Call(ctx, "cas", workload.Fields{"key": c.Key, "from": from, "to": to}, nil)
}

func (c *CAS) values() (from, to json.RawMessage) {
	var pair [2]json.RawMessage
	_ = json.Unmarshal(c.Value, &pair) // a value that is not a list leaves both nil
	return pair[0], pair[1]
}

// Empty implements workload.Workload.
func (w *Workload) Empty(f string) history.Operation {
	switch f {
	case "read":
		return &Read{}
	case "write":
		return &Write{}
	case "cas":
		return &CAS{}
	}
	return nil
}

// Setup returns no operations.
func (w *Workload) Setup() []workload.Operation { return nil }

// Next reads half of the time.
func (w *Workload) Next(draws *rand.Rand) workload.Operation {
	k := w.drawActive(draws)
	return w.NextFor(k.number, draws.IntN(2) == 0, draws)
}

// NextWrite implements workload.Writer.
func (w *Workload) NextWrite(draws *rand.Rand) workload.Operation {
	return &Write{Pair{w.drawActive(draws).number, fmt.Append(nil, draws.IntN(values))}}
}

// drawActive returns an active key, and counts an operation on it.
func (w *Workload) drawActive(draws *rand.Rand) *key {
	i := draws.IntN(len(w.active))
	if w.active[i].operations >= w.perKey {
		w.replace(i)
	}
	w.active[i].operations++
	return w.active[i]
}

// replace puts a new key in the place of the i-th active one.
func (w *Workload) replace(i int) {
	w.active[i] = &key{number: w.used}
	w.used++
}

// NextFor returns the next operation on a key: a read if reads is set, or else a write or, twice as
// often, a CAS.
func (w *Workload) NextFor(key int, reads bool, draws *rand.Rand) workload.Operation {
	w.Use(key)
	switch {
	case reads:
		return &Read{Pair{Key: key}}
	case draws.IntN(3) == 0:
		return &Write{Pair{key, fmt.Append(nil, draws.IntN(values))}}
	default:
		return &CAS{Pair{key, fmt.Appendf(nil, "[%d,%d]", draws.IntN(values), draws.IntN(values))}}
	}
}

// Use records that a key is in use, so that Final reads it and all smaller keys.
func (w *Workload) Use(key int) { w.used = max(w.used, key+1) }

// ReadAfterKills enables the final reads in case a node is killed.
func (w *Workload) ReadAfterKills() { w.afterKills = true }

// FinalNeedsKill implements workload.LossChecker.
func (w *Workload) FinalNeedsKill() bool { return !w.finalReads }

// Final reads every key that was used, if final reads are enabled.
func (w *Workload) Final() (reads []workload.Operation) {
	if !w.finalReads && !w.afterKills {
		return nil
	}
	for key := range w.used {
		reads = append(reads, &Read{Pair{Key: key}})
	}
	return reads
}

// meanings defines each anomaly.
var meanings = map[string]string{
	registers.NotLinearizable: "The results contradict each other: no order of the operations " +
		"explains them.",
	registers.Undecided: "The checker could not decide whether the history is linearizable.",
}

// Check checks that each register is linearizable.
func (w *Workload) Check(h *history.History) checker.Result {
	accesses := make([]registers.Access, 0, len(h.Ops))
	for _, op := range h.Ops {
		a := registers.Access{Op: op}
		switch o := op.Operation.(type) {
		case *Read:
			a.F, a.Key, a.To = registers.Read, o.Key, history.Canonical(o.Value)
		case *Write:
			a.F, a.Key, a.To = registers.Write, o.Key, history.Canonical(o.Value)
		case *CAS:
			from, to := o.values()
			a.F, a.Key, a.From, a.To = registers.CAS, o.Key, history.Canonical(from), history.Canonical(to)
		}
		accesses = append(accesses, a)
	}
	if h.Foreign {
		return registers.CheckNullable(accesses).Explain(meanings)
	}
	return registers.Check(accesses).Explain(meanings)
}

// Help documents the requests that a node must handle.
func (w *Workload) Help() workload.Help {
	return workload.Help{
		About: "Nodes replicate a linearizable key-value store: it must behave like a single copy.",
		Requests: []workload.Request{
			{Type: "write", Means: "Store the value."},
			{
				Type: "cas",
				Means: "Store \"to\" if the value is \"from\". Otherwise reply with error 22, or " +
					"with error 20 if the key does not exist.",
			},
			{
				Type:   "read",
				Means:  "Return the value, or reply with error 20 if the key does not exist.",
				Answer: workload.Fields{"value": 2},
			},
		},
		Examples: []workload.Operation{
			&Write{Pair{0, json.RawMessage("1")}},
			&CAS{Pair{0, json.RawMessage("[1,2]")}},
			&Read{Pair{Key: 0}},
		},
	}
}
