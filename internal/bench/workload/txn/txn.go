// Package txn has the txn-list-append and txn-rw-register workloads. They share the request, the
// generator of transactions, and the check of the final state.
package txn

import (
	"context"
	"fmt"
	"math/rand/v2"

	"maelraft/internal/bench/checker/isolation"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/workload"
)

// MaxLength is Maelstrom's default limit on the micro-operations of a transaction.
const MaxLength = 4

// finalLength limits the keys in one final read, because a node may call a service for each.
const finalLength = 16

// Options are those that Maelstrom has for transactions.
type Options struct {
	Models       []isolation.Model // the models to check against
	Keys         int               // the number of active keys
	WritesPerKey int
	MaxLength    int
}

// Defaults are Maelstrom's.
func Defaults() Options {
	models := []isolation.Model{isolation.StrictSerializable}
	return Options{models, workload.ActiveKeys, workload.WritesPerKey, MaxLength}
}

// Workload sends transactions of reads and writes, half of each.
type Workload struct {
	Options
	write    string // the write function: isolation.Append or isolation.Write
	keys     *workload.Keys
	meanings map[string]string
}

func newWorkload(o Options, write string, meanings map[string]string) *Workload {
	return &Workload{o, write, workload.NewKeys(o.Keys, o.WritesPerKey), meanings}
}

// Setup returns no operations.
func (w *Workload) Setup() []workload.Operation { return nil }

// Next returns a transaction of random length.
func (w *Workload) Next(draws *rand.Rand) workload.Operation {
	t := w.empty()
	for range 1 + draws.IntN(w.MaxLength) {
		m := isolation.MicroOp{F: isolation.Read}
		if draws.IntN(2) == 0 {
			m.Key = w.keys.Draw(draws)
		} else {
			m.F = w.write
			m.Key, m.Value = w.keys.DrawWrite(draws)
		}
		t.MicroOps = append(t.MicroOps, m)
	}
	return t
}

// NextWrite implements workload.Writer.
func (w *Workload) NextWrite(draws *rand.Rand) workload.Operation {
	key, value := w.keys.DrawWrite(draws)
	t := w.empty()
	t.MicroOps = []isolation.MicroOp{{F: w.write, Key: key, Value: value}}
	return t
}

// Final reads all keys. Otherwise the last writes would never be observed.
func (w *Workload) Final() (all []workload.Operation) {
	length := min(finalLength, w.MaxLength, w.Keys)
	for first := 0; first < w.keys.Used(); first += length {
		t := w.empty()
		for key := first; key < min(first+length, w.keys.Used()); key++ {
			t.MicroOps = append(t.MicroOps, isolation.MicroOp{F: isolation.Read, Key: key})
		}
		all = append(all, t)
	}
	return all
}

// Empty implements workload.Workload.
func (w *Workload) Empty(f string) history.Operation {
	if f == "txn" {
		return w.empty()
	}
	return nil
}

func (w *Workload) empty() *Transaction { return &Transaction{lists: w.write == isolation.Append} }

// Transaction asks a node to apply several micro-operations atomically.
type Transaction struct {
	MicroOps    []isolation.MicroOp
	lists       bool      // reads return lists rather than integers
	spellings   spellings // of the reply, if the client is lenient
	dropsAppend bool      // the reply lacks an append of the request
	differs     string    // how a reply that Maelstrom accepts differs from the request, or ""
}

// Entry implements history.Operation.
func (t *Transaction) Entry() history.Entry { return history.Entry{F: "txn", Value: &t.MicroOps} }

// Refuses implements history.Refuser: no error is a result.
func (*Transaction) Refuses(history.Code) bool { return false }

// Invoke sends the transaction and requires that the reply matches it. A lenient client accepts any
// micro-operations of the workload, as Maelstrom does.
func (t *Transaction) Invoke(ctx context.Context, client *workload.Client) error {
	var answer []isolation.MicroOp
	request, reply := workload.Fields{"txn": t.MicroOps}, workload.Fields{"txn": &answer}
	mismatch := t.mismatch
	if client.Lenient {
		reply["txn"], mismatch = &lenientAnswer{&answer, &t.spellings}, t.foreignMicroOp
	}
	if err := client.Call(ctx, "txn", request, reply); err != nil {
		return err
	}
	if why := mismatch(answer); why != "" {
		return &workload.Malformed{Why: why, Asks: repeatsTxn, Reply: client.LastReply()}
	}
	t.differs, t.dropsAppend, t.MicroOps = t.mismatch(answer), t.lacksAppend(answer), answer
	return nil
}

const repeatsTxn = "a txn_ok repeats the txn, with the null of each read replaced by its result"

// mismatch describes how a reply differs from the request, apart from the results of reads. It
// returns "" if they match.
func (t *Transaction) mismatch(answer []isolation.MicroOp) string {
	if len(answer) != len(t.MicroOps) {
		return fmt.Sprintf("it answers %d micro-operations with %d", len(t.MicroOps), len(answer))
	}
	for i, asked := range t.MicroOps {
		got := answer[i]
		_, list := got.Value.([]int)
		switch {
		case got.F != asked.F || got.Key != asked.Key:
		case asked.F == isolation.Read && (got.Value == nil || list == t.lists):
			continue
		case asked.F != isolation.Read && !list && got.Value == asked.Value:
			continue
		}
		return fmt.Sprintf("it answers %v with %v", asked, got)
	}
	return ""
}
