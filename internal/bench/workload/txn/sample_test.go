package txn_test

import (
	"fmt"
	"iter"
	"slices"
	"strings"

	"maelraft/internal/bench/checker/isolation"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/workload/txn"
)

// sample is a small history of two nodes. No value is written twice, even to different keys.
type sample struct {
	registers bool
	keys      int
	all       []*transaction
	finals    []*transaction // none, or one for each node; each reads the keys in order
	staggered bool           // the second final read is seconds later than the first
}

type transaction struct {
	history.Op
	bit set
	ops []isolation.MicroOp
}

func isAcknowledged(t *transaction) bool { return t.Outcome == history.OK }

func (t *transaction) keysWritten() (keys []int) {
	for _, m := range t.ops {
		if m.F != isolation.Read {
			keys = append(keys, m.Key)
		}
	}
	return keys
}

func (t *transaction) writesTo(key int) bool {
	return slices.ContainsFunc(t.ops, func(m isolation.MicroOp) bool {
		return m.F != isolation.Read && m.Key == key
	})
}

// values returns the content that a read returned, or the value of a write.
func values(m isolation.MicroOp) []int {
	if value, single := m.Value.(int); single {
		return []int{value}
	}
	list, _ := m.Value.([]int)
	return list
}

func setOf(all []*transaction) (s set) {
	for _, t := range all {
		s |= t.bit
	}
	return s
}

func (s *sample) where(matches func(*transaction) bool) (found set) {
	for _, t := range s.all {
		if matches(t) {
			found |= t.bit
		}
	}
	return found
}

// apply returns the content of a key after the writes among some micro-operations.
func (s *sample) apply(content []int, ops []isolation.MicroOp, key int) []int {
	for _, m := range ops {
		if m.F == isolation.Read || m.Key != key {
			continue
		}
		if s.registers {
			content = nil
		}
		content = append(slices.Clip(content), m.Value.(int))
	}
	return content
}

// reads yields each read of an acknowledged transaction, with its index.
func (s *sample) reads() iter.Seq2[*transaction, int] {
	return func(yield func(*transaction, int) bool) {
		for _, t := range s.all {
			for at, m := range t.ops {
				if isAcknowledged(t) && m.F == isolation.Read && !yield(t, at) {
					return
				}
			}
		}
	}
}

// written returns the values that any transaction writes to a key.
func (s *sample) written(key int) (all []int) {
	for _, t := range s.all {
		for _, m := range t.ops {
			if m.F != isolation.Read && m.Key == key {
				all = append(all, m.Value.(int))
			}
		}
	}
	return all
}

// wasWritten reports whether the values are distinct, and all are written to the key.
func (s *sample) wasWritten(key int, got []int) bool {
	all := s.written(key)
	for i, value := range got {
		if !slices.Contains(all, value) || slices.Contains(got[:i], value) {
			return false
		}
	}
	return true
}

// writer returns the transaction that writes a value, or nil.
func (s *sample) writer(value int) *transaction {
	for _, t := range s.all {
		for _, m := range t.ops {
			if m.F != isolation.Read && m.Value == value {
				return t
			}
		}
	}
	return nil
}

func (s *sample) isReadInLoad(writer *transaction) bool {
	isByWriter := func(value int) bool { return s.writer(value) == writer }
	for t, at := range s.reads() {
		if t.Phase != history.Final && slices.ContainsFunc(values(t.ops[at]), isByWriter) {
			return true
		}
	}
	return false
}

// history returns the sample as a client records it.
func (s *sample) history() *history.History {
	h := &history.History{Nodes: []string{"n0", "n1"}}
	for _, t := range s.all {
		op, ops := t.Op, slices.Clone(t.ops)
		for i, m := range ops {
			if m.F == isolation.Read && !isAcknowledged(t) {
				ops[i].Value = nil
			}
		}
		op.Operation = &txn.Transaction{MicroOps: ops}
		h.Ops = append(h.Ops, &op)
	}
	slices.SortFunc(h.Ops, func(a, b *history.Op) int { return a.Invoked.Index - b.Invoked.Index })
	return h
}

func (s *sample) String() string {
	var b strings.Builder
	for _, t := range s.all {
		fmt.Fprintf(&b, "process %d, %s, %v to %v, %s: %v\n",
			t.Process, t.Phase, t.Invoked.Time, t.Returned.Time, t.Outcome, t.ops)
	}
	return b.String()
}
