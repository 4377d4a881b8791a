package txn

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math/bits"
	"slices"
	"strconv"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/checker/isolation"
	"maelraft/internal/bench/history"
)

// spelling is a set of JSON types in which a node has written integers.
type spelling int

const (
	asInteger spelling = 1 << iota // 1
	asFloat                        // 1.0
	asString                       // "1"
)

// spellings holds the types of keys and of values. To Elle, integers of different types differ.
type spellings struct{ keys, values spelling }

// lenientAnswer decodes micro-operations whose integers may have any spelling, because Maelstrom
// accepts keys and values of any type.
type lenientAnswer struct {
	microOps *[]isolation.MicroOp
	found    *spellings
}

// UnmarshalJSON implements json.Unmarshaler.
func (a *lenientAnswer) UnmarshalJSON(text []byte) error {
	var all [][]any
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber()
	if err := decoder.Decode(&all); err != nil {
		return err
	}
	for _, m := range all {
		if len(m) == 3 { // MicroOp rejects the others
			m[1], m[2] = a.found.keys.normalize(orUnused(m[1])), a.found.values.normalize(m[2])
		}
	}
	text, err := json.Marshal(all)
	if err != nil {
		return err
	}
	return json.Unmarshal(text, a.microOps)
}

// orUnused replaces a null key or element, which Maelstrom accepts and MicroOp rejects, by a number
// that no request has. The strict check then reports a wrong key or a phantom element.
func orUnused(value any) any {
	if value == nil {
		return -1
	}
	return value
}

// normalize returns a value with its integers written as integers, and adds their spellings to s.
func (s *spelling) normalize(value any) any {
	switch v := value.(type) {
	case []any:
		for i := range v {
			v[i] = s.normalize(orUnused(v[i]))
		}
	case string:
		if n, err := strconv.Atoi(v); err == nil {
			*s |= asString
			return n
		}
	case json.Number:
		if _, err := v.Int64(); err == nil {
			*s |= asInteger
		} else if f, err := v.Float64(); err == nil {
			*s |= asFloat
			return f // encoding/json writes 1.0 as 1
		}
	}
	return value
}

// confusesElle says how the replies keep Elle from a verdict, or returns "". Elle also takes the
// appends from the requests, and crashes on one that no reply repeats, if it is the only append to
// its key. That depends on chance, so each such history of lists is unknown here.
func (w *Workload) confusesElle(h *history.History) string {
	var all spellings
	dropsAppend := false
	for _, op := range h.Ops {
		t := op.Operation.(*Transaction)
		if op.Outcome == history.OK {
			all.keys, all.values = all.keys|t.spellings.keys, all.values|t.spellings.values
			dropsAppend = dropsAppend || t.dropsAppend
		}
	}
	mixed := bits.OnesCount(uint(all.values)) > 1
	switch {
	case all.keys > asInteger:
		return "replies have floats or strings as keys, which Elle cannot match with the " +
			"requests; return each key as an integer"
	case mixed, all.values > asInteger && w.write == isolation.Append:
		return "replies have floats or strings as values, and to Elle 1, 1.0 and \"1\" differ; " +
			"return each value as an integer"
	case dropsAppend:
		return "a reply lacks an append of its request, so Elle cannot tell which transaction " +
			"made it; return every micro-operation of the request"
	}
	return ""
}

// reportDifference reports the first reply that differs from its request, although Maelstrom's
// client has accepted it. Elle judges the reply alone, so if it gives up, this is the reason.
func reportDifference(r *checker.Result, h *history.History) {
	for _, op := range h.Ops {
		differs := op.Operation.(*Transaction).differs
		if differs == "" {
			continue
		}
		why := fmt.Sprintf("sent a wrong reply: %s, but %s", differs, repeatsTxn)
		r.Strict.Malformed(op, why)
		if r.Official.Verdict == checker.Unknown {
			for _, reading := range []*checker.Reading{&r.Strict, &r.Official} {
				reading.Doubts = slices.Insert(reading.Doubts, 0, op.Node+" "+why)
			}
		}
		return
	}
}

// lacksAppend reports whether a reply lacks one of the appends of the request.
func (t *Transaction) lacksAppend(answer []isolation.MicroOp) bool {
	return slices.ContainsFunc(t.MicroOps, func(asked isolation.MicroOp) bool {
		return asked.F == isolation.Append && !slices.Contains(answer, asked)
	})
}

// foreignMicroOp describes the first micro-operation that Maelstrom's schema for the workload
// rejects. It returns "" if there is none.
func (t *Transaction) foreignMicroOp(answer []isolation.MicroOp) string {
	write := isolation.Write
	if t.lists {
		write = isolation.Append
	}
	for _, m := range answer {
		if m.F != isolation.Read && m.F != write {
			return fmt.Sprintf("it answers with the function %.50q, which is neither %q nor %q",
				m.F, isolation.Read, write)
		}
		if _, single := m.Value.(int); single && m.F == isolation.Read && t.lists {
			return fmt.Sprintf("it answers a read of a list with %v", m)
		}
	}
	return ""
}
