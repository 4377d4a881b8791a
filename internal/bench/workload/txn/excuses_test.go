package txn_test

import (
	"math"
	"slices"

	"maelraft/internal/bench/checker/isolation"
	"maelraft/internal/bench/history"
)

// mayPass reports whether the checker may miss a violation of a model. That requires writes whose
// order the history does not show, and no part of the history may be illegal without such writes.
// docs/bench/reference/findings.md lists these cases.
func (s *sample) mayPass(model axioms) bool {
	if !s.hidesOrder(model) {
		return false
	}
	if !s.registers && !model.has(committed) {
		return true // the checker uses no read of a list whose reads contradict each other
	}
	for _, t := range s.all {
		part, exists := s.without(t)
		if exists && !part.isLegal(model) && !part.mayPass(model) {
			return false
		}
	}
	return true
}

// without returns the history without a transaction of the load, and without the reads of its
// writes. That part is legal if the whole is. It does not exist if a final read has such a write.
func (s *sample) without(omitted *transaction) (part *sample, exists bool) {
	isOmitted := func(value int) bool { return s.writer(value) == omitted }
	readsOmitted := func(m isolation.MicroOp) bool {
		return m.F == isolation.Read && slices.ContainsFunc(values(m), isOmitted)
	}
	part = &sample{registers: s.registers, keys: s.keys, staggered: s.staggered}
	for _, t := range s.all {
		if t.Phase == history.Final {
			if t == omitted || slices.ContainsFunc(t.ops, readsOmitted) {
				return nil, false
			}
			part.all = append(part.all, t)
			part.finals = append(part.finals, t)
		} else if t != omitted {
			rest := *t
			rest.ops = slices.DeleteFunc(slices.Clone(t.ops), readsOmitted)
			part.all = append(part.all, &rest)
		}
	}
	return part, true
}

// hidesOrder reports whether the model depends on an order that the history does not show.
func (s *sample) hidesOrder(model axioms) bool {
	for key := range s.keys {
		var isHidden bool
		switch {
		case s.registers && s.changesAtTheEnd(key):
			isHidden = true
		case s.registers:
			isHidden = model.has(cursor|prefix) && s.hasUnorderedWrites(key, model)
		case !model.has(committed):
			isHidden = s.hasIncompatibleReads(key)
		case !model.has(total):
			isHidden = model.has(cursor) && s.hasUnorderedWrites(key, model)
		}
		if isHidden {
			return true
		}
	}
	return false
}

// hasUnorderedWrites reports whether the history shows no order of two committed writers of a key.
// A chain from one to the other shows it. From snapshot isolation on, so does a chain from one to a
// reader of the other's value. A read of a list orders its elements before all other appends.
func (s *sample) hasUnorderedWrites(key int, model axioms) bool {
	ancestors := s.ancestors(model)
	precedes := func(t, u *transaction) bool {
		for _, reader := range s.all {
			isWitness := model&snapshot == snapshot && s.readsFrom(reader, u, key)
			if (reader == u || isWitness) && ancestors[reader]&t.bit != 0 {
				return true
			}
		}
		return false
	}
	var writers []*transaction
	for _, t := range s.all {
		if !t.writesTo(key) || !s.hasCommitted(t) {
			continue
		}
		for _, u := range writers {
			if !precedes(t, u) && !precedes(u, t) {
				return true
			}
		}
		writers = append(writers, t)
	}
	return false
}

// ancestors returns for each transaction those from which a chain of known orders leads to it.
func (s *sample) ancestors(model axioms) map[*transaction]set {
	e := execution{sample: s, axioms: model}
	all := map[*transaction]set{}
	for _, t := range s.all {
		all[t] = e.predecessors(t) | s.where(func(u *transaction) bool { return s.follows(t, u) })
	}
	for _, via := range s.all {
		for _, t := range s.all {
			if all[t]&via.bit != 0 {
				all[t] |= all[via]
			}
		}
	}
	return all
}

// follows reports whether t has read from u, or a read shows that t has overwritten u. The writer
// of a register's final value follows all that are known to have committed during the load.
func (s *sample) follows(t, u *transaction) bool {
	for key := range s.keys {
		if s.readsFrom(t, u, key) {
			return true
		}
		if !t.writesTo(key) || !u.writesTo(key) {
			continue
		}
		if !s.registers && s.listPosition(u, key) < s.listPosition(t, key) {
			return true
		}
		isSettled := isAcknowledged(u) || s.isReadInLoad(u)
		if s.registers && isSettled && s.wroteFinalValue(t, key) {
			return true
		}
	}
	return false
}

// readsFrom reports whether a reader has read a write of another transaction to a key.
func (s *sample) readsFrom(reader, writer *transaction, key int) bool {
	isByWriter := func(value int) bool { return s.writer(value) == writer }
	hasRead := slices.ContainsFunc(reader.ops, func(m isolation.MicroOp) bool {
		return m.F == isolation.Read && m.Key == key && slices.ContainsFunc(values(m), isByWriter)
	})
	return hasRead && isAcknowledged(reader) && reader != writer
}

// hasCommitted reports whether a transaction was acknowledged, or another has read from it.
func (s *sample) hasCommitted(t *transaction) bool {
	for reader, at := range s.reads() {
		if s.readsFrom(reader, t, reader.ops[at].Key) {
			return true
		}
	}
	return isAcknowledged(t)
}

// listPosition returns where a read shows the first append of t, or a position after all others.
func (s *sample) listPosition(t *transaction, key int) int {
	isOwn := func(value int) bool { return s.writer(value) == t }
	for _, list := range s.readsOf(key) {
		if i := slices.IndexFunc(list, isOwn); i >= 0 {
			return i
		}
	}
	return math.MaxInt
}

// changesAtTheEnd reports whether a late write takes effect between the final reads of a register.
func (s *sample) changesAtTheEnd(key int) bool {
	if !s.staggered {
		return false
	}
	first, second := s.finals[0].ops[key], s.finals[1].ops[key]
	if first.Value == nil || second.Value == nil || first.Value == second.Value {
		return false
	}
	late := s.writer(second.Value.(int))
	return late != nil && late.Outcome == history.Info && !s.isReadInLoad(late)
}

func (s *sample) wroteFinalValue(t *transaction, key int) bool {
	return len(s.finals) > 0 && !slices.ContainsFunc(s.finals, func(final *transaction) bool {
		got := values(final.ops[key])
		return len(got) == 0 || s.writer(got[0]) != t
	})
}

// readsOf returns the results of the reads of a key.
func (s *sample) readsOf(key int) (all [][]int) {
	for t, at := range s.reads() {
		if t.ops[at].Key == key {
			all = append(all, values(t.ops[at]))
		}
	}
	return all
}

// hasIncompatibleReads reports whether two reads show the acknowledged appends in different orders.
func (s *sample) hasIncompatibleReads(key int) bool {
	e := execution{sample: s}
	e.order = slices.DeleteFunc(slices.Clone(s.all), func(t *transaction) bool {
		return !isAcknowledged(t)
	})
	var longest []int
	for t, at := range s.reads() {
		if t.ops[at].Key != key {
			continue
		}
		if kept := e.withoutDirty(t, at); isPrefix(longest, kept) {
			longest = kept
		} else if !isPrefix(kept, longest) {
			return true
		}
	}
	return false
}
